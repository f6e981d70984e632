// Builds the documentation site into site/dist. The site has its own dependencies, which this installs on first use, so
// that they do not slow down `npm install`.
//
//   node scripts/site.mjs [--base /path/] [--serve [--port 4173]]

import { execFileSync } from "node:child_process";
import { copyFileSync, existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

const SITE = join(import.meta.dirname, "../site");
const lock = join(SITE, "package-lock.json");
const installedLock = join(SITE, "node_modules/.installed-lock.json");

if (!existsSync(installedLock) || !readFileSync(installedLock).equals(readFileSync(lock))) {
  const args = ["ci", "--prefix", ".", "--include=dev", "--ignore-scripts", "--no-audit", "--no-fund"];
  execFileSync("npm", args, { cwd: SITE, stdio: "inherit", shell: process.platform === "win32" });
  copyFileSync(lock, installedLock);
}
await import("../site/build.mjs");
