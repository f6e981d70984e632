import { spawnSync } from "node:child_process";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";

const ROOT = join(import.meta.dirname, "../..");
const INPUTS = ["src", "dashboard-ui", "scripts", "package.json", "package-lock.json"];

/** Returns the modification time of a file, or the latest one in a directory. */
function lastChange(path) {
  const stat = statSync(path);
  const names = stat.isDirectory() ? readdirSync(path) : [];
  return Math.max(stat.mtimeMs, ...names.map((name) => lastChange(join(path, name))));
}

/** Whether this file of dist/ is newer than all inputs of the build. */
export function isFresh(file) {
  const builtMs = statSync(join(ROOT, "dist", file), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  return INPUTS.every((name) => lastChange(join(ROOT, name)) < builtMs);
}

/** Vitest's global setup for the suites that run dist/. */
export function setup(project) {
  const buildIfStale = () => {
    if (isFresh("client.js")) return;
    const args = [join(ROOT, "scripts/build.mjs"), "--no-types"];
    if (spawnSync(process.execPath, args, { stdio: "inherit" }).status === 0) return;
    // With its module cache on, vitest cannot format a stack that has a frame of a global setup.
    throw Object.assign(new Error("the build failed"), { stack: "" });
  };
  buildIfStale();
  project.onTestsRerun(buildIfStale);
}
