import { refusedConnectResponse, writeConnectResponse } from "../../../protocol/handshake.ts";
import { writeMoveTrailer } from "../../../protocol/move-wire.ts";
import { sessionPassword } from "../../session/session-password.ts";
import type { TrackedSession } from "../../session/session-tracker.ts";
import type { Connection } from "../connections/connection.ts";
import type { Inboxes } from "../flow/inboxes.ts";
import type { Turn } from "../turn.ts";
import type { Outbox } from "./outbox.ts";
import type { Replies } from "./replies.ts";

/** The dependencies of {@link ConnectResponder}. */
export interface ConnectResponderDeps {
  readonly replies: Replies;
  readonly inboxes: Inboxes;
  readonly turn: Turn;
  readonly outbox: Outbox;
  readonly isReadOnly: boolean;
  readonly frameBytesMax: number;
}

/** Writes the ConnectResponse that either gives a connection its session or rejects it. */
export class ConnectResponder {
  readonly #parts: ConnectResponderDeps;

  constructor(parts: ConnectResponderDeps) {
    this.#parts = parts;
  }

  /** Marks the connection as open and notifies the client that its session is established. */
  opened(connection: Connection, session: TrackedSession, kind: "sessionCreated" | "sessionRenewed"): void {
    const { inboxes, outbox, isReadOnly, turn } = this.#parts;
    connection.phase = "open";
    connection.openedTurn = outbox.turn;
    connection.openedMs = turn.elapsedMs;
    inboxes.update(connection);
    this.#respond(connection, {
      protocolVersion: 0,
      timeOut: session.timeoutMs,
      sessionId: session.id,
      passwd: sessionPassword(session.id),
      readOnly: isReadOnly,
    });
    outbox.event({
      kind,
      session: session.id,
      connection: connection.id,
      timeoutMs: session.timeoutMs,
      isLocal: session.isLocal,
    });
  }

  /** Notifies the client that the session it requested is expired or invalid. */
  rejected(connection: Connection): void {
    this.#respond(connection, refusedConnectResponse(this.#parts.isReadOnly));
  }

  #respond(connection: Connection, response: Parameters<typeof writeConnectResponse>[1]): void {
    const { frameBytesMax, replies } = this.#parts;
    const writer = replies.beginFrame(connection);
    writeConnectResponse(writer, response, connection.hasReadOnlyByte);
    if (connection.move !== null) writeMoveTrailer(writer, frameBytesMax);
    replies.endFrame(connection);
  }
}
