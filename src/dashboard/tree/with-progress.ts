/** Runs a task and yields the latest value that it has reported. The task is aborted when the consumer goes away. */
export async function* withProgress<T>(
  initial: T,
  task: (report: (value: T) => void, signal: AbortSignal) => Promise<unknown>,
): AsyncIterable<T> {
  const consumer = new AbortController();
  let latest = initial;
  let wake = (): void => {};
  const report = (value: T): void => {
    latest = value;
    wake();
  };
  const finished = task(report, consumer.signal).then(() => true);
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
