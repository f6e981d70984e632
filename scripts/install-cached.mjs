// Installs what only some checks need into .cache/, once: other versions of Node.js, and users' tools.
// Folders with a manifest of their own get their packages in place.

import { execFileSync } from "node:child_process";
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";

const ROOT = join(import.meta.dirname, "..");
const CACHE = join(ROOT, ".cache/package");

/** The oldest release of Node.js that the package runs on, and the newest that it is tested with. */
export const NODE_VERSIONS = ["26.0.0", "26.15.1"];

/** Returns a directory in which these npm packages are installed. Several processes may call this at once. */
export function installCached(name, packages) {
  const directory = join(CACHE, name);
  const manifest = JSON.stringify({ private: true, dependencies: packages });
  const file = join(directory, "package.json");
  const isInstalled = () => existsSync(file) && readFileSync(file, "utf8") === manifest;
  if (isInstalled()) return directory;
  mkdirSync(CACHE, { recursive: true });
  // The directory gets its name only when it is complete.
  const next = mkdtempSync(`${directory}.next-`);
  try {
    chmodSync(next, 0o755);
    writeFileSync(join(next, "package.json"), manifest);
    const args = ["install", "--prefix", ".", "--ignore-scripts", "--no-audit", "--no-fund"];
    execFileSync("npm", args, { cwd: next, stdio: "pipe", shell: process.platform === "win32" });
    if (isInstalled()) return directory;
    rmSync(directory, { recursive: true, force: true });
    renameSync(next, directory);
    return directory;
  } finally {
    rmSync(next, { recursive: true, force: true });
  }
}

/** Installs the locked packages of a folder of the repository, unless it has them already. */
export function installLocked(folder) {
  const cwd = join(ROOT, folder);
  const lock = join(cwd, "package-lock.json");
  const installedLock = join(cwd, "node_modules/.installed-lock.json");
  if (existsSync(installedLock) && readFileSync(installedLock).equals(readFileSync(lock))) return;
  console.error(`installing the packages of ${folder}/package.json`);
  const args = ["ci", "--prefix", ".", "--include=dev", "--ignore-scripts", "--no-audit", "--no-fund"];
  execFileSync("npm", args, {
    cwd,
    stdio: ["ignore", "ignore", "inherit"],
    shell: process.platform === "win32",
  });
  copyFileSync(lock, installedLock);
}

/** Returns the path of the executable of this version of Node.js. */
export function installNode(version) {
  const platform = process.platform === "win32" ? "win" : process.platform;
  const name = `node-${platform === "darwin" && process.arch === "arm64" ? "bin-" : ""}${platform}-${process.arch}`;
  const directory = installCached(`node-${version}`, { [name]: version });
  return join(directory, "node_modules", name, process.platform === "win32" ? "bin/node.exe" : "bin/node");
}
