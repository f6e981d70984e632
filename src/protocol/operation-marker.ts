// An import or a move takes many txns. Markers in the log tell undo which txns of a session belong together. A marker
// is a multi of checks, so it changes nothing, fires no watch, and every server logs it.
// The dashboard's pages import this file, so it imports no codec.

/** The number of checks in each kind of marker. */
export const MARKER_CHECKS = { begin: 11, progress: 12, end: 13 } as const;

export type OperationMarker = keyof typeof MARKER_CHECKS;

/**
 * The number of checks in the marker that follows a recursive delete that was stopped. They name its root. A complete
 * one needs no marker, because its last txn deletes that root.
 */
export const STOP_MARKER_CHECKS = 14;

/** The time between progress markers. It bounds how far undo searches the log to see that a txn stands alone. */
export const MARKER_INTERVAL_MS = 5000;

/** The client's internal getter for the zxid of its last confirmed change, by which an undo finds the operation. */
export const LAST_CHANGE_ZXID: unique symbol = Symbol.for("menagerie.lastChangeZxid");
