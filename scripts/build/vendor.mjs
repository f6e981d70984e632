import { isBuiltin } from "node:module";
import { build } from "esbuild";
import { TARGET } from "./compile.mjs";

/** Large packages that are loaded on demand, with their entry points. Each becomes one file. */
export const VENDORED = {
  fastify: "fastify",
  "node-forge": "./scripts/build/node-forge-parts.cjs",
};

/**
 * Unused parts of fastify: schema compilers, request injection, logger and plugin version checks. Every server would
 * parse them at its start, and their advisories would apply to our package.
 */
const UNUSED = [
  "@fastify/ajv-compiler",
  "@fastify/fast-json-stringify-compiler",
  "light-my-request",
  "pino",
  "semver",
];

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

/**
 * Bundled CommonJS packages load Node's modules with `require`, which is missing in ES modules and in users' bundles of
 * them. This plugin uses `process.getBuiltinModule` instead, which works in every format.
 */
const nodeModulesOfTheProcess = {
  name: "node-modules-of-the-process",
  setup(build) {
    build.onResolve({ filter: /./ }, ({ path, kind }) =>
      kind === "require-call" && isBuiltin(path) ? { path, namespace: "node-module" } : undefined,
    );
    build.onLoad({ filter: /./, namespace: "node-module" }, ({ path }) => ({
      contents: `module.exports = process.getBuiltinModule(${JSON.stringify(path)});`,
    }));
  },
};

/** Builds the vendored packages into `out`/vendor, and returns the files that are in them. */
export async function buildVendored(root, out) {
  const { metafile } = await build({
    bundle: true,
    platform: "node",
    target: TARGET,
    logLevel: "warning",
    absWorkingDir: root,
    outdir: `${out}/vendor`,
    metafile: true,
    plugins: [nodeModulesOfTheProcess, withoutUnused],
    entryPoints: VENDORED,
    format: "cjs",
    outExtension: { ".js": ".cjs" },
  });
  return Object.keys(metafile.inputs);
}
