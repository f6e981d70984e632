import { MoveNotice, writeMoveNotice } from "../../../protocol/move-wire.ts";
import { ZXID_ZERO } from "../../../protocol/zxid.ts";
import type { Connection } from "../connections/connection.ts";
import type { Outbox } from "../replies/outbox.ts";

/** Tells the connection's client that its application must see the next connection loss. */
export function forbidMove(outbox: Outbox, connection: Connection): void {
  const { move } = connection;
  if (move === null || move.isForbidden || connection.phase !== "open") return;
  move.isForbidden = true;
  move.isMovable = false;
  writeMoveNotice(outbox.writer(connection), MoveNotice.stay, ZXID_ZERO, 0);
}

/** Tells the connection's client that another server owns its session. Only it knows whether that is its own doing. */
export function reportDisplaced(outbox: Outbox, connection: Connection): void {
  if (connection.move === null || connection.phase !== "open") return;
  writeMoveNotice(outbox.writer(connection), MoveNotice.displaced, ZXID_ZERO, 0);
}
