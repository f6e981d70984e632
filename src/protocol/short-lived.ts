import { Buffer } from "node:buffer";
import { bufferView } from "./buffer-view.ts";

const SLAB_BYTES = 64 * 1024;

let slab = new ArrayBuffer(0);
let usedBytes = SLAB_BYTES;

/**
 * Returns uninitialized memory for a request, txn or packet on its way through the server. Node's own pool holds 8 KiB,
 * so it would be replaced after every third write of 1 KiB, which is 7 % of their cost. A buffer keeps its whole slab
 * alive: copy what has to stay.
 */
export function shortLivedBuffer(length: number): Buffer {
  if (length > SLAB_BYTES / 8) return Buffer.allocUnsafe(length);
  if (usedBytes + length >= SLAB_BYTES) {
    slab = Buffer.allocUnsafeSlow(SLAB_BYTES).buffer as ArrayBuffer;
    usedBytes = 0;
  }
  const buffer = bufferView(slab, usedBytes, length);
  usedBytes += length;
  return buffer;
}

/** Copies `bytes` into a {@link shortLivedBuffer}. */
export function shortLivedCopy(bytes: Uint8Array): Buffer {
  const copy = shortLivedBuffer(bytes.length);
  copy.set(bytes);
  return copy;
}
