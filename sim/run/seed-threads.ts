import { fileURLToPath } from "node:url";
import { parentPort, Worker } from "node:worker_threads";
import type { EnsembleRun } from "./ensemble-run.ts";
import { run } from "./run-options.ts";
import type { SeedRange } from "./seed-range.ts";

/**
 * Runs the seeds on `jobs` worker threads. Calls `take` with each result in order of completion. If a seed crashes its
 * thread, `crashed` is called and a new thread continues.
 */
export async function runInThreads(
  seeds: SeedRange,
  jobs: number,
  take: (done: EnsembleRun) => void,
  crashed: (seed: number, error: unknown) => void,
): Promise<void> {
  const start = (): Worker => new Worker(fileURLToPath(import.meta.url), { argv: process.argv.slice(2) });
  const serve = async (): Promise<void> => {
    let worker = start();
    for (let seed = seeds.begin(); seed !== undefined; seed = seeds.begin()) {
      try {
        take(await answerTo(worker, seed));
      } catch (error) {
        crashed(seed, error);
        await worker.terminate();
        worker = start();
      }
      seeds.finished(seed);
    }
    await worker.terminate();
  };
  await Promise.all(Array.from({ length: jobs }, serve));
}

function answerTo(worker: Worker, seed: number): Promise<EnsembleRun> {
  return new Promise((resolve, reject) => {
    worker.removeAllListeners();
    worker.once("message", resolve);
    worker.once("error", reject);
    worker.once("exit", (code) => reject(new Error(`the thread of seed ${seed} ended with ${code}`)));
    worker.postMessage(seed);
  });
}

/** The entry point of a worker thread, which runs the seeds that it receives. */
export function serveSeeds(): void {
  const parent = parentPort!;
  // Faults cause many errors whose stack traces are never read. Replay a single seed to get them.
  Error.stackTraceLimit = 0;
  parent.on("message", (seed: number) => {
    void run(seed, false).then((done) => parent.postMessage(done));
  });
}
