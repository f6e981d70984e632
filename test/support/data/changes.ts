/** Lets a test wait for a condition, which is rechecked only when its subject changes. */
export class ChangeNotifier {
  readonly #waiting = new Set<() => void>();

  /** Signals a change. */
  readonly note = (): void => {
    for (const wake of this.#waiting) wake();
  };

  /**
   * Resolves when `condition` holds.
   *
   * @param deadlineMs without it, the test's own timeout applies
   * @throws Error with the text from `describe` after `deadlineMs`
   */
  async until(condition: () => boolean, deadlineMs?: number, describe = () => "not in time"): Promise<void> {
    const deadline = performance.now() + (deadlineMs ?? Number.POSITIVE_INFINITY);
    while (!condition()) {
      const leftMs = deadline - performance.now();
      if (leftMs <= 0) throw new Error(describe());
      await this.#next(leftMs);
    }
  }

  #next(leftMs: number): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        clearTimeout(timer);
        this.#waiting.delete(wake);
        resolve();
      };
      const timer = Number.isFinite(leftMs) ? setTimeout(wake, leftMs) : undefined;
      this.#waiting.add(wake);
    });
  }
}
