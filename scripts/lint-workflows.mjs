// Checks .github/workflows with actionlint. If it is not on the PATH, it is installed into .cache/, from conda-forge
// with micromamba or from its Go module.

import { spawnSync } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";

const VERSION = "1.7.12";
const ROOT = join(import.meta.dirname, "..");
const PREFIX = join(ROOT, `.cache/actionlint-${VERSION}`);
const CACHED = join(PREFIX, "bin/actionlint");

function succeeds(program, args, env = {}) {
  return (
    spawnSync(program, args, { cwd: ROOT, stdio: "inherit", env: { ...process.env, ...env } }).status === 0
  );
}

function findActionlint() {
  if (spawnSync("actionlint", ["-version"]).status === 0) return "actionlint";
  const conda = [
    "create",
    "--quiet",
    "--yes",
    "--prefix",
    PREFIX,
    "--override-channels",
    "--channel",
    "conda-forge",
  ];
  const goModule = `github.com/rhysd/actionlint/cmd/actionlint@v${VERSION}`;
  const isInstalled =
    existsSync(CACHED) ||
    succeeds("micromamba", [...conda, `actionlint=${VERSION}`]) ||
    succeeds("go", ["install", goModule], { GOBIN: join(PREFIX, "bin") });
  if (isInstalled) return CACHED;
  console.error("actionlint is missing and could not be installed. Install actionlint, micromamba or Go.");
  process.exit(1);
}

const workflows = readdirSync(join(ROOT, ".github/workflows")).map((name) => `.github/workflows/${name}`);
if (succeeds(findActionlint(), workflows))
  console.log(`actionlint found no problem in ${workflows.join(", ")}`);
else process.exitCode = 1;
