import { JuteWriter } from "../../src/protocol/jute-writer.ts";
import { afterAccepts } from "./after-accepts.ts";

/** Makes writes durable: on one disk, or on the disks of a quorum. */
export interface BareLog {
  append(bytes: Buffer): void;
  /** Calls `then` once everything appended so far is durable. Callbacks run in order. */
  whenDurable(then: () => void): void;
}

/** Writes to the disk, and calls `done` when the bytes are durable. */
export type DurableWrite = (bytes: Buffer, done: () => void) => void;

/** Collects what arrives during one turn of the event loop, or during the previous write, into one durable write. */
export class GroupCommit implements BareLog {
  readonly #write: DurableWrite;
  readonly #soon = afterAccepts();
  #filling = new JuteWriter();
  #writing = new JuteWriter();
  #waiting: (() => void)[] = [];
  #isBusy = false;

  constructor(write: DurableWrite) {
    this.#write = write;
  }

  append(bytes: Buffer): void {
    this.#filling.writeRaw(bytes);
  }

  whenDurable(then: () => void): void {
    this.#waiting.push(then);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isBusy || this.#waiting.length === 0) return;
    this.#isBusy = true;
    this.#soon(() => this.#flush());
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
