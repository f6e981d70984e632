/** Runs a task and yields the counts that it reports. The task is aborted when the consumer goes away. */
export async function* withProgress(
  task: (onProgress: (count: number) => void, signal: AbortSignal) => Promise<void>,
): AsyncIterable<number> {
  const consumer = new AbortController();
  let latest = 0;
  let wake = (): void => {};
  const onProgress = (count: number): void => {
    latest = count;
    wake();
  };
  const finished = task(onProgress, consumer.signal).then(() => true);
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
