/** From this length on, a native copy makes up for the two typed arrays that it needs. */
const NATIVE_BYTES_MIN = 384;

/** Copies between two ranges that do not overlap. For the few bytes of a typical znode, it allocates nothing. */
export function copyBytes(
  source: DataView,
  from: number,
  target: DataView,
  to: number,
  length: number,
): void {
  if (length >= NATIVE_BYTES_MIN) {
    bytesAt(target, to, length).set(bytesAt(source, from, length));
    return;
  }
  let i = 0;
  for (; i + 8 <= length; i += 8) {
    target.setInt32(to + i, source.getInt32(from + i, true), true);
    target.setInt32(to + i + 4, source.getInt32(from + i + 4, true), true);
  }
  for (; i < length; i++) target.setUint8(to + i, source.getUint8(from + i));
}

/** Returns a part of `view` as bytes, without copying. */
export function bytesAt(view: DataView, at: number, length: number): Uint8Array {
  return new Uint8Array(view.buffer, view.byteOffset + at, length);
}
