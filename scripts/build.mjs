// Builds dist/: the programs, the libraries for `import` and `require`, their types, the dashboard's pages, and the
// licences and SBOM of bundled packages. Code that startup does not need is imported dynamically, from separate files.
//
//   node scripts/build.mjs [--no-types]

import { execFileSync } from "node:child_process";
import { rmSync } from "node:fs";
import { readFile, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { Command } from "commander";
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
    buildCode(ROOT, NEXT, { MENAGERIE_BUILD: JSON.stringify(await buildInfo()) }),
    buildPages(ROOT, NEXT),
  ]);
  const packages = await bundledPackages(ROOT, files.flat());
  await writeLicences(packages, join(NEXT, "THIRD-PARTY-LICENCES.txt"));
  await writeSbom(ROOT, packages, join(NEXT, "sbom.cdx.json"));
}

async function buildInfo() {
  const { version } = JSON.parse(await readFile(join(ROOT, "package.json"), "utf8"));
  const builtAt = (at) => at.toISOString().slice(0, 16).replace("T", " ");
  const head = git("log", "-1", "--abbrev=12", "--format=%h %cI")?.split(" ");
  if (head === undefined) return { version, revision: "unknown", builtAt: builtAt(new Date()) };
  // A clean checkout uses the commit's time as its build time, which makes the build reproducible.
  const isCommitted = git("status", "--porcelain") === "";
  return { version, revision: head[0], builtAt: builtAt(isCommitted ? new Date(head[1]) : new Date()) };
}

/** Returns git's output, or undefined if there is no repository or git is not installed. */
function git(...args) {
  try {
    return execFileSync("git", args, {
      cwd: ROOT,
      encoding: "utf8",
      stdio: ["ignore", "pipe", "ignore"],
    }).trim();
  } catch {
    return undefined;
  }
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
