// Builds dist/ after `npm install` in a checkout, and before `npm pack`. The script is not named "prepare" in
// package.json, because npm 11 then warns everybody who installs the package from a git URL or a file.
//
// An installation without devDependencies (npm ci --omit=dev, or NODE_ENV=production) lacks the build tools. They are
// then installed for the build and removed afterwards, as npm does for a package from a git URL.

import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { isFresh } from "./build/freshness.mjs";

const ROOT = join(import.meta.dirname, "..");

function npm(...args) {
  const program = process.env.npm_execpath;
  if (program === undefined) throw new Error("run `npm install`: it starts this script");
  execFileSync(process.execPath, [program, ...args, "--ignore-scripts"], { cwd: ROOT, stdio: "inherit" });
}

if (existsSync(join(ROOT, "node_modules/esbuild"))) {
  await import("./build.mjs");
} else if (!isFresh("client.d.ts")) {
  console.log("menagerie: installing the development tools for the build; they are removed after it");
  npm("ci", "--include=dev");
  try {
    // Build in a new process, because this one may have cached that the packages are missing.
    execFileSync(process.execPath, [join(ROOT, "scripts/build.mjs")], { cwd: ROOT, stdio: "inherit" });
  } finally {
    npm("ci", "--omit=dev");
  }
}
