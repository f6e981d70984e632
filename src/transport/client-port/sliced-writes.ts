import type { Writable } from "node:stream";
import { setImmediate } from "../../base/real-time.ts";

/** Larger writes are sliced. The core waits for such an output to drain, so no further output queues up behind it. */
export const UNSLICED_BYTES_MAX: number = 1024 * 1024;
export const WRITE_SLICE_BYTES: number = 256 * 1024;

/**
 * Makes a stream of bytes write a very large chunk in slices, one in each turn of the event loop. The kernel would take
 * megabytes in one call, and all other clients would wait for the copy. The stream still counts the chunk as pending
 * until its last slice is written, so its order, `drain` and `end` are unaffected.
 */
export function sliceLargeWrites(stream: Writable): void {
  const write = stream._write.bind(stream);
  stream._write = (chunk: Uint8Array, encoding, done) => {
    const writeFrom = (start: number): void => {
      const end = start + WRITE_SLICE_BYTES;
      if (stream.destroyed) done();
      else if (end >= chunk.length) write(chunk.subarray(start), encoding, done);
      else
        write(chunk.subarray(start, end), encoding, (error) =>
          error ? done(error) : setImmediate(writeFrom, end),
        );
    };
    if (chunk.length > UNSLICED_BYTES_MAX) writeFrom(0);
    else write(chunk, encoding, done);
  };
}
