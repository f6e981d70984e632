import { type ChildProcess, spawn } from "node:child_process";
import { availableParallelism } from "node:os";
import type {
  FailoverJob,
  FailoverResult,
  JobResult,
  Load,
  LoadJob,
  LoadReply,
  LoadResult,
} from "./load/jobs.ts";
import { isInstalled } from "./machine.ts";
import { bundled } from "./paths.ts";

/** How long a load runs before it is measured, so that it reaches a steady state. */
const RUN_IN_MS = 100;

/** The target servers of a load. */
export interface LoadTarget {
  readonly ports: readonly number[];
  readonly pids: readonly number[];
}

/** Resolves with the next message from a child process, or rejects if the process exits first. */
function nextMessage<T>(child: ChildProcess): Promise<T> {
  return new Promise((resolve, reject) => {
    const onExit = (code: number | null): void => reject(new Error(`a measuring process ended with ${code}`));
    child.once("exit", onExit);
    child.once("message", (message) => {
      child.off("exit", onExit);
      resolve(message as T);
    });
  });
}

/** The load generator: a separate process that exits with its parent. */
export class LoadProcess implements Disposable {
  readonly #child: ChildProcess;

  /**
   * @param isPinned whether to pin it to the last CPU
   * @param isBackground whether any other process preempts it at once, where `chrt` is installed
   */
  constructor(isPinned: boolean, isBackground = false) {
    const policy = isBackground && isInstalled("chrt") ? ["chrt", "--idle", "0"] : [];
    const node = [...policy, process.execPath, "--max-semi-space-size=64", bundled("load")];
    const command = isPinned ? ["taskset", "-c", String(availableParallelism() - 1), ...node] : node;
    this.#child = spawn(command[0]!, command.slice(1), { stdio: ["ignore", "inherit", "inherit", "ipc"] });
  }

  /** Runs one job; jobs must not overlap. */
  async run(job: LoadJob): Promise<JobResult> {
    this.#child.send(job);
    const reply = await nextMessage<LoadReply>(this.#child);
    if (!reply.ok) throw new Error(reply.error);
    return reply.result;
  }

  /** Measures a load for a fixed time. */
  async measure(
    { ports, pids }: LoadTarget,
    load: Load,
    measureMs: number,
    warmupMs = RUN_IN_MS,
  ): Promise<LoadResult> {
    return (await this.run({ ...load, ports, serverPids: pids, warmupMs, measureMs })) as LoadResult;
  }

  /** Measures a load for as long as `work` takes. */
  async measureDuring(
    { ports, pids }: LoadTarget,
    load: Load & { kind: "throughput" },
    work: () => Promise<void>,
  ): Promise<LoadResult> {
    await this.run({
      kind: "begin",
      job: { ...load, ports, serverPids: pids, warmupMs: RUN_IN_MS, measureMs: 0 },
    });
    await work();
    return (await this.run({ kind: "end" })) as LoadResult;
  }

  async failover(job: FailoverJob): Promise<FailoverResult> {
    return (await this.run(job)) as FailoverResult;
  }

  [Symbol.dispose](): void {
    this.#child.kill("SIGKILL");
  }
}
