import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, openSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { bundled } from "../paths.ts";
import { processCpuSeconds, processMemory, type ResidentMemory } from "../proc.ts";

const STOP_TIMEOUT_MS = 60_000;
/** A server is idle if it uses less CPU time than this (one clock tick) in 100 ms. */
const QUIET_CPU_SECONDS = 0.011;

const running = new Set<ChildProcess>();
process.once("exit", () => {
  for (const child of running) child.kill("SIGKILL");
});

/** A server process. Its output goes to `server.log` in its directory. */
export class ServerProcess {
  readonly #command: readonly string[];
  readonly #directory: string;
  readonly #logFile: string;
  #child: ChildProcess | undefined;

  constructor(command: readonly string[], directory: string) {
    this.#command = command;
    this.#logFile = join(directory, "server.log");
    this.#directory = directory;
  }

  /** Starts the process. It may be restarted after it has exited. */
  start(): void {
    const log = openSync(this.#logFile, "a");
    const child = spawn(this.#command[0]!, this.#command.slice(1), {
      cwd: this.#directory,
      env: { ...process.env, ZOO_LOG_DIR: this.#directory },
      stdio: ["ignore", log, log],
    });
    closeSync(log);
    running.add(child);
    child.once("exit", () => running.delete(child));
    child.once("error", () => running.delete(child));
    this.#child = child;
  }

  get pid(): number {
    return this.#child!.pid!;
  }

  get isRunning(): boolean {
    return this.#child !== undefined && running.has(this.#child);
  }

  /** Returns the longest stall of the event loop since the last call, or NaN for a process without the probe. */
  async takeStallMs(): Promise<number> {
    if (!this.#command.includes(bundled("stall-probe"))) return Number.NaN;
    const file = join(this.#directory, "stall");
    rmSync(file, { force: true });
    this.#child!.kill("SIGUSR2");
    while (this.isRunning && !existsSync(file)) await wait(5);
    return Number(readFileSync(file, "utf8"));
  }

  /** Stops the process as fast as possible. Only a CPU profile needs a graceful shutdown. */
  discard(): Promise<void> {
    return this.#command.includes("--cpu-prof") ? this.stop() : this.kill();
  }

  /** Its command line and the tail of its output. */
  describe(): string {
    const tail = existsSync(this.#logFile) ? readFileSync(this.#logFile, "utf8").slice(-3000) : "";
    return `${this.#command.join(" ")}\n${tail}`;
  }

  memory(): ResidentMemory {
    return processMemory(this.pid);
  }

  /** SIGTERM, then SIGKILL after a minute. */
  async stop(): Promise<void> {
    if (!this.isRunning) return;
    const exited = once(this.#child!, "exit");
    this.#child!.kill("SIGTERM");
    const timer = setTimeout(() => this.#child!.kill("SIGKILL"), STOP_TIMEOUT_MS);
    await exited;
    clearTimeout(timer);
  }

  async kill(): Promise<void> {
    if (!this.isRunning) return;
    const exited = once(this.#child!, "exit");
    this.#child!.kill("SIGKILL");
    await exited;
  }
}

/** Waits until each server has been nearly idle for 200 ms, with no snapshot, compilation or garbage collection. */
export async function settle(servers: readonly ServerProcess[], timeoutMs = 60_000): Promise<void> {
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
