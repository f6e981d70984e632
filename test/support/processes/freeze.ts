import { readdirSync, readFileSync } from "node:fs";

const DEADLINE_MS = 30_000;
const POLL_MS = 1;
/** Stopped, or ended. */
const INERT_STATES = "TtZX";

/**
 * Sends SIGSTOP and returns once every thread has stopped. The signal takes effect only when one of them is scheduled,
 * and on a busy machine the others can still answer a request. Without `/proc`, it returns at once.
 */
export function freeze(pid: number): void {
  process.kill(pid, "SIGSTOP");
  const endMs = performance.now() + DEADLINE_MS;
  const neverNotified = new Int32Array(new SharedArrayBuffer(4));
  while (!threadsOf(pid).every((thread) => isInert(pid, thread))) {
    if (performance.now() > endMs) throw new Error(`process ${pid} has not stopped within ${DEADLINE_MS} ms`);
    Atomics.wait(neverNotified, 0, 0, POLL_MS);
  }
}

function threadsOf(pid: number): string[] {
  try {
    return readdirSync(`/proc/${pid}/task`);
  } catch {
    return [];
  }
}

function isInert(pid: number, thread: string): boolean {
  try {
    const stat = readFileSync(`/proc/${pid}/task/${thread}/stat`, "latin1");
    return INERT_STATES.includes(stat[stat.lastIndexOf(")") + 2]!);
  } catch {
    return true;
  }
}
