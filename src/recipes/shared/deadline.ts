import { abortSignal, isNumber, type OptionsOf, options, typed } from "../../base/arguments/index.ts";
import { onAbort } from "../../base/on-abort.ts";
import { TIMEOUT_MS_MAX } from "../../base/real-time.ts";
import { AbortedError, type CallOptions, type Client, DeadlineError } from "../../client/index.ts";

/** Callers often pass the time they have left, so zero and negative values are allowed and time out immediately. */
const timeLeft = typed<number>("a number of ms (Infinity for no end)", isNumber);

export const WAIT = options({
  /** Aborts the wait. The call rejects with {@link AbortedError} and undoes what it has started. */
  signal: abortSignal,
  /**
   * The time limit in milliseconds. When it passes, the call rejects with {@link DeadlineError} and undoes what it has
   * started. Default: no limit.
   */
  deadlineMs: timeLeft.defaultText("no limit"),
});
/** Options that limit how long a recipe's method may wait. */
export interface WaitOptions extends OptionsOf<typeof WAIT> {}

/** Validates the options of the public method `call`, and starts their deadline. */
export function startDeadline(what: string, options: WaitOptions, call: string): Deadline {
  return new Deadline(what, WAIT.validate(options, call));
}

/** Applies one deadline and one AbortSignal to all the client calls and waits that make up a recipe operation. */
export class Deadline {
  /** Names the operation in messages. */
  readonly what: string;
  /** Whether the operation has got as far as waiting for another client. */
  hasWaited = false;
  readonly #signal: AbortSignal | undefined;
  readonly #untilMs: number;

  /** @param what names the operation in the error message "… was given up" */
  constructor(what: string, options: WaitOptions = {}) {
    this.what = what;
    this.#signal = options.signal;
    this.#untilMs = performance.now() + (options.deadlineMs ?? Number.POSITIVE_INFINITY);
  }

  /**
   * The options for the next client call: the signal and the remaining time.
   * @throws DeadlineError if the deadline has passed, or AbortedError if the signal was aborted
   */
  get options(): CallOptions {
    return { signal: this.#signal, deadlineMs: this.check() };
  }

  /** Whether the operation has a time limit or a signal. */
  get isLimited(): boolean {
    return this.#signal !== undefined || this.#untilMs !== Number.POSITIVE_INFINITY;
  }

  get #leftMs(): number {
    return this.#untilMs - performance.now();
  }

  /** Returns the remaining milliseconds. Throws if the deadline has passed or the signal was aborted. */
  check(): number {
    if (this.#signal?.aborted === true) throw this.#aborted();
    const leftMs = this.#leftMs;
    if (leftMs <= 0) throw this.#late();
    return leftMs;
  }

  /** Waits for `promise`, but rejects if the deadline passes or the signal is aborted first. */
  async until<T>(promise: Promise<T>): Promise<T> {
    // Both cases take equally many microtasks, so that a call without a limit does not overtake an earlier one.
    if (!this.isLimited) return await Promise.race([promise]);
    // If the check throws, nothing else handles a later rejection.
    promise.catch(() => {});
    this.check();
    let timer: ReturnType<typeof setTimeout> | undefined;
    let stopListening: (() => void) | undefined;
    const provided = new Promise<never>((_, reject) => {
      stopListening = this.#signal && onAbort(this.#signal, () => reject(this.#aborted()));
      const leftMs = this.#leftMs;
      if (leftMs < TIMEOUT_MS_MAX) timer = setTimeout(() => reject(this.#late()), leftMs);
    });
    try {
      return await Promise.race([promise, provided]);
    } finally {
      clearTimeout(timer);
      stopListening?.();
    }
  }

  /** Sleeps for `ms` milliseconds, subject to the deadline and the signal. */
  async pause(ms: number): Promise<void> {
    let timer: ReturnType<typeof setTimeout> | undefined;
    try {
      await this.until(
        new Promise<void>((resolve) => {
          timer = setTimeout(resolve, Math.min(ms, TIMEOUT_MS_MAX));
        }),
      );
    } finally {
      clearTimeout(timer);
    }
  }

  #aborted(): AbortedError {
    return new AbortedError(`${this.what} was given up: aborted`, "not-applied", this.#signal?.reason);
  }

  #late(): DeadlineError {
    return new DeadlineError(`${this.what} was given up: the deadline has passed`, "not-applied");
  }
}

/** Adds the cause to the error of a recipe's own deadline, if the client waits because a server lacks its data. */
export function withRollback<E>(client: Client, error: E): E | DeadlineError {
  const { rollback } = client;
  if (rollback === undefined || !(error instanceof DeadlineError) || error.cause !== undefined) return error;
  return new DeadlineError(`${error.message}, and ${rollback.message}`, error.outcome, rollback);
}
