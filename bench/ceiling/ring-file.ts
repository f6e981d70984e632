import { closeSync, constants, existsSync, fsyncSync, openSync, write, writeSync } from "node:fs";
import { join } from "node:path";

const FILE_BYTES = 32 * 1024 * 1024;
const PAGE_BYTES = 4096;

/** Page by page, because after one large write the kernel may cache, and later sync, the file in large pieces. */
function allocate(path: string): void {
  const fd = openSync(path, "w");
  const page = Buffer.alloc(PAGE_BYTES);
  for (let at = 0; at < FILE_BYTES; at += PAGE_BYTES) writeSync(fd, page);
  fsyncSync(fd);
  closeSync(fd);
}

/** The cheapest durable log: a preallocated file, overwritten as a ring buffer with O_DSYNC. */
export class RingFile implements Disposable {
  readonly #fd: number;
  #end = 0;

  constructor(directory: string) {
    const path = join(directory, "ring");
    if (!existsSync(path)) allocate(path);
    this.#fd = openSync(path, constants.O_WRONLY | constants.O_DSYNC);
  }

  writeBlocking(bytes: Buffer): void {
    writeSync(this.#fd, bytes, 0, bytes.length, this.#reserve(bytes.length));
  }

  /** Writes on the thread pool, and calls `done` when the bytes are durable. */
  writeInPool(bytes: Buffer, done: () => void): void {
    write(this.#fd, bytes, 0, bytes.length, this.#reserve(bytes.length), (error) => {
      if (error !== null) throw error;
      done();
    });
  }

  [Symbol.dispose](): void {
    closeSync(this.#fd);
  }

  #reserve(length: number): number {
    const at = this.#end + length > FILE_BYTES ? 0 : this.#end;
    this.#end = at + length;
    return at;
  }
}
