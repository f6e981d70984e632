// Builds dist/: the programs, the libraries for `import` and `require`, their types, the dashboard's pages, and the
// licences and SBOM of bundled packages. Code that startup does not need is imported dynamically, from separate files.
//
//   node scripts/build.mjs [--no-types]

import { rmSync } from "node:fs";
import { rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { Command } from "commander";
import { buildInfo } from "./build/build-info.mjs";
import { bundledPackages } from "./build/bundled-packages.mjs";
import { buildCode } from "./build/code.mjs";
import { buildDeclarations } from "./build/declarations.mjs";
import { writeLicences } from "./build/licences.mjs";
import { buildPages } from "./build/pages.mjs";
import { writeSbom } from "./build/sbom.mjs";

const ROOT = dirname(dirname(fileURLToPath(import.meta.url)));
const OUT = join(ROOT, "dist");
/** The build is written here and then renamed to dist/, so that no program sees a half-written build. */
const NEXT = join(ROOT, `dist.next.${process.pid}`);
const OLD = join(ROOT, `dist.old.${process.pid}`);

const { types } = new Command("build").option("--no-types", "skip the type declarations").parse().opts();

async function bundle() {
  const files = await Promise.all([
    buildCode(ROOT, NEXT, { MENAGERIE_BUILD: JSON.stringify(buildInfo()) }),
    buildPages(ROOT, NEXT),
  ]);
  const packages = await bundledPackages(ROOT, files.flat());
  await writeLicences(packages, join(NEXT, "THIRD-PARTY-LICENCES.txt"));
  await writeSbom(ROOT, packages, join(NEXT, "sbom.cdx.json"));
}

async function replaceOutput() {
  await rename(OUT, OLD).catch((error) => {
    if (error.code !== "ENOENT") throw error;
  });
  await rename(NEXT, OUT);
  await rm(OLD, { recursive: true, force: true });
}

try {
  await Promise.all([bundle(), types ? buildDeclarations(ROOT, NEXT) : undefined]);
  await replaceOutput();
} catch (error) {
  // Other parts of the build may still be writing.
  process.once("exit", () => rmSync(NEXT, { recursive: true, force: true }));
  // Only the errors of esbuild have `warnings`, and esbuild has printed them.
  if (error.warnings === undefined) console.error(error.message);
  process.exitCode = 1;
}
