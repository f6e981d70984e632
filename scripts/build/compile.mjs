// The only translation of src/ and sim/ to JavaScript. The build, the tests, the simulator and the benchmarks all use
// it, so they run the same classes. They differ only in how the modules are linked.

import { readFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { build, transform } from "esbuild";
import { isOnRequestPath, withPlainClasses } from "./plain-classes.mjs";

export const TARGET = "node26";

const SOURCE = /[\\/](src|sim)[\\/].*\.ts$/;

/** Replaces each import of a `.sh` file with its text, so that no form of the program has to find that file. */
export function withShellFiles(source, path) {
  return source.replace(/^import (\w+) from "(\.[^"]+\.sh)";/gm, (_, name, file) => {
    const text = readFileSync(join(dirname(path), file), "utf8").replaceAll("\r\n", "\n");
    return `const ${name} = ${JSON.stringify(text)};`;
  });
}

/** Compiles the TypeScript module at `path`, and resolves with its `code` and `map`. */
export async function compileModule(text, path, sourcemap = "external") {
  const source = withShellFiles(text, path);
  const isPlain = isOnRequestPath(path) && /\bclass\b/.test(source);
  const { code, map } = await transform(isPlain ? withPlainClasses(source) : source, {
    loader: "ts",
    target: TARGET,
    tsconfigRaw: { compilerOptions: { useDefineForClassFields: !isPlain, verbatimModuleSyntax: true } },
    sourcefile: path,
    sourcemap,
    sourcesContent: false,
  });
  return { code, map };
}

/** {@link compileModule} as a plugin for Rolldown and Vite. */
export const compiler = {
  name: "compile",
  enforce: "pre",
  transform: {
    filter: { id: SOURCE },
    handler: async (source, path) => ({ ...(await compileModule(source, path)), moduleType: "js" }),
  },
};

/** Rolldown's options for dist/ and the simulator. */
export const LINKER = {
  platform: "node",
  optimization: { inlineConst: { mode: "all" } },
  checks: { bundlerTimings: false, ineffectiveDynamicImport: false },
};

/** Bundles a helper program, such as a benchmark, into `.mjs` files. `options` are esbuild's. */
export function bundleTool({ plugins = [], ...options }) {
  const load = async ({ path }) => ({
    contents: (await compileModule(await readFile(path, "utf8"), path, "inline")).code,
  });
  return build({
    bundle: true,
    platform: "node",
    format: "esm",
    target: TARGET,
    packages: "external",
    outExtension: { ".js": ".mjs" },
    logLevel: "warning",
    plugins: [...plugins, { name: "compile", setup: ({ onLoad }) => onLoad({ filter: SOURCE }, load) }],
    ...options,
  });
}
