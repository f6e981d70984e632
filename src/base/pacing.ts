import { performance, setImmediate } from "./real-time.ts";

/** Lets the event loop serve the server's clients before long work continues. */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

/** Calls `visit` for each item, and yields to the event loop after every few thousand. */
export async function forEachPaced<T>(items: Iterable<T>, visit: (item: T) => void): Promise<void> {
  let count = 0;
  for (const item of items) {
    visit(item);
    if (++count % 2000 === 0) await nextTurn();
  }
}

/** Shares one run of `load` among all callers until `freshMs` after its end, so that more visitors add no load. */
export function shared<T>(freshMs: number, load: () => Promise<T>): () => Promise<T> {
  let result: Promise<T> | undefined;
  let staleAt = 0;
  return () => {
    if (result === undefined || performance.now() >= staleAt) {
      staleAt = Number.POSITIVE_INFINITY;
      result = load().finally(() => {
        staleAt = performance.now() + freshMs;
      });
    }
    return result;
  };
}
