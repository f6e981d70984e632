import { inheritingHangup } from "../../tools/hangup.ts";
import { runCommand } from "../../tools/rollout/run-command.ts";
import type { Invocation } from "../frame/definition.ts";
import { endBySignal, stopSignals } from "./end-on-signal.ts";

type Caller = Pick<Invocation<{ readonly json?: boolean }>, "flags" | "variables" | "output">;

/**
 * Runs the operator's commands for `rollout` and `migrate`. A stop signal ends this process only after the running
 * command. Otherwise the ensemble's lock would expire during a restart, and another run could stop a second server.
 */
export class OperatorCommands {
  readonly #invocation: Caller;
  readonly #timeoutMs: number;
  readonly #report: () => void;
  readonly #signals: readonly NodeJS.Signals[];
  #isRunning = false;
  #pendingSignal: NodeJS.Signals | undefined;

  /** @param report is called before a signal ends the process */
  constructor(invocation: Caller, timeoutMs: number, report = (): void => {}) {
    this.#invocation = invocation;
    this.#timeoutMs = timeoutMs;
    this.#report = report;
    this.#signals = stopSignals(invocation.variables);
    for (const signal of this.#signals) process.on(signal, this.#onSignal);
  }

  /** Resolves with the reason if the command fails or takes too long. */
  async run(command: string | readonly string[]): Promise<string | undefined> {
    this.#isRunning = true;
    // The command's output is not JSON.
    const failure = await runCommand(
      inheritingHangup(command),
      this.#timeoutMs,
      this.#invocation.flags.json ? 2 : 1,
    );
    this.#isRunning = false;
    if (this.#pendingSignal !== undefined) this.#end(this.#pendingSignal);
    return failure;
  }

  close(): void {
    for (const signal of this.#signals) process.off(signal, this.#onSignal);
  }

  readonly #onSignal = (signal: NodeJS.Signals): void => {
    if (this.#isRunning && this.#pendingSignal === undefined) {
      this.#pendingSignal = signal;
      this.#invocation.output.err(
        "Waiting for the running command. Interrupt again to leave it running and exit.\n",
      );
    } else this.#end(signal);
  };

  #end(signal: NodeJS.Signals): void {
    this.#report();
    this.close();
    endBySignal(signal);
  }
}
