// Runs one target in a thread, and notices what the thread cannot report: a hang, a full heap, an uncaught error.
import { basename, join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { Worker } from "node:worker_threads";
import { bundleTool } from "../../scripts/build/compile.mjs";
import type { Problem } from "./check.ts";
import { INPUT_BYTES_MAX } from "./mutate.ts";

/** What to fuzz: the export `name` of the module `file`. */
export interface Job {
  readonly file: string;
  readonly name: string;
  readonly seed: number;
  readonly inputs: number;
  readonly corpus: readonly Uint8Array[];
  /** Disables coverage, which takes most of the time of a short run. */
  readonly skipsCoverage?: boolean | undefined;
  /** How long one input may compute or wait. The time in which the thread waits for a core does not count. */
  readonly hangMs: number;
  /** Where the bundles go. It must be inside the checkout, so that they find its packages. */
  readonly directory: string;
}

/** A job with its bundle, and the memory that the thread shares with its supervisor. */
export interface WorkerJob extends Job {
  readonly url: string;
  readonly steps: Int32Array;
  readonly current: Uint8Array;
  readonly currentLength: Int32Array;
}

/** A problem with the input that caused it. */
export type FuzzFinding = Problem & { readonly input: Uint8Array };

/** What the thread reports. */
export type Message = { finding: FuzzFinding } | { kept: Uint8Array } | { inputs: number };

/** `inputs` counts the distinct inputs that were generated and parsed. `kept` has those that reached new code. */
export interface Result {
  inputs: number;
  readonly kept: Uint8Array[];
  readonly findings: FuzzFinding[];
}

const HEAP_MIB_MAX = 512;

async function bundle(file: string, directory: string): Promise<URL> {
  const outfile = join(directory, `${basename(file, ".ts")}.mjs`);
  // The helpers of the tests find the recorded files relative to their own directory.
  const define = { "import.meta.dirname": JSON.stringify(resolve("test/support/data")) };
  await bundleTool({
    entryPoints: [file],
    outfile,
    define,
  });
  return pathToFileURL(outfile);
}

function watchForHang(worker: Worker, { steps, hangMs }: WorkerJob, hung: () => void): void {
  let last = { step: 0, spentMs: 0 };
  const watch = setInterval(() => {
    const step = Atomics.load(steps, 0);
    const spentMs = process.cpuUsage().user / 1000 + worker.performance.eventLoopUtilization().idle;
    if (step === 0 || step !== last.step) last = { step, spentMs };
    else if (spentMs - last.spentMs > hangMs) {
      clearInterval(watch);
      hung();
    }
  }, hangMs / 10);
  worker.once("exit", () => clearInterval(watch));
}

/** Fuzzes one target. A hang, a full heap and an uncaught error end the run. Other findings do not. */
export async function fuzz(job: Job): Promise<Result> {
  const workerData: WorkerJob = {
    ...job,
    url: (await bundle(job.file, job.directory)).href,
    steps: new Int32Array(new SharedArrayBuffer(4)),
    current: new Uint8Array(new SharedArrayBuffer(INPUT_BYTES_MAX)),
    currentLength: new Int32Array(new SharedArrayBuffer(4)),
  };
  const program = await bundle("reliability/fuzz/worker.ts", job.directory);
  const resourceLimits = { maxOldGenerationSizeMb: HEAP_MIB_MAX, stackSizeMb: 1 };
  const worker = new Worker(program, { workerData, resourceLimits, execArgv: [] });
  const result: Result = { inputs: 0, kept: [], findings: [] };
  const found = (kind: Problem["kind"], text: string): void => {
    result.findings.push({ kind, text, input: workerData.current.slice(0, workerData.currentLength[0]) });
  };
  worker.on("message", (message: Message) => {
    if ("finding" in message) result.findings.push(message.finding);
    else if ("kept" in message) result.kept.push(message.kept);
    else result.inputs = message.inputs;
  });
  worker.on("error", ({ code, stack }: NodeJS.ErrnoException) =>
    found(code === "ERR_WORKER_OUT_OF_MEMORY" ? "allocation" : "crash", String(stack)),
  );
  watchForHang(worker, workerData, () => {
    found("hang", `One input has taken more than ${job.hangMs} ms.`);
    void worker.terminate();
  });
  const code = await new Promise((exited) => worker.once("exit", exited));
  // Node.js uses this code when nothing is left that could settle an awaited promise.
  if (code === 13) found("hang", "The reader waits for something that cannot happen.");
  else if ((code !== 0 || result.inputs < job.inputs) && result.findings.length === 0)
    found("crash", `Exit code ${code}.`);
  return result;
}
