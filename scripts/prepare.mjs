// Builds dist/ after `npm install` in a checkout, and before `npm pack`. The script is not named "prepare" in
// package.json, because npm 11 then warns everybody who installs the package from a git URL or a file.
//
// An installation without devDependencies (npm ci --omit=dev, or NODE_ENV=production) lacks the build tools. They are
// then installed for the build and removed afterwards, as npm does for a package from a git URL.

import "./build/require-node.mjs";
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { isFresh } from "./build/freshness.mjs";

const ROOT = join(import.meta.dirname, "..");

function npm(...args) {
  const program = process.env.npm_execpath;
  if (program === undefined) throw new Error("run `npm install`: it starts this script");
  // The standard output of `npm pack` is the name of the tarball.
  execFileSync(process.execPath, [program, ...args, "--ignore-scripts"], {
    cwd: ROOT,
    stdio: ["ignore", 2, 2],
  });
}

/**
 * Only a package needs declarations. For a git URL, npm packs its clone without running "prepack", after an installation
 * that it marks with this variable.
 */
const isPacking = process.env.npm_lifecycle_event === "prepack" || "_PACOTE_NO_PREPARE_" in process.env;

/** Builds in a new process, because this one may have cached that the packages are missing. */
function build() {
  const args = [join(ROOT, "scripts/build.mjs"), ...(isPacking ? [] : ["--no-types"])];
  process.exitCode = spawnSync(process.execPath, args, { cwd: ROOT, stdio: "inherit" }).status ?? 1;
}

if (existsSync(join(ROOT, "node_modules/esbuild"))) {
  build();
} else if (!isFresh(isPacking ? "client.d.ts" : "client.js")) {
  console.error("menagerie: installing the development tools for the build; they are removed after it");
  npm("ci", "--include=dev");
  try {
    build();
  } finally {
    npm("ci", "--omit=dev");
  }
}
