import { isBuiltin } from "node:module";
import { TARGET } from "./build/compile.mjs";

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

/** The shared esbuild options for bundles that run on Node.js. */
export const NODE_BUNDLE = {
  bundle: true,
  format: "esm",
  platform: "node",
  target: TARGET,
  plugins: [nodeModulesOfTheProcess],
  logLevel: "warning",
};

/** Minifies, but keeps lines short, because Node prints the whole source line of an uncaught error. */
export const SMALL = { minifySyntax: true, minifyWhitespace: true, lineLimit: 400, legalComments: "none" };

/** Rolldown's log handler. By default it only warns of an import that it cannot resolve, which then fails at run time. */
export function rejectUnresolved(level, log, print) {
  print(log.code === "UNRESOLVED_IMPORT" ? "error" : level, log);
}
