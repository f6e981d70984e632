import type { Deadline } from "./deadline.ts";
import { type ErrorOptions, report } from "./report.ts";

/** The calls that wait for a recipe's background work to reach some state, and the error that has ended that work. */
export class Waiters {
  readonly #waiting = new Set<() => void>();
  #failure: { readonly error: unknown } | undefined;

  get isAwaited(): boolean {
    return this.#waiting.size > 0;
  }

  get hasFailed(): boolean {
    return this.#failure !== undefined;
  }

  /** Resolves at the next {@link notify}. Rejects at once if the work has failed. */
  async wait(deadline: Deadline): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure.error;
    let wake = (): void => {};
    try {
      await deadline.until(new Promise<void>((resolve) => this.#waiting.add((wake = resolve))));
    } finally {
      // A call that has given up must not count as the recipient of an error.
      this.#waiting.delete(wake);
    }
  }

  notify(): void {
    for (const wake of this.#waiting) wake();
    this.#waiting.clear();
  }

  /** Records a fatal error for the waiting calls and all later ones. If none is waiting, it goes to `onError`. */
  fail(what: string, error: unknown, options: ErrorOptions): void {
    this.#failure = { error };
    if (this.#waiting.size === 0) report(what, error, options);
  }
}
