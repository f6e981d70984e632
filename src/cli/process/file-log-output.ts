import { write, writeSync } from "node:fs";
import { promisify } from "node:util";
import { longestOptionalCallMs, PoolShare } from "../../base/pool-share.ts";
import { EXIT_MAX_MS } from "./bounded-exit.ts";
import type { OutFileRotation } from "./out-file.ts";

/** More than a pipe's buffer, because a healthy file takes a burst of audit lines only after their turn. */
export const FILE_BUFFER_BYTES_MAX: number = 32 * 1024 * 1024;
/** Longer text moves into a chunk, so that a backlog does not fill the heap. */
const TEXT_LENGTH_MAX = 1024 * 1024;

/** A server's log in a regular file. Files have no non-blocking mode, so one thread of the pool writes the lines. */
export class FileLogOutput {
  readonly #descriptor: number;
  readonly #rotation: OutFileRotation | undefined;
  readonly #share = new PoolShare(1);
  readonly #chunks: Buffer[] = [];
  /** The lines that follow the chunks. */
  #text = "";
  #bufferedBytes = 0;
  #isWriting = false;

  constructor(descriptor: number, rotation?: OutFileRotation) {
    this.#descriptor = descriptor;
    this.#rotation = rotation;
  }

  get isBusy(): boolean {
    return this.#isWriting;
  }

  /** @throws Error if the line is lost, because the disk has been hung or full for too long */
  write(line: string): void {
    const isFull = this.#bufferedBytes >= FILE_BUFFER_BYTES_MAX;
    if (!isFull) {
      this.#text += line;
      if (this.#text.length >= TEXT_LENGTH_MAX) this.#chunks.push(this.#takeText());
      this.#bufferedBytes += Buffer.byteLength(line);
    }
    if (!this.#isWriting) void this.#drain();
    if (isFull) throw new Error("the buffer of the log is full");
  }

  /** Writes the buffered lines on this thread, for an exit that cannot wait for the event loop. */
  flush(): void {
    if (longestOptionalCallMs(this.#share) > EXIT_MAX_MS) return;
    try {
      for (const bytes of [...this.#chunks.splice(0), this.#takeText()]) writeSync(this.#descriptor, bytes);
    } catch {
      // The disk is full, and there will be no later chance.
    }
  }

  async #drain(): Promise<void> {
    this.#isWriting = true;
    // The lines of one callback share a write, and a crash in that callback leaves them all to `flush`.
    await undefined;
    try {
      while (this.#chunks.length > 0 || this.#text !== "") await this.#share.run(() => this.#writeBatch());
    } catch {
      // The bytes stay buffered, and the next line tries again.
    }
    this.#isWriting = false;
  }

  async #writeBatch(): Promise<void> {
    const bytes = this.#chunks.shift() ?? this.#takeText();
    let count = 0;
    try {
      count = (await promisify(write)(this.#descriptor, bytes)).bytesWritten;
    } finally {
      if (count < bytes.length) this.#chunks.unshift(bytes.subarray(count));
    }
    this.#bufferedBytes -= count;
    await this.#rotation?.written(count);
  }

  #takeText(): Buffer {
    const bytes = Buffer.from(this.#text);
    this.#text = "";
    return bytes;
  }
}
