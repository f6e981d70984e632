// Checks the scripts that `apply` runs on hosts with ShellCheck. If it is not on the PATH in this version, it is
// installed into .cache/ from conda-forge.

import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";

const VERSION = "0.10.0";
const ROOT = join(import.meta.dirname, "..");
const PREFIX = join(ROOT, `.cache/shellcheck-${VERSION}`);
const CACHED = join(PREFIX, "bin/shellcheck");
const FOLDER = "src/tools/apply/script";
/** The other files are sourced by the first. */
const SCRIPTS = ["main.sh", "update-certs.sh"];

function succeeds(program, args) {
  return spawnSync(program, args, { cwd: join(ROOT, FOLDER), stdio: "inherit" }).status === 0;
}

function findShellCheck() {
  if (spawnSync("shellcheck", ["--version"]).stdout?.includes(`version: ${VERSION}`)) return "shellcheck";
  const create = ["create", "--quiet", "--yes", "--prefix", PREFIX];
  const source = ["--override-channels", "--channel", "conda-forge", `shellcheck=${VERSION}`];
  if (existsSync(CACHED) || succeeds("micromamba", [...create, ...source])) return CACHED;
  console.error(`ShellCheck ${VERSION} is missing and could not be installed. Install it, or micromamba.`);
  process.exit(1);
}

if (succeeds(findShellCheck(), ["--external-sources", "--check-sourced", ...SCRIPTS]))
  console.log(`ShellCheck found no problem in ${FOLDER}`);
else process.exitCode = 1;
