import { availableParallelism } from "node:os";
import { performance as loop } from "node:perf_hooks";
import { readText } from "../../base/memory-limits.ts";
import { clearInterval, performance, setInterval } from "../../base/real-time.ts";
import type { MetricsRegistry } from "../../metrics/metrics-registry.ts";
import { usableProcessors } from "../usable-processors.ts";

const SAMPLE_MS = 5_000;

/** The times for which the threads have been busy and the processors idle, since any fixed moment. */
export interface LoadSample {
  readonly atMs: number;
  readonly mainMs: number;
  readonly threadsMs: readonly number[];
  /** The processor time of this process. */
  readonly processMs: number;
  /** The sum over the machine's processors. */
  readonly idleMs: number;
}

/** Shares of one processor. */
export interface Loads {
  readonly main: number;
  readonly threads: readonly number[];
  readonly idleProcessors: number;
}

/** @param processors how many this process may use, which in a container can be fewer than are idle */
export function loadsBetween(before: LoadSample, after: LoadSample, processors: number): Loads {
  const share = (ms: number, max: number): number =>
    Math.round(100 * Math.max(0, Math.min(max, ms / (after.atMs - before.atMs)))) / 100;
  const unused = processors - share(after.processMs - before.processMs, processors);
  return {
    main: share(after.mainMs - before.mainMs, 1),
    threads: after.threadsMs.map((ms, at) => share(ms - (before.threadsMs[at] ?? 0), 1)),
    idleProcessors: share(after.idleMs - before.idleMs, unused),
  };
}

/** Publishes the load of each thread until the returned function is called. */
export function watchThreadLoads(
  registry: MetricsRegistry,
  threads: () => readonly { readonly busyMs: number }[],
): () => void {
  const sample = (): LoadSample => {
    const { user, system } = process.cpuUsage();
    return {
      atMs: performance.now(),
      mainMs: loop.eventLoopUtilization?.().active ?? 0,
      threadsMs: threads().map(({ busyMs }) => busyMs),
      processMs: (user + system) / 1000,
      idleMs: machineIdleMs() ?? performance.now() * availableParallelism(),
    };
  };
  let loads: Loads = { main: 0, threads: threads().map(() => 0), idleProcessors: 0 };
  const processors = usableProcessors();
  let before = sample();
  const interval = setInterval(() => {
    const after = sample();
    loads = loadsBetween(before, after, processors);
    before = after;
  }, SAMPLE_MS).unref();
  registry.registerGauges({
    io_threads: () => threads().length,
    main_thread_load: () => loads.main,
    idle_processors: () => loads.idleProcessors,
  });
  registry.registerGaugeSets({ io_thread_load: () => loads.threads.map((load, at) => [`${at + 1}`, load]) });
  return () => clearInterval(interval);
}

/** Undefined outside Linux. `os.cpus()` also queries the speed of each processor, which can block for milliseconds. */
function machineIdleMs(): number | undefined {
  return Number(readText("/proc/uptime")?.split(" ")[1]) * 1000 || undefined;
}
