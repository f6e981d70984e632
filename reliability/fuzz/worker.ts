// The thread that fuzzes one target. It keeps its current input in shared memory, in case that input makes it hang.
import { parentPort, workerData } from "node:worker_threads";
import { crc32 } from "node:zlib";
import { createPrng } from "../../src/base/prng.ts";
import { check } from "./check.ts";
import { Coverage } from "./coverage.ts";
import { mutate } from "./mutate.ts";
import type { Message, WorkerJob } from "./supervise.ts";
import type { Target } from "./target.ts";

const BATCH_MIN = 32;
const BATCH_MAX = 4096;

const job: WorkerJob = workerData;
const report = (message: Message): void => parentPort!.postMessage(message);
const coverage = job.skipsCoverage ? undefined : new Coverage(job.url);
const target: Target = await (await import(job.url))[job.name]();
const corpus: Buffer[] = [...target.seeds, ...job.corpus].map((input) => Buffer.from(input));
const rng = createPrng(job.seed);
const reported = new Set<string>();
const made = new Set<number>();

async function run(inputs: readonly Buffer[]): Promise<number[]> {
  for (const input of inputs) {
    job.current.set(input);
    job.currentLength[0] = input.length;
    Atomics.add(job.steps, 0, 1);
    // Most inputs are rejected with an error, whose stack trace would cost more than the parsing.
    Error.stackTraceLimit = 0;
    const untraced = await check(target, input);
    Error.stackTraceLimit = 6;
    if (untraced === undefined) continue;
    const problem = (await check(target, input)) ?? untraced;
    const place =
      problem.text
        .match(/^ +at .*/gm)
        ?.slice(0, 2)
        .join() ?? problem.kind;
    if (!reported.has(place)) report({ finding: { ...problem, input } });
    reported.add(place);
  }
  return coverage?.takeNew() ?? [];
}

/**
 * Reading the coverage costs far more than running an input. So it is read per batch, and a batch with new coverage is
 * bisected.
 */
async function keepNewCoverage(inputs: readonly Buffer[]): Promise<boolean> {
  const places = await run(inputs);
  if (places.length === 0) return false;
  if (inputs.length === 1) {
    corpus.push(inputs[0]!);
    report({ kept: inputs[0]! });
  } else {
    await keepNewCoverage(inputs.slice(0, inputs.length >> 1));
    await keepNewCoverage(inputs.slice(inputs.length >> 1));
  }
  coverage?.learn(places);
  return true;
}

/** An input that this run has not generated before, so that only distinct inputs are counted. */
function newInput(): Buffer {
  for (;;) {
    const input = mutate(corpus, rng);
    const key = crc32(input) | 0;
    if (made.size < made.add(key).size) return input;
  }
}

const reachedByCorpus = await run(corpus);
coverage?.learn(reachedByCorpus);
for (let size = BATCH_MIN; made.size < job.inputs;) {
  const hasNewRequest = await keepNewCoverage(
    Array.from({ length: Math.min(size, job.inputs - made.size) }, newInput),
  );
  size = hasNewRequest ? Math.max(BATCH_MIN, size / 2) : Math.min(BATCH_MAX, size * 2);
  report({ inputs: made.size });
}
await target.close?.();
process.exit(0);
