import { build } from "esbuild";
import { NODE_BUNDLE, SMALL } from "../bundle-options.mjs";

/** Large packages that are loaded on demand, with their entry points. Each becomes one file. */
export const VENDORED = {
  "cli-progress": "cli-progress",
  fastify: "fastify",
  "node-forge": "./scripts/build/node-forge-parts.cjs",
};

/** Unused parts of fastify, which make up most of its size: the schema compilers, request injection and the logger. */
const UNUSED = ["@fastify/ajv-compiler", "@fastify/fast-json-stringify-compiler", "light-my-request", "pino"];

const withoutUnused = {
  name: "without-unused",
  setup(build) {
    build.onResolve({ filter: new RegExp(`^(${UNUSED.join("|")})$`) }, ({ path }) => ({
      path,
      namespace: "unused",
    }));
    build.onLoad({ filter: /./, namespace: "unused" }, () => ({ contents: "" }));
  },
};

/** Builds the vendored packages into `out`/vendor, and returns the files that are in them. */
export async function buildVendored(root, out) {
  const { metafile } = await build({
    ...NODE_BUNDLE,
    ...SMALL,
    absWorkingDir: root,
    outdir: `${out}/vendor`,
    metafile: true,
    plugins: [...NODE_BUNDLE.plugins, withoutUnused],
    minifyIdentifiers: true,
    entryPoints: VENDORED,
    format: "cjs",
    outExtension: { ".js": ".cjs" },
  });
  return Object.keys(metafile.inputs);
}
