import {
  type ChildProcessWithoutNullStreams,
  type SpawnOptionsWithoutStdio,
  spawn,
} from "node:child_process";
import { once } from "node:events";
import { onTestFinished } from "vitest";
import { until } from "../until.ts";

const DEADLINE_MS = 60_000;

/** A command line that a test runs, with its output. It is killed when the test ends. */
export class RunningProgram {
  readonly child: ChildProcessWithoutNullStreams;
  /** Resolves with the exit code or the signal, after all output has been read. */
  readonly exited: Promise<number | string>;
  stdout = "";
  stderr = "";
  /** Both streams, in the order of arrival. */
  output = "";
  readonly #isGroup: boolean;
  #isClosed = false;

  /** With `detached`, signals go to the whole process group. */
  constructor([program, ...args]: readonly string[], options: SpawnOptionsWithoutStdio = {}) {
    this.child = spawn(program!, args, options);
    this.#isGroup = options.detached === true;
    this.child.once("close", () => (this.#isClosed = true));
    this.exited = once(this.child, "close").then(([code, signal]) => code ?? signal);
    for (const stream of ["stdout", "stderr"] as const)
      this.child[stream].setEncoding("utf8").on("data", (text) => {
        this[stream] += text;
        this.output += text;
      });
    onTestFinished(async () => void (await this.end("SIGKILL")));
  }

  /** Waits until the output matches. Fails with the output if the program exits first. */
  async prints(pattern: RegExp, stream: "stdout" | "output" = "output"): Promise<RegExpExecArray> {
    await until("a match", () => this.#isClosed || pattern.test(this[stream]), DEADLINE_MS).catch(() => {});
    const match = pattern.exec(this[stream]);
    if (match === null) throw new Error(`the program has not printed ${pattern}:\n${this.output}`);
    return match;
  }

  /** Sends a signal, and resolves like {@link exited}. */
  end(signal: NodeJS.Signals): Promise<number | string> {
    const { pid, exitCode, signalCode } = this.child;
    if (pid && exitCode === null && signalCode === null) process.kill(this.#isGroup ? -pid : pid, signal);
    return this.exited;
  }
}
