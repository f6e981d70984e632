// Vitest evaluates each module as a function in which every use of an import calls a getter. That slows the server's
// hot paths, and each isolated test file fetches hundreds of modules from the main process. So src/ and sim/ are
// transpiled once, file by file, and Node loads them as plain ES modules.
//
// `vi.mock` and spies on a module's exports do not reach these modules. Spies on objects and prototypes do.

import { hash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { basename, dirname, join, relative, resolve, sep } from "node:path";
import type { Plugin } from "vitest/config";
import { compileModule, compiler, withShellFiles } from "../../../scripts/build/compile.mjs";
import { REPOSITORY } from "../repository/root.ts";

const FOLDERS = ["src", "sim"];
const OUT = join(REPOSITORY, ".cache/native");
const RELATIVE_IMPORT = /\b((?:from |import |import\()"\.[^"]*)\.ts"/g;
/** What an output depends on, apart from its source. */
const SETTINGS = [
  "scripts/build/compile.mjs",
  "scripts/build/plain-classes.mjs",
  "node_modules/esbuild/package.json",
]
  .map((file) => hash("sha1", readFileSync(join(REPOSITORY, file))))
  .join();

let transpiled: Promise<void> | undefined;

/** Watch mode, `--changed` and coverage need the sources in vitest's own module graph. */
const isPlainRun =
  process.argv.includes("run") && !process.argv.some((arg) => /^--(changed|coverage)/.test(arg));

/** Vite plugins that redirect the imports of src/ and sim/ to their transpiled files. */
export const NATIVE_SOURCES: Plugin[] = isPlainRun ? [redirect()] : [compiler];

function redirect(): Plugin {
  return {
    name: "native-sources",
    enforce: "pre",
    async config() {
      transpiled ??= transpile();
      await transpiled;
      return { test: { server: { deps: { external: [/\/\.cache\/native\//] } } } };
    },
    resolveId(id, importer) {
      if (importer === undefined || !id.endsWith(".ts")) return undefined;
      const path = relative(REPOSITORY, resolve(dirname(importer), id));
      if (!FOLDERS.includes(path.split(sep)[0]!) || !existsSync(join(REPOSITORY, path))) return undefined;
      return outputOf(path).replaceAll(sep, "/");
    },
  };
}

function outputOf(source: string): string {
  return join(OUT, source.replace(/\.ts$/, ".js"));
}

async function transpile(): Promise<void> {
  const sources = FOLDERS.flatMap((folder) =>
    readdirSync(join(REPOSITORY, folder), { recursive: true, encoding: "utf8" })
      .filter((name) => name.endsWith(".ts"))
      .map((name) => join(folder, name)),
  );
  await Promise.all(sources.map(transpileIfChanged));
}

/** Each output ends with a hash of its inputs. */
async function transpileIfChanged(source: string): Promise<void> {
  const path = join(REPOSITORY, source);
  const output = outputOf(source);
  const text = withShellFiles(readFileSync(path, "utf8"), path);
  const end = `// ${hash("sha1", SETTINGS + text)}\n//# sourceMappingURL=${basename(output)}.map\n`;
  if (existsSync(output) && readFileSync(output, "utf8").endsWith(end)) return;
  const { code, map } = await compileModule(text, path);
  replace(`${output}.map`, map);
  replace(output, code.replace(RELATIVE_IMPORT, '$1.js"') + end);
}

/** Writes atomically, because another suite may be loading the file. */
function replace(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(`${path}.${process.pid}`, text);
  renameSync(`${path}.${process.pid}`, path);
}
