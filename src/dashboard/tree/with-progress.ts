import type { Work } from "../work.ts";

/**
 * Runs a task and yields the latest value that it has reported. The task is aborted when the consumer stops reading, or
 * as soon as the visitor has gone.
 */
export async function* withProgress<T>(
  initial: T,
  task: (report: (value: T) => void, signal: AbortSignal) => Promise<unknown>,
  { signal }: Work = {},
): AsyncIterable<T> {
  const consumer = new AbortController();
  let latest = initial;
  let wake = (): void => {};
  const report = (value: T): void => {
    latest = value;
    wake();
  };
  const finished = task(report, AbortSignal.any([consumer.signal, ...(signal ? [signal] : [])])).then(
    () => true,
  );
  try {
    for (let isFinished = false; !isFinished; yield latest)
      isFinished = await Promise.race([
        finished,
        new Promise<false>((resolve) => (wake = () => resolve(false))),
      ]);
  } finally {
    consumer.abort();
  }
}
