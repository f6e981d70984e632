// An import or a move takes many txns. Markers in the log tell undo which txns of a session belong together. A marker
// is a multi of checks, so it changes nothing, fires no watch, and every server logs it.
import { OpCode } from "./opcode.ts";
import type { TxnBody } from "./txn.ts";

/** The number of checks in each kind of marker. */
export const MARKER_CHECKS = { begin: 11, progress: 12, end: 13 } as const;

export type OperationMarker = keyof typeof MARKER_CHECKS;

/** The time between progress markers. It bounds how far undo searches the log to see that a txn stands alone. */
export const MARKER_INTERVAL_MS = 5000;

/** The marker that a txn is, if any. */
export function markerOf(body: TxnBody): OperationMarker | undefined {
  if (body.type !== OpCode.multi) return undefined;
  const paths = new Set(body.txns.map((txn) => (txn.type === OpCode.check ? txn.path : null)));
  if (paths.size !== 1 || paths.has(null)) return undefined;
  const kinds = Object.keys(MARKER_CHECKS) as OperationMarker[];
  return kinds.find((kind) => MARKER_CHECKS[kind] === body.txns.length);
}
