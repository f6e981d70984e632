import { build } from "esbuild";
import { NODE_BUNDLE, SMALL } from "../bundle-options.mjs";

/** Large packages that are loaded on demand, with their entry points. Each becomes one file. */
export const VENDORED = {
  "cli-progress": "cli-progress",
  fastify: "fastify",
  "node-forge": "./scripts/build/node-forge-parts.cjs",
  pino: "pino",
};

/** Unused parts of fastify, which make up half its size: the schema compilers and request injection. */
const UNUSED = ["@fastify/ajv-compiler", "@fastify/fast-json-stringify-compiler", "light-my-request"];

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

/** Lets one vendored package load another from its own file, as fastify does with pino. */
const eachOnce = {
  name: "each-once",
  setup(build) {
    build.onResolve({ filter: new RegExp(`^(${Object.keys(VENDORED).join("|")})$`) }, ({ path, kind }) =>
      kind === "entry-point" ? undefined : { path: `./${path}.cjs`, external: true },
    );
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
    plugins: [...NODE_BUNDLE.plugins, withoutUnused, eachOnce],
    minifyIdentifiers: true,
    entryPoints: VENDORED,
    format: "cjs",
    outExtension: { ".js": ".cjs" },
  });
  return Object.keys(metafile.inputs);
}
