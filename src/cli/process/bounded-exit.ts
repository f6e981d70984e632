// Node's exit waits for every thread of its pool, so a call that hangs would keep the process alive. A signal does not.
import { longestOptionalCallMs } from "../../base/pool-share.ts";
import { sleep } from "../../base/real-time.ts";

/** How long the last log lines and the calls in the pool may delay an exit. */
export const EXIT_MAX_MS = 2_000;
const POLL_MS = 5;
/** The names by which Node.js lists the file operations and name lookups in progress. */
const POOL_REQUEST = /^(FSReq|CloseReq|FileHandleCloseReq|Get(Addr|Name)Info)/;

/** Waits for the log and the pool, and arranges for `signal` to end the process if a call remains. */
export async function prepareExit(
  log: { readonly isBusy: boolean },
  signal: "SIGTERM" | "SIGKILL",
): Promise<void> {
  for (let leftMs = EXIT_MAX_MS; leftMs > 0; leftMs -= POLL_MS) {
    if (!log.isBusy && !isPoolBusy()) return;
    await sleep(POLL_MS);
  }
  if (isPoolBusy()) exitBySignal(signal);
}

/** Makes the coming exit end by `signal`, after the other handlers of the exit have run. */
export function exitBySignal(signal: "SIGTERM" | "SIGKILL"): void {
  process.once("exit", () => {
    process.removeAllListeners(signal);
    process.kill(process.pid, signal);
  });
}

function isPoolBusy(): boolean {
  return (
    longestOptionalCallMs() > 0 || process.getActiveResourcesInfo().some((name) => POOL_REQUEST.test(name))
  );
}
