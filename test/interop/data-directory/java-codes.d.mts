/** For each charset, Java's bytes of every non-ASCII character that a path may have, as a big-endian number. */
export function javaCodes(names: readonly string[]): Map<number, number>[];
