import { readFileSync, rmSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Client, connect } from "../../src/client/index.ts";
import { processMemory } from "../../test/support/processes/proc.ts";
import { fourLetterWord } from "../../test/support/servers/four-letter-word.ts";
import {
  type ServerProcess,
  type ServerProcessOptions,
  startServerProcess,
} from "../../test/support/servers/server-process.ts";
import { until } from "../../test/support/until.ts";
import { saveText } from "../reports/files.ts";
import { type CheckVerdict, count, MIB } from "../reports/report.ts";
import { startHelper } from "./helpers.ts";

/** The context of a trial. */
export interface TrialContext {
  readonly port: number;
  readonly client: Client;
  /** Scales a full size down for a quick run. */
  size(full: number): number;
  /** Waits until a value of `mntr`, named without `zk_`, is as expected. */
  reaches(metric: string, expected: number): Promise<unknown>;
  /** Waits until the server's log has a matching line. */
  logs(pattern: RegExp): Promise<unknown>;
}

/** One way to overload a server. `run` cleans up after itself, throws on a wrong reply, and returns a summary. */
export interface OverloadTrial
  extends Pick<ServerProcessOptions, "config" | "systemProperties" | "launcher"> {
  readonly name: string;
  /** The limit on the server's peak resident memory. */
  readonly peakMibMax?: number;
  run(target: TrialContext): Promise<string>;
}

/** The memory that a server may retain: 12 MiB of pooled output buffers, the log's buffers, and compiled code. */
const KEPT_MIB_MAX = 24;
const TIMEOUT_MS = 60_000;
const TRIAL_DEADLINE_MS = 600_000;
/** The trial's own client and the bystander. */
export const BASELINE_SESSIONS = 2;
/** The columns of the row that {@link runTrial} returns. */
export const COLUMNS = [
  "trial",
  "bystander's rounds",
  "its slowest, ms",
  "live MiB: before, after",
  "resident MiB: before, peak, after",
];

/** Runs a trial on a new server process while a bystander uses it, and measures the memory before and after. */
export async function runTrial(
  trial: OverloadTrial,
  scale: number,
  folder: string,
): Promise<CheckVerdict & { row: string[] }> {
  const server = await startServerProcess("menagerie", {
    config: { maxClientCnxns: 0, maxSessionTimeout: TRIAL_DEADLINE_MS, preAllocSize: 1024, ...trial.config },
    systemProperties: {
      ...(scale < 1 && { "zookeeper.nio.sessionlessCnxnTimeout": "1500" }),
      ...trial.systemProperties,
    },
    launcher: [
      ...(trial.launcher ?? []),
      "env",
      `NODE_OPTIONS=--require "${resolve("reliability/limits/server-probe.cjs")}"`,
    ],
  });
  const client = await connect(server.address, { replyBytesMax: 256 * MIB });
  const finishBystander = await startHelper("bystander", server.port);
  try {
    const before = await measure(server);
    const { scope, findings } = await attempt(trial, targetOf(server, client, scale));
    const { rounds, slowestMs, problems } = await finishBystander();
    const check = trial.name;
    if (!server.isRunning)
      return { check, scope, findings: [`the server ended: ${server.log().slice(-500)}`], row: [check] };
    const after = await settledMemory(server, before.live + KEPT_MIB_MAX);
    if (after.live > before.live + KEPT_MIB_MAX)
      findings.push(`the server keeps ${count(after.live - before.live)} MiB`);
    if (after.peak > (trial.peakMibMax ?? Number.POSITIVE_INFINITY))
      findings.push(`the server had ${count(after.peak)} MiB resident, more than ${trial.peakMibMax}`);
    const cells = [
      [rounds],
      [slowestMs],
      [before.live, after.live],
      [before.resident, after.peak, after.resident],
    ];
    return {
      check,
      scope,
      findings: [...findings, ...problems],
      row: [check, ...cells.map((cell) => cell.map(count).join(" → "))],
    };
  } finally {
    saveText(folder, `${trial.name}.log`, server.log());
    await client.close();
    await server.dispose();
  }
}

async function attempt(
  trial: OverloadTrial,
  target: TrialContext,
): Promise<{ scope: string; findings: string[] }> {
  const deadline = sleep(TRIAL_DEADLINE_MS).then(() => Promise.reject(new Error("the trial does not end")));
  try {
    const scope = await Promise.race([trial.run(target), deadline]);
    await target.reaches("global_sessions", BASELINE_SESSIONS);
    // The `mntr` query itself uses a connection.
    await target.reaches("num_alive_connections", BASELINE_SESSIONS + 1);
    for (const metric of ["watch_count", "ephemerals_count"]) await target.reaches(metric, 0);
    return { scope, findings: [] };
  } catch (error) {
    return { scope: "aborted", findings: [`${error} ${(error as Error).cause ?? ""}`] };
  }
}

function targetOf(server: ServerProcess, client: Client, scale: number): TrialContext {
  const hasValue = async (metric: string, expected: number): Promise<true> => {
    const value = new RegExp(`^zk_${metric}\\t(\\d+)`, "m").exec(
      await fourLetterWord(server.port, "mntr"),
    )?.[1];
    if (Number(value) === expected) return true;
    await sleep(200);
    throw new Error(`it is ${value}`);
  };
  return {
    port: server.port,
    client,
    size: (full) => Math.ceil(full * scale),
    reaches: (metric, expected) =>
      until(`${metric} is ${expected}`, () => hasValue(metric, expected), TIMEOUT_MS),
    logs: (pattern) => until(`the log has ${pattern}`, () => pattern.test(server.log()), TIMEOUT_MS / 6),
  };
}

/** A snapshot may still be under way, so a high value is measured again. */
async function settledMemory(server: ServerProcess, liveMax: number): ReturnType<typeof measure> {
  for (let triesLeft = 5; ; triesLeft--) {
    const memory = await measure(server);
    if (memory.live <= liveMax || triesLeft === 0) return memory;
    await sleep(1_000);
  }
}

/** Returns the memory after a garbage collection, in MiB. `live` is the heap and the buffers of the main thread. */
async function measure({
  pid,
  configFile,
}: ServerProcess): Promise<Record<"live" | "resident" | "peak", number>> {
  const file = join(dirname(configFile), "probe.json");
  rmSync(file, { force: true });
  process.kill(pid, "SIGUSR2");
  const liveBytes = await until(
    "the server measures its memory",
    () => JSON.parse(readFileSync(file, "utf8")),
    TIMEOUT_MS,
  );
  const { rssBytes, peakRssBytes } = processMemory(pid);
  return { live: liveBytes / MIB, resident: rssBytes / MIB, peak: peakRssBytes / MIB };
}
