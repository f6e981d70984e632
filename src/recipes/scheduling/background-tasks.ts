/**
 * node-cron runs a task that is given as a file in a child process, and relays its calls to the coordinator. If that
 * process exits during a run, stops waiting for `shouldRun` or is stopped during `maxRandomDelay`, nothing calls
 * `onComplete`, and the run would block the job on every machine. A coordinator gets no event for these cases, so this
 * module observes the process itself.
 */
import type { ChildProcess } from "node:child_process";
import { subscribe } from "node:diagnostics_channel";
import { DROPPED } from "./scheduled-job.ts";

/** The parts of node-cron's messages that concern a run. */
interface Message {
  readonly type?: string;
  readonly key?: string;
  readonly event?: string;
  readonly context?: { readonly date?: string };
  /** The runs whose function was running when the task stopped. */
  readonly activeRunIds?: readonly string[];
  /** node-cron 4.6 says only whether there was such a run. */
  readonly executing?: boolean;
}

/** The abort reason of a run whose task was stopped between the claim and the work. */
export const CANCELLED: unique symbol = Symbol("cancelled");

const DAEMON = /node-cron[\\/].*daemon\.c?js$/;

let isSubscribed = false;
let relayed: AbortSignal | undefined;

/** Observes the processes that node-cron starts from now on. */
export function observeBackgroundTasks(): void {
  if (isSubscribed) return;
  isSubscribed = true;
  subscribe("child_process", (message) => {
    const child = (message as { process: ChildProcess }).process;
    child.once("spawn", () => DAEMON.test(child.spawnargs.at(-1) ?? "") && observe(child));
  });
}

/** While node-cron relays a `shouldRun`, returns a signal that aborts if the task's process drops that run. */
export function signalOfRelayedRun(): AbortSignal | undefined {
  return relayed;
}

function observe(child: ChildProcess): void {
  const runs = new Map<string | undefined, AbortController>();
  /** The run that node-cron has begun and not finished. It is in its delay unless the function is running. */
  let begun: AbortController | undefined;
  // node-cron's own listener calls the coordinator between these two.
  child.prependListener("message", (message: Message | null) => {
    if (message?.type !== "coordinator:shouldRun") return;
    const run = new AbortController();
    runs.set(message.key, run);
    run.signal.addEventListener("abort", () => runs.delete(message.key));
    relayed = run.signal;
  });
  child.on("message", (message: Message | null) => {
    relayed = undefined;
    if (message?.type === "coordinator:complete") runs.delete(message.key);
    const isIdle = message?.activeRunIds?.length === 0 || message?.executing === false;
    if (message?.event === "task:stopped" && isIdle) begun?.abort(CANCELLED);
    const [, run] = [...runs].find(([key]) => key?.endsWith(`:${message?.context?.date}`)) ?? [];
    if (run === undefined) return;
    if (message?.event === "execution:started") begun = run;
    if (message?.event === "execution:finished" || message?.event === "execution:failed") begun = undefined;
    if (message?.event === "execution:skipped") run.abort(DROPPED);
  });
  child.once("exit", () => {
    for (const run of runs.values()) run.abort(DROPPED);
  });
}
