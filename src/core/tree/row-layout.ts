/**
 * Where the rows of a packed chunk are. A layout has two ints for every 32 rows: a bit for each row that is stored, and
 * the number of stored rows before them.
 */
export type RowLayout = Int32Array;

/** Builds the layout that stores the rows whose flag is 1. The number of flags must be a multiple of 32. */
export function layoutOf(flags: Uint8Array): RowLayout {
  const layout = new Int32Array(flags.length >> 4);
  for (let index = 0, stored = 0; index < flags.length; index++) {
    const word = (index >> 5) << 1;
    if ((index & 31) === 0) layout[word + 1] = stored;
    layout[word]! |= flags[index]! << index;
    stored += flags[index]!;
  }
  return layout;
}

export function isStored(layout: RowLayout, index: number): boolean {
  return ((layout[(index >> 5) << 1]! >>> index) & 1) === 1;
}

/** The position of a stored row. */
export function positionOf(layout: RowLayout, index: number): number {
  const word = (index >> 5) << 1;
  let bits = layout[word]! & ~(-1 << index);
  bits -= (bits >>> 1) & 0x55555555;
  bits = (bits & 0x33333333) + ((bits >>> 2) & 0x33333333);
  return layout[word + 1]! + (Math.imul((bits + (bits >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24);
}
