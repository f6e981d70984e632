// What the benchmarks observe of a server process.
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { processCpuSeconds } from "../../test/support/processes/proc.ts";
import type { ServerProcess } from "../../test/support/servers/server-process.ts";
import { bundled } from "../paths.ts";

/** Enough for a large tree, and for writing a CPU profile. */
export const STOP_TIMEOUT_MS = 60_000;
/** A server is idle if it uses less CPU time than this (one clock tick) in 100 ms. */
const QUIET_CPU_SECONDS = 0.011;

/** Returns what a probe has measured since the last call, or undefined for a process without it. */
async function takeReading<T>(server: ServerProcess, probe: "stall" | "garbage"): Promise<T | undefined> {
  if (!server.child.spawnargs.includes(bundled(`${probe}-probe`))) return undefined;
  const file = join(server.directory, probe);
  rmSync(file, { force: true });
  server.child.kill("SIGUSR2");
  while (server.isRunning && !existsSync(file)) await wait(5);
  return JSON.parse(readFileSync(file, "utf8"));
}

/** Returns the longest stall of the event loop since the last call, or NaN for a process without the probe. */
export async function takeStallMs(server: ServerProcess): Promise<number> {
  return (await takeReading<number>(server, "stall")) ?? Number.NaN;
}

type Garbage = Record<"bytes" | "minor" | "full", number>;

/** Returns the allocated bytes and the collections of all servers since the last call, or NaN without the probe. */
export async function takeGarbage(servers: readonly ServerProcess[]): Promise<Garbage> {
  const readings = await Promise.all(servers.map((server) => takeReading<Garbage>(server, "garbage")));
  const sum = (key: keyof Garbage): number =>
    readings.reduce((all, each) => all + (each?.[key] ?? Number.NaN), 0);
  return { bytes: sum("bytes"), minor: sum("minor"), full: sum("full") };
}

/** Stops the process as fast as possible. Only a CPU profile needs a graceful shutdown. */
export function discard(server: ServerProcess): Promise<void> {
  return server.isRunning && server.child.spawnargs.includes("--cpu-prof")
    ? server.stop(STOP_TIMEOUT_MS)
    : server.kill();
}

/** Waits until each server has been nearly idle for 200 ms, with no snapshot, compilation or garbage collection. */
export async function settle(servers: readonly ServerProcess[], timeoutMs = 15_000): Promise<void> {
  const cpuOf = (): number[] => servers.map(({ pid }) => processCpuSeconds(pid));
  const deadline = performance.now() + timeoutMs;
  let quietFor = 0;
  let before = cpuOf();
  while (quietFor < 2 && performance.now() < deadline) {
    await wait(100);
    const now = cpuOf();
    const isQuiet = now.every((cpu, i) => cpu - before[i]! <= QUIET_CPU_SECONDS);
    quietFor = isQuiet ? quietFor + 1 : 0;
    before = now;
  }
}
