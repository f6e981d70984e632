import type { PeerDialOptions, Timer } from "../../base/ports.ts";

/** The head start of the name's own addresses, and the interval at which the fallback is tried again. */
export const FALLBACK_DELAY_MS = 250;

/** Opens a connection to a name or an address. Returns a function that cancels the attempt, unless it has ended. */
export type Connect<T> = (
  host: string,
  connected: (socket: T) => void,
  failed: (reason: string, isRefused?: boolean) => void,
) => () => void;

/**
 * Dials a name, and beside it the fallback address, and keeps the first connection. The fallback may be wrong, so it
 * never ends the attempt on the name, and delays the report of that attempt's failure only briefly.
 */
export function dialWithFallback<T>(
  { to, fallbackAddress }: PeerDialOptions,
  { connect, timer }: { readonly connect: Connect<T>; readonly timer: Pick<Timer, "after"> },
  connected: (socket: T, isFallback: boolean) => void,
  failed: (reason: string) => void,
): () => void {
  let failure: string | undefined;
  let cancelFallback: (() => void) | undefined;
  let cancelTimer = timer.after(FALLBACK_DELAY_MS, tryFallback);
  const cancelName = connect(
    to.host,
    (socket) => succeed(socket, false),
    (reason, isRefused) => {
      failure = reason;
      // A refusal shows that the name's machine runs. The fallback may be another of its addresses, with another server.
      if (!isRefused) tryFallback();
      if (isRefused || cancelFallback === undefined) failIfNameHas();
    },
  );

  function tryFallback(): void {
    cancelTimer();
    cancelTimer = timer.after(FALLBACK_DELAY_MS, failure === undefined ? tryFallback : failIfNameHas);
    const address = fallbackAddress?.();
    if (address === undefined) return;
    cancelFallback ??= connect(
      address,
      (socket) => succeed(socket, true),
      () => {
        cancelFallback = undefined;
        failIfNameHas();
      },
    );
  }

  function succeed(socket: T, isFallback: boolean): void {
    cancel();
    connected(socket, isFallback);
  }

  function failIfNameHas(): void {
    if (failure === undefined) return;
    cancel();
    failed(failure);
  }

  function cancel(): void {
    cancelTimer();
    cancelName();
    cancelFallback?.();
  }

  return cancel;
}
