// Measures one process: a program that follows the protocol of program.ts, or a command from its start to its exit.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { processCpuSeconds, processMemory } from "../../test/support/processes/proc.ts";
import { bundled } from "../paths.ts";
import type { Link } from "./link.ts";

const MIB = 1024 * 1024;
const DEADLINE_MS = 120_000;

export interface Cost {
  readonly ms: number;
  readonly roundTrips: number;
  /** Of the client and its server together. */
  readonly cpuMs: number;
  /** Of the client. */
  readonly peakMib: number;
}

/** What a client talks to. */
export interface Target {
  readonly link: Link;
  readonly serverPid: number;
}

/** Returns a function that gives the cost since this call. */
function begin({ link, serverPid }: Target): (clientCpuMs: number, peakMib: number) => Cost {
  const before = { ms: performance.now(), roundTrips: link.roundTrips, cpu: processCpuSeconds(serverPid) };
  return (clientCpuMs, peakMib) => ({
    ms: performance.now() - before.ms,
    roundTrips: link.roundTrips - before.roundTrips,
    cpuMs: clientCpuMs + 1000 * (processCpuSeconds(serverPid) - before.cpu),
    peakMib,
  });
}

/** Starts a process that is killed when it is disposed of, or has run for too long. */
export function launch([program, ...args]: readonly string[], cwd?: string): ChildProcess & Disposable {
  const child = spawn(program!, args, { cwd, stdio: ["pipe", "pipe", "pipe", "pipe"], timeout: DEADLINE_MS });
  const kill = (): void => void child.kill("SIGKILL");
  process.once("exit", kill);
  child.once("exit", () => process.off("exit", kill));
  return Object.assign(child, { [Symbol.dispose]: kill });
}

/** @param onStart is called when the measured work begins */
export async function measureProgram(
  command: readonly string[],
  target: Target,
  onStart?: () => void,
): Promise<Cost> {
  using child = launch(command);
  const errors = text(child.stderr!);
  const lines = createInterface(child.stdout!)[Symbol.asyncIterator]();
  const expectLine = async (line: string): Promise<void> => {
    if ((await lines.next()).value === line) return;
    child.kill("SIGKILL");
    throw new Error(`the program has not printed "${line}": ${await errors}`);
  };
  await expectLine("ready");
  const [end, cpuBefore] = [begin(target), processCpuSeconds(child.pid!)];
  onStart?.();
  child.stdin!.write("\n");
  await expectLine("done");
  return end(
    1000 * (processCpuSeconds(child.pid!) - cpuBefore),
    processMemory(child.pid!).peakRssBytes / MIB,
  );
}

/** @param args the arguments of Node.js */
export async function measureCommand(args: readonly string[], cwd: string, target: Target): Promise<Cost> {
  const end = begin(target);
  using child = launch([process.execPath, "--import", bundled("usage-probe"), ...args], cwd);
  const [[code], output, errors, report] = await Promise.all([
    once(child, "exit"),
    ...[1, 2, 3].map((descriptor) => text(child.stdio[descriptor] as Readable)),
  ] as const);
  if (code !== 0)
    throw new Error(`${args.join(" ")} has ended with ${code}: ${errors}${output!.slice(-500)}`);
  const { userCPUTime, systemCPUTime, maxRSS }: NodeJS.ResourceUsage = JSON.parse(report!);
  return end((userCPUTime + systemCPUTime) / 1000, maxRSS / 1024);
}
