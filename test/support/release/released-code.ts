// Bundles the code of released commits. Many test files use the same commit, so each bundle is kept in .cache/.
// The bundles import our development dependencies, which therefore include `picocolors` and `string-width`.

import { hash } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { build, version } from "esbuild";
import { REPOSITORY } from "../repository/root.ts";
import { extract } from "./extract.ts";

const BUNDLES = join(REPOSITORY, ".cache/releases");
/** What a bundle depends on, apart from its sources. */
const SETTINGS = version + readFileSync(import.meta.filename, "utf8");

/** Returns the path of a release's command `menagerie`, as a program for Node.js. */
export function releasedCommand(commit: string): Promise<string> {
  return bundleOnce(commit, 'import "./src/cli/main.ts";');
}

/** Returns the path of the program behind a release's `zkServer.sh`. */
export function releasedServer(commit: string): Promise<string> {
  return bundleOnce(commit, 'import "./src/cli/zk-server.ts";');
}

/** Imports all exports of a release's modules, such as `client/index`. */
export async function releasedModules<Exports>(commit: string, ...modules: string[]): Promise<Exports> {
  return import(
    await bundleOnce(commit, modules.map((name) => `export * from "./src/${name}.ts";`).join("\n"))
  );
}

async function bundleOnce(commit: string, entry: string): Promise<string> {
  const directory = join(BUNDLES, `${commit}-${hash("sha1", SETTINGS + entry)}`);
  const program = join(directory, "main.mjs");
  if (existsSync(program)) return program;
  mkdirSync(BUNDLES, { recursive: true });
  const scratch = mkdtempSync(join(BUNDLES, "building-"));
  try {
    extract(commit, ["src"], scratch);
    writeFileSync(join(scratch, "main.ts"), entry);
    await build({
      entryPoints: [join(scratch, "main.ts")],
      outdir: join(scratch, "out"),
      outExtension: { ".js": ".mjs" },
      bundle: true,
      splitting: true,
      platform: "node",
      format: "esm",
      packages: "external",
      loader: { ".sh": "text" },
      // Today's package.json and tsconfig.json lie above this folder, but do not describe the release.
      ignoreAnnotations: true,
      tsconfigRaw: { compilerOptions: { useDefineForClassFields: true, verbatimModuleSyntax: true } },
      logLevel: "warning",
    });
    renameSync(join(scratch, "out"), directory);
  } catch (error) {
    // Another test file may have finished the same bundle first.
    if (!existsSync(program)) throw error;
  } finally {
    rmSync(scratch, { recursive: true });
  }
  return program;
}
