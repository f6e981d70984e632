import { mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { bundleTool } from "../../../scripts/build/compile.mjs";
import { REPOSITORY } from "./root.ts";

/** Lets the programs in `directory` import the built package by its name. */
export function installPackage(directory: string): void {
  mkdirSync(join(directory, "node_modules"));
  symlinkSync(REPOSITORY, join(directory, "node_modules/menagerie"));
}

/** Bundles test programs that import internal modules, as `<outdir>/<name of the file>.mjs`. */
export async function bundle(
  files: readonly string[],
  outdir: string,
  modules: string = join(REPOSITORY, "node_modules"),
): Promise<void> {
  await bundleTool({ entryPoints: [...files], outdir, entryNames: "[name]", splitting: true });
  symlinkSync(modules, join(outdir, "node_modules"));
}
