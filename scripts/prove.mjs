// Runs the proofs in reliability/, which docs/internals/reliability/README.md describes.
//
//   npm run prove                     a short run of the simulator and of every proof
//   npm run prove -- --full           all of them at full size, which takes many hours
//   npm run prove -- NAME [options]   one proof
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { Command } from "commander";
import { bundleTool } from "./build/compile.mjs";

process.chdir(join(import.meta.dirname, ".."));
const PROOFS = readdirSync("reliability").filter((name) => existsSync(`reliability/${name}/main.ts`));

let child;
let isInterrupted = false;
for (const signal of ["SIGINT", "SIGTERM"]) {
  process.on(signal, () => {
    isInterrupted = true;
    child?.kill(signal);
  });
}

/** Runs Node.js with these arguments, and returns its exit code. */
async function node(...args) {
  if (isInterrupted) return 1;
  child = spawn(process.execPath, args, { stdio: "inherit" });
  const [code] = await once(child, "exit");
  return code ?? 1;
}

async function prove(name, args) {
  const outfile = resolve(`.cache/reliability/${name}.mjs`);
  await bundleTool({
    absWorkingDir: process.cwd(),
    entryPoints: [`reliability/${name}/main.ts`],
    outfile,
    sourcemap: true,
  });
  return node("--enable-source-maps", outfile, ...args);
}

async function proveAll(isFull) {
  if ((await node("scripts/build.mjs")) || (await node("scripts/interop.mjs", "--install-only"))) return 1;
  const simulate = (quickSeeds, fullSeeds, ...options) => [
    ["simulation", ...options].join(" "),
    () => node("scripts/sim.mjs", "--seeds", String(isFull ? fullSeeds : quickSeeds), ...options),
  ];
  if (isFull) Object.assign(process.env, { FEED_SEEDS: "1-1000", BACKUP_SEEDS: "1000" });
  const steps = [
    ["damaged entries", () => node("scripts/sim.mjs", "--matrix")],
    ["recovery", () => node("scripts/sim.mjs", "--recovery", "--every", isFull ? "1" : "13")],
    simulate(200, 100_000),
    simulate(50, 10_000, "--log-dir", "--snapshot-interval"),
    simulate(20, 5000, "--servers", "5"),
    simulate(20, 5000, "--foreign"),
    [
      "change feed, backups and planted bugs",
      () => node("node_modules/vitest/vitest.mjs", "run", "test/simulation"),
    ],
    ...PROOFS.map((name) => [name, () => prove(name, isFull ? [] : ["--quick"])]),
  ];
  const verdicts = [];
  for (const [name, run] of steps) {
    console.log(`\n== ${name}`);
    verdicts.push({ name, hasPassed: (await run()) === 0 });
    if (isInterrupted) return 1;
  }
  console.log();
  for (const { name, hasPassed } of verdicts) console.log(`${hasPassed ? "passed" : "FAILED"}  ${name}`);
  return verdicts.every(({ hasPassed }) => hasPassed) ? 0 : 1;
}

const command = new Command("prove")
  .option("--full", "run everything at full size")
  .argument("[name]", PROOFS.join(", "))
  .argument("[options...]", "the options of that proof")
  .passThroughOptions()
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
  .parse();
const [name, args] = command.processedArgs;
const { full = false } = command.opts();
if (name === undefined) process.exitCode = await proveAll(full);
else if (PROOFS.includes(name) && !full) process.exitCode = await prove(name, args);
else {
  console.error(`Give no argument, --full, or one of the proofs: ${PROOFS.join(", ")}`);
  process.exitCode = 2;
}
