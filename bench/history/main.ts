// Measures how long the history of one path takes in large logs, and what building the index costs writers.
import { type ChildProcess, execFileSync, fork } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Command, InvalidArgumentError } from "commander";
import { type Client, connect } from "../../src/client/index.ts";
import { median } from "../../test/support/figures/statistics.ts";
import { writeLogs } from "./write-logs.ts";

const { gib, znodes, dataBytes, rounds, dir } = new Command("history-bench")
  .option("--gib <size>", "the size of the logs", amount, 1)
  .option("--znodes <count>", "the size of the tree", amount, 100_000)
  .option("--data-bytes <size>", "the data of each write", amount, 256)
  .option(
    "--rounds <count>",
    "pairs of half seconds of writes with and without indexing; 0 for none",
    amount,
    50,
  )
  .option("--dir <directory>", "where the files are written and removed again", tmpdir())
  .parse()
  .opts();

function amount(text: string): number {
  if (Number(text) >= 0) return Number(text);
  throw new InvalidArgumentError("Give a number that is not negative.");
}

/** Runs the real command, checks that it lists every change, and returns its time in ms. */
function timeHistory(number: number, versions: Int32Array, source: readonly string[]): number {
  const args = ["dist/bin/menagerie.js", "history", `/app/n${number}`, "--json", ...source];
  const beganMs = performance.now();
  const out = execFileSync(process.execPath, args, { encoding: "utf8", stdio: "pipe", maxBuffer: 2 ** 30 });
  const listed = out.split("\n").length - 1;
  if (listed !== versions[number])
    throw new Error(`${listed} changes were listed instead of ${versions[number]}`);
  return Math.round(performance.now() - beganMs);
}

function reportQueries(title: string, versions: Int32Array, source: readonly string[]): void {
  const times = [1, 2, 3, 4, 5].map((number) => timeHistory(number % znodes, versions, source));
  console.log(`history of one path, ${title}: median ${median(times)} ms (${times.join(", ")})`);
}

async function writesPerSecond(zk: Client, durationMs: number): Promise<number> {
  const [data, beganMs] = [Buffer.alloc(dataBytes), performance.now()];
  let count = 0;
  const write = async (): Promise<void> => {
    while (performance.now() - beganMs < durationMs) await zk.set(`/app/n${count++ % znodes}`, data);
  };
  await Promise.all(Array.from({ length: 500 }, write));
  return (count * 1000) / (performance.now() - beganMs);
}

/** This is the worst case: the index is missing, so the indexer always has work. */
async function reportWriters(server: ChildProcess, address: string): Promise<void> {
  const zk = await connect(address);
  const setIndexing = async (isOn: boolean): Promise<number> => {
    server.send(isOn);
    return (await once(server, "message"))[0];
  };
  await writesPerSecond(zk, 11_000);
  const readBefore = await setIndexing(true);
  const rates = { on: [] as number[], off: [] as number[] };
  for (let window = 0; window < 2 * rounds; window++) {
    const side = (["on", "off", "off", "on"] as const)[window % 4]!;
    await setIndexing(side === "on");
    rates[side].push(await writesPerSecond(zk, 500));
  }
  const indexed = ((await setIndexing(true)) - readBefore) / 2 ** 20 / (rounds / 2);
  const losses = rates.on.map((rate, at) => (100 * (rates.off[at]! - rate)) / median(rates.off));
  const loss = losses.reduce((a, b) => a + b) / rounds;
  const error = Math.hypot(...losses.map((each) => each - loss)) / rounds;
  console.log(
    `writes a second: ${median(rates.off).toFixed(0)}, and ${median(rates.on).toFixed(0)} while indexing ${indexed.toFixed(1)} MiB/s`,
  );
  console.log(`writers lose ${loss.toFixed(1)} % (standard error ${error.toFixed(1)} %)`);
  await zk.close();
}

const dataDir = mkdtempSync(join(dir, "menagerie-history-"));
const indexDir = join(dataDir, "version-2", "history");
let server: ChildProcess | undefined;
process.once("SIGINT", () => process.exit(130));
process.once("exit", () => {
  server?.kill("SIGKILL");
  rmSync(dataDir, { recursive: true, force: true, maxRetries: 5 });
});

mkdirSync(indexDir, { recursive: true });
const { txns, versions } = writeLogs(join(dataDir, "version-2"), { bytes: gib * 2 ** 30, znodes, dataBytes });
console.log(
  `${gib} GiB of logs: ${txns} txns, about ${Math.round(txns / znodes)} for each of ${znodes} znodes`,
);
const buildMs = timeHistory(0, versions, ["--data-dir", dataDir, "--index-dir", indexDir]);
const indexBytes = readdirSync(indexDir).reduce((sum, name) => sum + statSync(join(indexDir, name)).size, 0);
console.log(`without an index: ${buildMs} ms, which builds one of ${(indexBytes / 2 ** 20).toFixed(1)} MiB`);
reportQueries("from the files", versions, ["--data-dir", dataDir]);
server = fork(new URL("gated-server.mjs", import.meta.url), [dataDir], {
  stdio: ["ignore", "ignore", "inherit", "ipc"],
});
const address = `127.0.0.1:${(await once(server, "message"))[0]}`;
reportQueries("from a server", versions, ["--server", address]);
rmSync(indexDir, { recursive: true });
if (rounds > 0) await reportWriters(server, address);
process.exit(0);
