// Repeats tests with three traits of macOS: its `process.platform`, no /proc, and a long TMPDIR behind a link.
// The kernel, the file system and the tools remain those of Linux.
//
//   node .ci/macos.mjs [vitest arguments...]

import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";

/** The tests that are closest to the operating system. */
const TESTS = [
  "end-to-end/",
  "scenario/cli/lock.test",
  "unit/server/start-server",
  "unit/storage/node-",
  "unit/tools/recover/",
  "unit/transport/sockets/listen",
];
/** The length of /var/folders/…/T, in bytes. */
const TMPDIR_LENGTH = 48;

const home = mkdtempSync("/tmp/macos-");
try {
  const link = `${home}/`.padEnd(TMPDIR_LENGTH, "t");
  mkdirSync(`${link}-private`);
  symlinkSync(`${link}-private`, link);
  const preload = JSON.stringify(join(import.meta.dirname, "imitate-macos.cjs"));
  const args = ["node_modules/vitest/vitest.mjs", "run", ...TESTS, ...process.argv.slice(2)];
  const env = { ...process.env, TMPDIR: `${link}/`, NODE_OPTIONS: `--require=${preload}` };
  process.exitCode = spawnSync(process.execPath, args, { stdio: "inherit", env }).status ?? 1;
} finally {
  rmSync(home, { recursive: true, force: true, maxRetries: 3 });
}
