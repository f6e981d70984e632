import { spawn } from "node:child_process";
import { createServer, type Socket } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { cpuMsOf } from "./cpu-time.ts";
import type { Trial, TrialOutcome, TrialRunner } from "./trial.ts";

const VITEST = ["node_modules/vitest/vitest.mjs", "run", "--config", "reliability/mutation/vitest.config.ts"];

interface Worker {
  readonly pid: number;
  readonly socket: Socket;
  readonly lines: AsyncIterator<string>;
  readonly loadedFiles: Set<string>;
  /** Returns the processor time that it has used. */
  end(): number;
}

async function startWorker(tree: string): Promise<Worker> {
  const path = join(tree, "trials.socket");
  const server = createServer().listen(path);
  const env = { ...process.env, MUTATION_SOCKET: path, TMPDIR: join(tree, "tmp") };
  const vitest = spawn(process.execPath, VITEST, { cwd: tree, env, stdio: ["ignore", "ignore", "inherit"] });
  const socket = await new Promise<Socket>((resolve, reject) => {
    server.once("connection", resolve);
    vitest.once("exit", (code) =>
      reject(new Error(`Vitest ended with code ${code} before the first trial.`)),
    );
  }).finally(() => server.close());
  const lines = createInterface({ input: socket })[Symbol.asyncIterator]();
  const pid = Number((await lines.next()).value);
  const end = (): number => {
    const spentMs = cpuMsOf(pid) + cpuMsOf(vitest.pid!);
    if (!socket.readableEnded && !socket.destroyed) process.kill(pid, "SIGKILL");
    vitest.kill("SIGKILL");
    return spentMs;
  };
  return { pid, socket, lines, loadedFiles: new Set(), end };
}

/** Runs trials in the scratch copy `tree`, and replaces the process when a mutant has crashed it or made it spin. */
export class TestProcess implements TrialRunner {
  readonly #tree: string;
  #worker: Worker | undefined;
  /** The processor time of the test processes that have been stopped. */
  spentMs = 0;

  constructor(tree: string) {
    this.#tree = tree;
  }

  async run(trial: Trial): Promise<TrialOutcome> {
    const worker = (this.#worker ??= await startWorker(this.#tree));
    // Modules are loaded with all mutants off, so that no mutant affects their state or is charged for the load time.
    if (trial.tests !== undefined && !worker.loadedFiles.has(trial.file))
      await this.#sendRequest(worker, { ...trial, tests: [], mutant: undefined, cpuMsMax: 60_000 });
    worker.loadedFiles.add(trial.file);
    return this.#sendRequest(worker, trial);
  }

  async #sendRequest({ pid, socket, lines }: Worker, trial: Trial): Promise<TrialOutcome> {
    const limitMs = cpuMsOf(pid) + trial.cpuMsMax;
    let text = "the test process crashed";
    const watch = setInterval(() => {
      if (cpuMsOf(pid) <= limitMs) return;
      text = "hang: the test spins";
      this.stop();
    }, 200);
    socket.write(`${JSON.stringify(trial)}\n`);
    const line = await lines.next().finally(() => clearInterval(watch));
    if (!line.done) return JSON.parse(line.value);
    this.stop();
    return { passed: [], failure: { text } };
  }

  stop(): void {
    this.spentMs += this.#worker?.end() ?? 0;
    this.#worker = undefined;
  }
}
