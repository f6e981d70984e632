// The cxids of the txns that a server makes for a session's handshake. They tell every member what the client asked for.
import { MoveIntent } from "../../protocol/move-wire.ts";

/** The cxid of the createSession of a session that can move. Other sessions have 0. */
export const MOVABLE_SESSION_CXID = -900;

/** The cxid of a move record is this minus the server's id, so that no server takes another's txn for its own. */
const BASE = -1000;
/** Each intent has a range of its own. */
const RANGE = 0x2000_0000;

export function moveCxidOf(intent: MoveIntent, serverId: number): number {
  return BASE - intent * RANGE - (serverId % RANGE);
}

/** Whether a txn with this cxid records a move. */
export function isMoveCxid(cxid: number): boolean {
  return cxid <= BASE;
}

/** The intent of the handshake that a move record belongs to. */
export function intentOfCxid(cxid: number): MoveIntent {
  const range = Math.floor((BASE - cxid) / RANGE);
  return range === MoveIntent.negotiate || range === MoveIntent.move ? range : MoveIntent.none;
}
