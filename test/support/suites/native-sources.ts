// Vitest evaluates each module as a function in which every use of an import calls a getter. That slows the server's
// hot paths, and each isolated test file fetches hundreds of modules from the main process. So src/ and sim/ are
// transpiled once, file by file, and Node loads them as plain ES modules.
//
// `vi.mock` and spies on a module's exports do not reach these modules. Spies on objects and prototypes do.

import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join, relative, resolve, sep } from "node:path";
import { build } from "esbuild";
import type { Plugin } from "vitest/config";
import { REPOSITORY } from "../repository/root.ts";

const FOLDERS = ["src", "sim"];
const OUT = join(REPOSITORY, ".cache/native");
const RELATIVE_IMPORT = /\b((?:from |import |import\()"\.[^"]*)\.ts"/g;

let transpiled: Promise<void> | undefined;

/** Watch mode, `--changed` and coverage need the sources in vitest's own module graph. */
const isPlainRun =
  process.argv.includes("run") && !process.argv.some((arg) => /^--(changed|coverage)/.test(arg));

/** Vite plugins that redirect the imports of src/ and sim/ to their transpiled files. */
export const NATIVE_SOURCES: Plugin[] = isPlainRun ? [redirect()] : [];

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
      return join(OUT, path.replace(/\.ts$/, ".js")).replaceAll(sep, "/");
    },
  };
}

async function transpile(): Promise<void> {
  const { outputFiles } = await build({
    entryPoints: FOLDERS.map((folder) => `${folder}/**/*.ts`),
    absWorkingDir: REPOSITORY,
    outbase: REPOSITORY,
    outdir: OUT,
    format: "esm",
    target: "node20",
    sourcemap: "linked",
    sourcesContent: false,
    write: false,
  });
  for (const { path, text } of outputFiles) update(path, text.replace(RELATIVE_IMPORT, '$1.js"'));
}

/** Replaces a changed file atomically, because another suite may be loading it. */
function update(path: string, text: string): void {
  if (existsSync(path) && readFileSync(path, "utf8") === text) return;
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(`${path}.${process.pid}`, text);
  renameSync(`${path}.${process.pid}`, path);
}
