import type { Check } from "./check.ts";
import { CONNECTION_WAIT_MS } from "./resource-checks.ts";

const SATURATED_LOAD = 0.85;
const IDLE_PROCESSORS_MIN = 0.8;
/** A single thread only moves the work, and four take about as long for a request as the main thread does. */
const THREADS_MIN = 2;
const THREADS_ADDED_MAX = 4;

type Numbers = Readonly<Record<string, number | undefined>>;

/** The value of `ioThreads` that would relieve a server, if one would. Only a server with client TLS has the metrics. */
export function recommendedIoThreads(numbers: Numbers): number | undefined {
  const { io_threads: threads, idle_processors: idle = 0, recent_connection_wait_ms: waitMs = 0 } = numbers;
  if (threads === undefined || idle < IDLE_PROCESSORS_MIN) return undefined;
  const suffix = threads === 0 ? "main_thread_load" : "_io_thread_load";
  const isSaturated = Object.entries(numbers).some(
    ([name, load = 0]) => name.endsWith(suffix) && load >= SATURATED_LOAD,
  );
  if (!isSaturated && waitMs <= CONNECTION_WAIT_MS) return undefined;
  return Math.max(THREADS_MIN, threads + Math.min(THREADS_ADDED_MAX, Math.round(idle)));
}

export const IO_THREADS_CHECK: Check<{ readonly numbers: Numbers }> = {
  id: "io-threads-recommended",
  level: "warning",
  when: "A thread that serves TLS clients is 85 % busy, or connections have waited over 2 s, while a processor is idle.",
  meaning: "Handshakes and encryption limit the server, although its machine could do more.",
  fix: "If most clients use TLS, set ioThreads to a number and restart the server. Threads need a recent Node.js 26.",
  alerts: [
    {
      name: "ThreadSaturated",
      expr: `((main_thread_load >= ${SATURATED_LOAD} and io_threads == 0) or io_thread_load >= ${SATURATED_LOAD}) and on (instance) idle_processors >= ${IDLE_PROCESSORS_MIN}`,
      for: "10m",
    },
  ],
  find({ numbers }) {
    const count = recommendedIoThreads(numbers);
    return count !== undefined && `It should have ioThreads=${count}, and has ${numbers.io_threads}.`;
  },
};
