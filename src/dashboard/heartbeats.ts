import { clearTimeout, setTimeout } from "../base/real-time.ts";

/** Resolves with whether a promise is fulfilled or rejected within this time. */
export function settlesWithin(promise: Promise<unknown>, timeoutMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, timeoutMs, false);
    const settled = (): void => {
      clearTimeout(timer);
      resolve(true);
    };
    promise.then(settled, settled);
  });
}

/**
 * Passes on the lines of a response, and inserts a heartbeat whenever the next one takes `intervalMs`. The server and
 * proxies close a silent connection. A caller who has stopped reading gets no heartbeat, and so is still disconnected.
 */
export async function* withHeartbeats(
  lines: AsyncIterable<string>,
  intervalMs: number,
  heartbeat: () => string,
): AsyncIterable<string> {
  const iterator = lines[Symbol.asyncIterator]();
  try {
    for (;;) {
      const next = iterator.next();
      while (!(await settlesWithin(next, intervalMs))) yield heartbeat();
      const { done, value } = await next;
      if (done) return;
      yield value;
    }
  } finally {
    await iterator.return?.();
  }
}
