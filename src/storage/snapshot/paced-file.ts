import type { DiskFile } from "../../base/ports.ts";

/** When a file is flushed before its end. */
export interface Flushes {
  readonly afterBytes: number;
  /** Whether the next write waits for the flush. Otherwise one flush at a time runs in the background. */
  readonly pausesWrites: boolean;
}

/** Writes a file with one write in flight while the caller prepares the next, and flushes it periodically. */
export class PacedFile {
  readonly #file: DiskFile;
  readonly #flushes: Flushes;
  #position = 0;
  #unsynced = 0;
  #writing: Promise<void> = Promise.resolve();
  /** The running flush. A failed one stays here, because the system reports lost data only once. */
  #syncing: Promise<void> | undefined;

  constructor(file: DiskFile, flushes: Flushes) {
    this.#file = file;
    this.#flushes = flushes;
  }

  /**
   * Waits for the previous write, then starts writing `bytes` without waiting for it. The previous call's buffer may be
   * reused once this resolves. Rejects if an earlier write failed.
   */
  async write(bytes: Uint8Array): Promise<void> {
    await this.#writing;
    this.#writing = this.#put(bytes);
    // The next call reports a failure. Until then, keep it from counting as an unhandled rejection.
    this.#writing.catch(() => undefined);
  }

  /** Waits for the last write and flush, and returns the size of the file. The caller has to sync its end. */
  async finish(): Promise<number> {
    await this.#writing;
    await this.#syncing;
    return this.#position;
  }

  async #put(bytes: Uint8Array): Promise<void> {
    if (bytes.length === 0) return;
    try {
      await this.#file.write(bytes, this.#position);
    } catch (error) {
      // The caller closes the file next.
      await this.#syncing?.catch(() => undefined);
      throw error;
    }
    this.#position += bytes.length;
    this.#unsynced += bytes.length;
    if (this.#unsynced < this.#flushes.afterBytes || this.#syncing !== undefined) return;
    this.#unsynced = 0;
    this.#syncing = this.#file.sync().then(() => {
      this.#syncing = undefined;
    });
    if (this.#flushes.pausesWrites) await this.#syncing;
    else this.#syncing.catch(() => undefined);
  }
}
