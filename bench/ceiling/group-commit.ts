import { JuteWriter } from "../../src/protocol/jute-writer.ts";

/** Collects what arrives during one turn of the event loop, or during the previous write, into one durable write. */
export class GroupCommit {
  readonly #write: (bytes: Buffer, done: () => void) => void;
  #filling = new JuteWriter();
  #writing = new JuteWriter();
  #waiting: (() => void)[] = [];
  #isBusy = false;

  constructor(write: (bytes: Buffer, done: () => void) => void) {
    this.#write = write;
  }

  append(bytes: Buffer): void {
    this.#filling.writeRaw(bytes);
  }

  /** Calls `then` when everything that was appended so far is durable. Calls keep their order. */
  whenDurable(then: () => void): void {
    this.#waiting.push(then);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isBusy || this.#waiting.length === 0) return;
    this.#isBusy = true;
    setImmediate(() => this.#flush());
  }

  #flush(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    [this.#writing, this.#filling] = [this.#filling, this.#writing];
    this.#filling.reset();
    this.#write(this.#writing.bytes(), () => {
      this.#isBusy = false;
      for (const then of waiting) then();
      this.#schedule();
    });
  }
}
