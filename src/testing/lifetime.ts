import { MisuseError } from "../base/misuse-error.ts";

/** Tracks whether a test server, ensemble or proxy has been closed, so that calls that need it running fail clearly. */
export class Lifetime {
  readonly #what: string;
  readonly #starter: string;
  #ended = new AbortController();
  #end: Promise<void> = Promise.resolve();

  /**
   * @param what the object's name in error messages, such as `test server`
   * @param starter the function that creates a new one
   */
  constructor(what: string, starter: string) {
    this.#what = what;
    this.#starter = starter;
  }

  /** Aborted as soon as {@link end} is called. */
  get signal(): AbortSignal {
    return this.#ended.signal;
  }

  /** @throws MisuseError if {@link end} has been called */
  check(call: string): void {
    if (this.signal.aborted)
      throw new MisuseError(`${call}: this ${this.#what} is closed; ${this.#starter} starts another one`);
  }

  /** Whether {@link end} has been called. */
  get hasEnded(): boolean {
    return this.signal.aborted;
  }

  /** Runs `start`. After {@link end} it first waits for the cleanup, and then `end` has to be called again. */
  async begin(start: () => Promise<void>): Promise<void> {
    if (this.hasEnded) {
      await this.#end;
      if (this.hasEnded) this.#ended = new AbortController();
    }
    await start();
  }

  /** Runs the cleanup `work` on the first call. Later calls return the same promise. */
  end(work: () => Promise<void>): Promise<void> {
    if (!this.signal.aborted) {
      this.#ended.abort();
      this.#end = work();
    }
    return this.#end;
  }
}
