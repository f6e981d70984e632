/** Resolves once all promise callbacks that need no I/O or timer have run. */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

/** Whether `work` settles without any further event. It also marks a rejection as handled. */
export function hasSettled(work: Promise<unknown>): Promise<boolean> {
  return Promise.race([Promise.allSettled([work]).then(() => true), nextTurn().then(() => false)]);
}

/** Calls that stay pending until the test ends them, in any order. They are numbered from 0. */
export class HeldCalls {
  readonly #calls: { resolve(): void; reject(error: unknown): void }[] = [];

  /** How many have begun. */
  get count(): number {
    return this.#calls.length;
  }

  readonly call = (): Promise<void> =>
    new Promise((resolve, reject) => this.#calls.push({ resolve, reject }));

  resolve(index: number): Promise<void> {
    this.#calls[index]!.resolve();
    return nextTurn();
  }

  reject(index: number, error: unknown): Promise<void> {
    this.#calls[index]!.reject(error);
    return nextTurn();
  }
}
