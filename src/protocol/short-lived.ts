import type { Buffer } from "node:buffer";
import { JuteWriter } from "./jute-writer.ts";

const SLAB_BYTES = 64 * 1024;
/** Room for output that is a little longer than expected, which would otherwise copy the slab. */
const SPARE_BYTES = 1024;

let slab: JuteWriter | undefined;

/**
 * Returns a writer for a request, txn or packet on its way through the server. It may hold earlier output: note its
 * `length`, append, and take the `range` from there. Node's own pool holds 8 KiB, so it would be replaced after every
 * third write of 1 KiB, which is 7 % of their cost. A range keeps its whole slab alive: copy what has to stay.
 */
export function shortLivedWriter(bytesExpected: number): JuteWriter {
  if (bytesExpected > SLAB_BYTES / 8) return new JuteWriter(bytesExpected);
  if (slab === undefined || slab.length + bytesExpected > SLAB_BYTES)
    slab = new JuteWriter(SLAB_BYTES + SPARE_BYTES);
  return slab;
}

/** Copies `bytes` into the memory of a {@link shortLivedWriter}. */
export function shortLivedCopy(bytes: Uint8Array): Buffer {
  const writer = shortLivedWriter(bytes.length);
  const start = writer.length;
  writer.writeRaw(bytes);
  return writer.range(start);
}
