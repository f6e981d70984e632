// ZooKeeper has no request that sets a sequence counter. Menagerie uses the creation of a specially named child for
// that: it needs no new request or txn, and other servers treat it as an ordinary create.
import { childOf, sequenceSuffix } from "./path.ts";

const PREFIX = ".menagerie-counter-";
const DIGITS = 10;

/** The highest value of a sequence counter. */
export const COUNTER_MAX = 2 ** 31 - 1;

/** The path of the child whose creation raises the sequence counter of `parent` to `counter`. */
export function counterMarker(parent: string, counter: number): string {
  return childOf(parent, PREFIX + sequenceSuffix(counter));
}

/** The counter that a marker requests, or undefined for any other path. */
export function markedCounter(path: string): number | undefined {
  const start = path.length - DIGITS - PREFIX.length;
  // A negative index would be looked up as a property name, which is slow.
  const isMarker = start > 0 && path[start - 1] === "/" && path.startsWith(PREFIX, start);
  return isMarker ? trailingSequence(path) : undefined;
}

/** The number at the end of a path, if a sequential create could have put it there. */
export function trailingSequence(path: string): number | undefined {
  const digits = path.slice(-DIGITS);
  return /^\d{10}$/.test(digits) && Number(digits) <= COUNTER_MAX ? Number(digits) : undefined;
}

/** The number of a znode's next sequential child. `cversion` counts creates and deletes, and may have wrapped. */
export function counterOf(stat: { readonly cversion: number; readonly numChildren: number }): number {
  return (stat.cversion + stat.numChildren) >>> 1;
}
