import type { Timer } from "../base/ports.ts";
import type { AssembledServer } from "./assembled-server.ts";

type ShutdownContext = Pick<AssembledServer, "gateway" | "worker">;

/** How long a shutdown waits for clients that do not read their responses, in ms. */
const CLOSE_MAX_MS = 2_000;

/** Answers the accepted requests for up to `limitMs`, and then closes all connections. Reading must be paused. */
export async function finishClients(context: ShutdownContext, timer: Timer, limitMs: number): Promise<void> {
  await within(timer, limitMs, finishAccepted(context, timer));
  const areClosed = await within(timer, CLOSE_MAX_MS, context.gateway.closeAll());
  if (!areClosed) context.gateway.destroyAll();
}

/** Waits until the log is drained. This loops, because an answer can release the next write of its session. */
async function finishAccepted({ worker }: ShutdownContext, timer: Timer): Promise<void> {
  const turnEnded = (): Promise<void> => new Promise((resolve) => timer.soon(resolve));
  do {
    await turnEnded();
    await worker.drained();
    await turnEnded();
  } while (worker.waiting > 0);
}

/** Waits up to `limitMs` for `work`, and returns whether it was done in time. */
export function within(timer: Timer, limitMs: number, work: Promise<void>): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const cancel = timer.after(limitMs, () => resolve(false));
    work.then(() => {
      cancel();
      resolve(true);
    }, reject);
  });
}
