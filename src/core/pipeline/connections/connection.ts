import { Buffer } from "node:buffer";
import type { CertificateNames } from "../../../base/certificate-names.ts";
import { Fifo } from "../../../base/fifo.ts";
import { ErrorCode } from "../../../protocol/error-code.ts";
import { JuteReader } from "../../../protocol/jute-reader.ts";
import type { JuteWriter } from "../../../protocol/jute-writer.ts";
import { OpCode } from "../../../protocol/opcode.ts";
import { NO_SESSION, type SessionId } from "../../../protocol/session-id.ts";
import { shortLivedCopy } from "../../../protocol/short-lived.ts";
import type { LoggedTxn } from "../../../protocol/txn.ts";
import { ZXID_ZERO, type Zxid } from "../../../protocol/zxid.ts";
import type { ClientAccess } from "../../access/rules/client-access.ts";
import type { RecordedWrites } from "../../access/rules/observed-writers.ts";
import { type AuthId, type AuthPeer, NO_IDS } from "../../auth/auth-scheme.ts";
import type { ConnectionId } from "../../connection-id.ts";
import { APACHE_DIALECT, type Dialect } from "../../operations/bulk/dialect.ts";
import type { PendingWatchEvent, QueuedOperation } from "../../operations/operation.ts";
import type { ClosingClient, ConnectionOpened, LogEntry } from "../../ready.ts";
import type { SaslSlot } from "../../sasl/sasl-manager.ts";
import type { Expiring } from "../../session/expiry-buckets.ts";
import { OWNER_THIS_SERVER, type SessionOwner, type TrackedSession } from "../../session/session-tracker.ts";
import type { TxnResult } from "../../tree/tree-types.ts";
import { ConnectionStats } from "../accounting/connection-stats.ts";
import { Share } from "../fairness/share.ts";
import { ClientActivity } from "../flow/client-activity.ts";
import { FlowState } from "../flow/flow-state.ts";
import type { Inbox } from "../flow/inbox.ts";
import { RequestLoad } from "../flow/request-load.ts";
import type { MoveState } from "../move/move-state.ts";

/**
 * - `handshake`: the ConnectRequest has not arrived yet
 * - `connecting`: the session is being created or revalidated by the leader; frames wait in the inbox
 * - `open`: the connection has a session
 * - `closed`: requests that still refer to the connection get no reply
 */
export type ConnectionPhase = "handshake" | "connecting" | "open" | "closed";

/** A client connection of this server. */
export class Connection implements Expiring, AuthPeer, SaslSlot {
  readonly id: ConnectionId;
  readonly peerAddress: string;
  readonly peerPort: number;
  readonly isSecure: boolean;
  readonly certificate: CertificateNames | undefined;
  readonly establishedWallMs: number;
  readonly stats = new ConnectionStats();
  readonly share = new Share();
  readonly flow = new FlowState();
  readonly activity = new ClientActivity();

  phase: ConnectionPhase = "handshake";
  /** Whether its ConnectRequest had the readOnly byte, so that the response has it too. */
  hasReadOnlyByte = true;
  dialect: Dialect = APACHE_DIALECT;
  clientName: string | undefined;
  session: TrackedSession | null = null;
  /** Set if its client has negotiated that the session may move to another server. */
  move: MoveState | null = null;
  /** Requests of its session that wait or are proposed, in order of arrival. */
  queue = new Fifo<Request>();
  /** The list is replaced and never mutated, so that each request keeps the identities that it arrived with. */
  ids: readonly AuthId[] = NO_IDS;
  exchange: SaslSlot["exchange"] = null;
  /** The xid of the SASL request whose Kerberos ticket the host is verifying. */
  ticketXid = 0;
  /** The frames that wait for their execution. It is never empty. */
  inbox: Inbox<Request> | undefined = undefined;
  /** The turn and the time of the reply to its handshake. */
  openedTurn = -1;
  openedMs = 0;
  /** The number of accepted requests without a reply, not counting those with special xids. */
  outstanding = 0;
  /** Bytes of all requests accepted and not completed. */
  requestBytes = 0;
  /** The part of those requests that is in the pipeline. */
  load = new RequestLoad();
  /** Whether its inbox is full. `isPausedByHost` is the value last sent to the host. */
  isReadingPaused = false;
  isPausedByHost = false;
  /** The output of this turn, or null if there is none yet. */
  output: JuteWriter | null = null;
  /** Takes the place of `output` while that is only watch events, whose bytes many connections share. */
  sharedOutput: Uint8Array | null = null;
  isClosing = false;
  /** See `ConnectionOutput` for these three. */
  lingerMs: number | undefined = undefined;
  graceMs: number | undefined = undefined;
  closingClient: ClosingClient | undefined = undefined;
  /** What the rules mean for it. This and the next two fields are caches of their modules. */
  access: ClientAccess | undefined = undefined;
  membership: object | undefined = undefined;
  recordedWrites: RecordedWrites | undefined = undefined;
  /** The watch events that a rule has kept from it, by type and path. */
  withheldEvents: Map<string, PendingWatchEvent> | undefined = undefined;
  /** The highest zxid in any reply so far. */
  repliedZxid: Zxid = ZXID_ZERO;
  /** The time of its expiry bucket: the connection is closed if it stays idle until then. */
  expiresAtMs = 0;
  /** The idle time after which it is closed: the session timeout, or the limit for connections without a session. */
  silenceLimitMs: number;

  constructor(opened: ConnectionOpened, silenceLimitMs: number, establishedWallMs: number) {
    this.id = opened.connection;
    this.peerAddress = opened.peerAddress;
    this.peerPort = opened.peerPort;
    this.isSecure = opened.isSecure;
    this.certificate = opened.certificate;
    this.establishedWallMs = establishedWallMs;
    this.silenceLimitMs = silenceLimitMs;
  }

  get sessionId(): SessionId {
    return this.session === null ? NO_SESSION : this.session.id;
  }

  /** Whether a client limit governs its inbox, even if it waits for something else at the moment. */
  get isLimited(): boolean {
    return this.inbox?.kind === "limited";
  }

  /** The negotiated timeout, or 0 without a session. */
  get sessionTimeoutMs(): number {
    return this.session === null ? 0 : this.session.timeoutMs;
  }
}

/** Bytes of xid and type before a request's record. */
export const REQUEST_HEADER_BYTES = 8;

/** The result of a read that ran in slices, before it is written to the connection. */
export interface CollectedReply {
  readonly events: readonly PendingWatchEvent[];
  readonly body: Uint8Array;
  readonly err: ErrorCode;
}

/** A request in the pipeline. The dispatcher reuses one instance for all requests that can complete immediately. */
export class Request {
  operation: QueuedOperation;
  /** The connection that gets the reply. It is null for the server's own requests and for forwarded ones. */
  connection: Connection | null;
  session: TrackedSession | null;
  xid: number;
  /** The whole payload, header included. */
  frame: Uint8Array;
  /** Identities at arrival. */
  ids: readonly AuthId[];
  owner: SessionOwner = OWNER_THIS_SERVER;
  /** The session of a forwarded request. This server may not know that session. */
  forwardedFor: SessionId | undefined;
  receivedAtMs: number;
  /** On a learner: the last known proposal when the request was forwarded. The request's txn has a later zxid. */
  requestedAfter: Zxid = ZXID_ZERO;
  /** Whether it waits for its txn or for the leader's reply to a sync. Later requests of its session wait too. */
  isPending = false;
  /** The queue that holds it, or null if it completes immediately. */
  queue: Fifo<Request> | null = null;
  /** The txn of a write, once this server knows it. Otherwise null. */
  txn: LoggedTxn | null = null;
  /** The txn, encoded for the log. */
  entry: LogEntry | null = null;
  /** How many outstanding changes its txn has recorded. */
  changeCount = 0;
  /** The result of applying the txn to the tree. */
  result: TxnResult | null = null;
  /** Set when the last slice of a sliced read has run, or when a learner has rejected a multi. */
  collected: CollectedReply | null = null;
  /** Whether it is safe to retain: the instance is not reused, and it owns its frame's memory. */
  readonly isKept: boolean;
  /** If this is not OK, the request fails with this code and is not processed (such as NOTREADONLY). */
  rejection: ErrorCode = ErrorCode.OK;

  constructor(
    operation: QueuedOperation,
    connection: Connection | null,
    session: TrackedSession | null,
    xid: number,
    frame: Uint8Array,
    ids: readonly AuthId[],
    receivedAtMs: number,
    isKept = true,
  ) {
    this.operation = operation;
    this.connection = connection;
    this.session = session;
    this.xid = xid;
    this.frame = frame;
    this.ids = ids;
    this.receivedAtMs = receivedAtMs;
    this.isKept = isKept;
  }

  /** Returns a new reader of the record that follows the header. */
  readRecord(): JuteReader {
    return new JuteReader(this.frame.subarray(REQUEST_HEADER_BYTES), this.frame.length);
  }

  get sessionId(): SessionId {
    return this.session === null ? (this.forwardedFor ?? NO_SESSION) : this.session.id;
  }

  /** Whether a server created or forwarded this request, as opposed to a client of this server. */
  get isOfServer(): boolean {
    return this.connection === null || this.operation.type === OpCode.createSession;
  }

  /** Whether the request must be replicated. That holds for every write except the close of a local session. */
  get needsTxn(): boolean {
    if (this.operation.kind !== "write") return false;
    return this.operation.type !== OpCode.closeSession || this.session?.isLocal !== true;
  }

  /** Returns this request or a copy that is safe to retain, since the host reuses the memory of incoming frames. */
  keep(): Request {
    if (this.isKept) return this;
    const frame = this.needsTxn ? shortLivedCopy(this.frame) : Buffer.from(this.frame);
    const kept = new Request(
      this.operation,
      this.connection,
      this.session,
      this.xid,
      frame,
      this.ids,
      this.receivedAtMs,
    );
    kept.rejection = this.rejection;
    return kept;
  }
}
