// Runs the tests against real peers: Apache ZooKeeper 3.8 and 3.9, and the common clients.
//
//   node scripts/interop.mjs [--install-only] [--outputFile.json FILE] [vitest filters and options...]
//
// Peers are installed into .cache/interop (Debian packages into the system, which needs root) and kept for the next
// run. If a peer cannot be installed, the run names it and exits with code 1: nothing is skipped.

import { spawnSync } from "node:child_process";
import { mkdirSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { Command } from "commander";
import { totalsOf } from "../.ci/totals.mjs";
import { installPeers } from "../test/interop/peers/install.mjs";
import { PeerInstallError } from "../test/interop/peers/step.mjs";

const ROOT = dirname(dirname(fileURLToPath(import.meta.url)));
const CACHE = join(ROOT, ".cache/interop");

const command = new Command("interop")
  .option("--install-only", "install the peers and run no test")
  .option("--outputFile.json <file>", "where to write vitest's report", join(CACHE, "report.json"))
  .argument("[vitest arguments...]")
  .allowUnknownOption()
  .parse();
const { installOnly, "outputFile.json": report } = command.opts();

function fail(message) {
  console.error(`interop: ${message}`);
  process.exit(1);
}

function install() {
  mkdirSync(CACHE, { recursive: true });
  try {
    installPeers(CACHE);
  } catch (error) {
    if (!(error instanceof PeerInstallError)) throw error;
    fail(error.message);
  }
  console.log("interop: every peer is installed");
}

function runTests() {
  rmSync(report, { force: true });
  const vitest = join(ROOT, "node_modules/vitest/vitest.mjs");
  const config = ["run", "--config", join(ROOT, "test/interop/vitest.interop.config.ts")];
  // A reporter that is named twice reports twice.
  const args = new Set(["--reporter=default", "--reporter=json", `--outputFile.json=${report}`]);
  const own = command.args.filter((arg) => !args.has(arg));
  return (
    spawnSync(process.execPath, [vitest, ...config, ...args, ...own], {
      cwd: ROOT,
      stdio: ["ignore", "inherit", "inherit"],
    }).status ?? 1
  );
}

install();
if (!installOnly) {
  const code = runTests();
  const totals = totalsOf(report);
  // Filters leave tests out on purpose; without them everything must have run.
  const isComplete =
    command.args.some((arg) => !/^--(shard|reporter|project)=/.test(arg)) || totals.skipped === 0;
  if (!isComplete) console.error(`interop: ${totals.skipped} tests were skipped`);
  console.log(`interop: ${totals.passed} passed, ${totals.failed} failed`);
  process.exitCode = code === 0 && totals.failed === 0 && isComplete ? 0 : 1;
}
