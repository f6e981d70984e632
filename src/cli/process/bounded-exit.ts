// Node's exit waits for every thread of its pool, so a call that hangs would keep the process alive. Replacing the
// program ends those threads, and so does a signal, which loses the exit code.
import { existsSync } from "node:fs";
import { longestOptionalCallMs } from "../../base/pool-share.ts";
import { performance, sleep } from "../../base/real-time.ts";
import { RUNNING_THREADS, STALLED_THREADS } from "../../base/running-threads.ts";

/** How long the last log lines and the calls in the pool may delay an exit. */
export const EXIT_MAX_MS = 2_000;
const POLL_MS = 5;
/** The names by which Node.js lists the file operations and name lookups in progress. */
const FILE_REQUEST = /^(FSReq|CloseReq|FileHandleCloseReq)/;
const LOOKUP_REQUEST = /^Get(Addr|Name)Info/;
const SHELL = "/bin/sh";

type Execve = (file: string, args: string[], env: NodeJS.ProcessEnv) => never;

/**
 * Waits for the log and the pool, and arranges that the coming exit waits for no call that remains.
 *
 * @param shutdownLeftMs the unused time of the shutdown. A name lookup ends by the resolver's timeout, so it gets that
 * time too if the exit code depends on it.
 */
export async function prepareExit(log: { readonly isBusy: boolean }, shutdownLeftMs: number): Promise<void> {
  // The sessions of a stalled thread's clients may be about to expire.
  const canWait = (): boolean => STALLED_THREADS.size === 0;
  await waitWhile(() => log.isBusy || (canWait() && isPoolBusy()), EXIT_MAX_MS);
  if (canWait() && findExecve() === undefined)
    await waitWhile(() => hasRequest(LOOKUP_REQUEST), shutdownLeftMs);
  if (isPoolBusy()) abandonPoolAtExit();
}

/** The same for an exit that cannot wait for the event loop. Only a call that is known to hang costs the exit code. */
export function prepareImmediateExit(): void {
  if (findExecve() === undefined ? longestOptionalCallMs() > EXIT_MAX_MS : isPoolBusy()) abandonPoolAtExit();
}

/** Takes effect after the other handlers of the exit have run. */
function abandonPoolAtExit(): void {
  process.once("exit", (code) => {
    findExecve()?.(SHELL, [SHELL, "-c", `exit ${code}`], {});
    // Supervisors take SIGTERM for a clean stop, and restart a server after SIGKILL.
    const signal = code === 0 ? "SIGTERM" : "SIGKILL";
    process.removeAllListeners(signal);
    process.kill(process.pid, signal);
  });
}

/** This call aborts the process if the program is missing. */
function findExecve(): Execve | undefined {
  const { execve, platform } = process as { execve?: Execve; platform: string };
  return platform !== "win32" && existsSync(SHELL) ? execve : undefined;
}

async function waitWhile(condition: () => boolean, limitMs: number): Promise<void> {
  const endMs = performance.now() + limitMs;
  while (condition() && performance.now() < endMs) await sleep(POLL_MS);
}

/** An I/O thread that hangs delays the exit like one of the pool, and keeps its clients connected. */
function isPoolBusy(): boolean {
  if (RUNNING_THREADS.size > 0) return true;
  return longestOptionalCallMs() > 0 || hasRequest(FILE_REQUEST) || hasRequest(LOOKUP_REQUEST);
}

function hasRequest(kind: RegExp): boolean {
  return process.getActiveResourcesInfo().some((name) => kind.test(name));
}
