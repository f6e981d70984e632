import type { CertificateNames } from "../base/certificate-names.ts";
import type { OutputStatus } from "../protocol/flow-control.ts";
import type { SessionId } from "../protocol/session-id.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { ConnectionId } from "./connection-id.ts";
import type { MachineEvent } from "./machine-event.ts";
import type { TicketChecked } from "./sasl/sasl-login.ts";

/**
 * The interface of the server's state machine (ARCHITECTURE.md). Inputs go in through `step`, and `takeReady` returns
 * the work for the host as plain data. The core performs none of it.
 */

export type { ConnectionId } from "./connection-id.ts";

/** A client connection was accepted. Nothing is read from it before. */
export interface ConnectionOpened {
  readonly kind: "connectionOpened";
  readonly connection: ConnectionId;
  /**
   * The peer's address without the port, such as `127.0.0.1` or `2001:db8::1`. IPv6 may be unabbreviated or have a
   * `%scope`.
   */
  readonly peerAddress: string;
  readonly peerPort: number;
  readonly isSecure: boolean;
  /** The names in the client's verified certificate, for the x509 scheme. */
  readonly certificate?: CertificateNames | undefined;
}

/**
 * The payload of a received frame. The transport has checked its length against `jute.maxbuffer`. The machine copies
 * whatever it keeps, so the host may reuse `bytes` and the input object after `step`.
 */
export interface FrameReceived {
  readonly kind: "frame";
  readonly connection: ConnectionId;
  readonly bytes: Uint8Array;
}

/** The connection is gone. Ignored for one that the machine has closed itself. */
export interface ConnectionClosed {
  readonly kind: "connectionClosed";
  readonly connection: ConnectionId;
}

/** Every entry of {@link Ready.append} up to this zxid is durable. */
export interface Persisted {
  readonly kind: "persisted";
  readonly zxid: Zxid;
}

/** The output listed in {@link Ready.reportTaken} has been sent, so the client may get more. */
export interface OutputTaken {
  readonly kind: "outputTaken";
  readonly connection: ConnectionId;
}

/** The client has to take some of its output before it may get further replies. */
export interface OutputBlocked {
  readonly kind: "outputBlocked";
  readonly connection: ConnectionId;
}

/** The answer to the event `outputQueried`. */
export interface OutputChecked extends OutputStatus {
  readonly kind: "outputChecked";
  readonly connection: ConnectionId;
}

/** The host has been unable to read the connection for this long. It repeats this input until it can. */
export interface InputUnread {
  readonly kind: "inputUnread";
  readonly connection: ConnectionId;
  readonly unreadMs: number;
  /** Repeats `ConnectionOutput.client` if the host has been unable to close the connection too. */
  readonly client?: ClosingClient | undefined;
}

/** The client of a connection that the machine has forgotten. It relies on its session until it sees the close. */
export interface ClosingClient {
  readonly sessionId: SessionId;
  /** The time of its last sign of life. */
  readonly aliveMs: number;
  /** By then the socket must be closed, because other members may expire the session. The machine postpones it if it can. */
  closeByMs: number;
}

/** The server is about to release the connection, or no longer is. Meanwhile it executes only its pings. */
export interface Leaving {
  readonly kind: "leaving";
  readonly connection: ConnectionId;
  readonly isLeaving: boolean;
}

/** The answer to {@link Ready.wantsTurn}. */
export interface NextTurn {
  readonly kind: "nextTurn";
}

/** An operator closes this connection (shed_connections). Its session stays open. */
export interface CloseConnection {
  readonly kind: "closeConnection";
  readonly connection: ConnectionId;
}

/** An operator ends this session, wherever its client is connected. It has no effect without a leader. */
export interface EndSession {
  readonly kind: "endSession";
  readonly session: SessionId;
}

/** The server is about to stop, so the sessions that can move should leave. */
export interface StopAnnounced {
  readonly kind: "stopAnnounced";
  /** Restricts the notice to one connection, while the server drains. */
  readonly connection?: ConnectionId | undefined;
}

/** The host sends this when {@link nextDeadline} is reached. Earlier or extra ticks are harmless. */
export interface Tick {
  readonly kind: "tick";
}

/** What can happen to an open connection, besides a frame. */
export type ConnectionInput =
  ConnectionClosed | CloseConnection | InputUnread | Leaving | OutputBlocked | OutputChecked | OutputTaken;

/** Everything that can happen to a server machine. */
export type Input =
  | ConnectionOpened
  | FrameReceived
  | ConnectionInput
  | EndSession
  | NextTurn
  | Persisted
  | StopAnnounced
  | TicketChecked
  | Tick;

/** One record for the log: the payload of storage-formats 2.2 (header, txn, digest), encoded once. */
export interface LogEntry {
  readonly zxid: Zxid;
  readonly bytes: Uint8Array;
}

/**
 * The output for one connection in this turn. A {@link Ready} has at most one per connection, so the host needs one
 * socket write. The host owns the bytes. It may return them with `ServerMachine.reuse`, which avoids garbage.
 */
export interface ConnectionOutput {
  readonly connection: ConnectionId;
  /** Whole frames with their lengths, in order; may be empty when the connection only has to be closed. */
  readonly bytes: Uint8Array;
  /** Close the connection after these bytes. The machine has already forgotten it. */
  readonly isClosing: boolean;
  /** When closing: output that has not arrived after this time must be discarded, because the session may expire. */
  readonly graceMs?: number | undefined;
  /** When its client has closed the session: the output is delivered unless it stands still for this long. */
  readonly lingerMs?: number | undefined;
  /** When closing: whose connection it was. */
  readonly client?: ClosingClient | undefined;
}

/** The work for the host, to be performed in any order. `zab/peer-io.ts` extends it for ensemble members. */
export interface Ready {
  /** To be appended to the log, in this order. */
  readonly append: readonly LogEntry[];
  /** Whether `append` has to be made durable before a {@link Persisted} input (false only when it is empty). */
  readonly mustSync: boolean;
  /** Replies and watch events. They may be sent immediately, because the state that they report is already durable. */
  readonly output: readonly ConnectionOutput[];
  /** Stop reading from these connections, whose inboxes are full. Frames already read may still be passed in. */
  readonly pauseReading: readonly ConnectionId[];
  readonly resumeReading: readonly ConnectionId[];
  /**
   * Connections whose requests wait. The host sends an {@link OutputTaken} for each once it has sent the output so far,
   * or a {@link ConnectionClosed} if the connection has closed by then, even if it has reported that before.
   */
  readonly reportTaken: readonly ConnectionId[];
  /** Whether inboxes can run. The host then sends a {@link NextTurn} after it has performed all this. */
  readonly wantsTurn: boolean;
  /** For the log, the audit log and counters. */
  readonly events: readonly MachineEvent[];
}
