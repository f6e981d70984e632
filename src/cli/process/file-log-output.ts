import { write, writeSync } from "node:fs";
import { promisify } from "node:util";
import { longestOptionalCallMs, PoolShare } from "../../base/pool-share.ts";
import { EXIT_MAX_MS } from "./bounded-exit.ts";
import type { OutFileRotation } from "./out-file.ts";

/** More than a pipe's buffer, because a healthy file takes a burst of audit lines only after their turn. */
export const FILE_BUFFER_BYTES_MAX: number = 32 * 1024 * 1024;

/** A server's log in a regular file. Files have no non-blocking mode, so one thread of the pool writes the lines. */
export class FileLogOutput {
  readonly #descriptor: number;
  readonly #rotation: OutFileRotation | undefined;
  readonly #share = new PoolShare(1);
  #lines: string[] = [];
  /** What a short or failed write has left. It precedes the lines. */
  #rest: Buffer | undefined;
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
      this.#lines.push(line);
      this.#bufferedBytes += Buffer.byteLength(line);
    }
    if (!this.#isWriting) void this.#drain();
    if (isFull) throw new Error("the buffer of the log is full");
  }

  /** Writes the buffered lines on this thread, for an exit that cannot wait for the event loop. */
  flush(): void {
    if (longestOptionalCallMs(this.#share) > EXIT_MAX_MS) return;
    try {
      writeSync(this.#descriptor, this.#lines.splice(0).join(""));
    } catch {
      // The disk is full, and there will be no later chance.
    }
  }

  async #drain(): Promise<void> {
    this.#isWriting = true;
    // The lines of one callback share a write, and a crash in that callback leaves them all to `flush`.
    await undefined;
    try {
      while (this.#rest !== undefined || this.#lines.length > 0)
        await this.#share.run(() => this.#writeBatch());
    } catch {
      // The bytes stay buffered, and the next line tries again.
    }
    this.#isWriting = false;
  }

  async #writeBatch(): Promise<void> {
    const bytes = (this.#rest ??= Buffer.from(this.#lines.splice(0).join("")));
    const { bytesWritten } = await promisify(write)(this.#descriptor, bytes);
    this.#rest = bytesWritten < bytes.length ? bytes.subarray(bytesWritten) : undefined;
    this.#bufferedBytes -= bytesWritten;
    await this.#rotation?.written(bytesWritten);
  }
}
