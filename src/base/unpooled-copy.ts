import { Buffer } from "node:buffer";

/**
 * Copies bytes that may be kept for long. `Buffer.from` would put them into a slab of Node's pool, and one small value
 * then keeps up to 64 KiB from being freed.
 */
export function unpooledCopy(bytes: Uint8Array): Buffer<ArrayBuffer> {
  const copy = Buffer.allocUnsafeSlow(bytes.length);
  copy.set(bytes);
  return copy;
}
