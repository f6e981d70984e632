// Runs the README's `npm install && npm test` as a new user would: without root, from a source archive of the working
// tree, and in a path with a space.
//
//   node .ci/first-run.mjs [--outputFile.json FILE] [vitest arguments...]

import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { Command } from "commander";

const ROOT = join(import.meta.dirname, "..");
const NOBODY = 65534;

const command = new Command("first-run")
  .option("--outputFile.json <file>", "where to write vitest's report")
  .argument("[vitest arguments...]")
  .allowUnknownOption()
  .parse();

// Root's TMPDIR may be closed to other users.
const home = realpathSync(mkdtempSync("/tmp/first-run-"));
const [source, report, cpuLog] = ["my projects/menagerie", "report.json", "cpu"].map((name) =>
  join(home, name),
);

function unpackArchive() {
  const env = { ...process.env, GIT_INDEX_FILE: join(home, "index") };
  const author = ["-c", "user.name=test", "-c", "user.email=test@localhost"];
  const git = (...args) =>
    execFileSync("git", [...author, ...args], { cwd: ROOT, env, encoding: "utf8" }).trim();
  const archive = join(home, "source.tar");
  git("read-tree", "HEAD");
  git("add", "--all");
  git("archive", "--output", archive, git("commit-tree", "-m", "working tree", git("write-tree")));
  mkdirSync(source, { recursive: true });
  execFileSync("tar", ["-xf", archive, "-C", source]);
}

/** Copies Node.js and npm, which may be installed in root's home, and returns a PATH with the copies. */
function copyTools() {
  const npm = realpathSync(execFileSync("sh", ["-c", "command -v npm"], { encoding: "utf8" }).trim());
  cpSync(process.execPath, join(home, "bin/node"));
  cpSync(join(npm, "../.."), join(home, "npm"), { recursive: true, dereference: true });
  symlinkSync("../npm/bin/npm-cli.js", join(home, "bin/npm"));
  return `${join(home, "bin")}:/usr/local/bin:/usr/bin:/bin`;
}

/** Returns the spawn options of a user without root, and without this one's settings. */
function prepareUser() {
  const { CI, LANG, PATH, TEST_TIER } = process.env;
  const env = { CI, LANG, PATH, TEST_TIER, HOME: home, TMPDIR: join(home, "tmp"), TEST_CPU_LOG: cpuLog };
  mkdirSync(env.TMPDIR);
  if (process.getuid() !== 0) return { env };
  env.PATH = copyTools();
  execFileSync("chown", ["-hR", `${NOBODY}:${NOBODY}`, home]);
  return { env, uid: NOBODY, gid: NOBODY };
}

// The signal also reaches the running child, after whose exit the files are removed.
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => {});

try {
  const place = { cwd: source, stdio: "inherit" };
  unpackArchive();
  // Only the calling user has the settings and the cache for the registry.
  execFileSync("npm", ["ci", "--ignore-scripts", "--prefer-offline"], place);
  const line = 'id && pwd && npm install --offline && npm test -- "$@"';
  const args = ["-c", line, "sh", `--outputFile.json=${report}`, ...command.args];
  const { status, error } = spawnSync("sh", args, { ...place, ...prepareUser() });
  if (error !== undefined) throw error;
  process.exitCode = status ?? 1;
  const keep = (file, target) => target !== undefined && existsSync(file) && cpSync(file, target);
  keep(report, command.opts()["outputFile.json"]);
  keep(cpuLog, process.env.TEST_CPU_LOG);
} finally {
  rmSync(home, { recursive: true, force: true, maxRetries: 3 });
}
