import type { Buffer } from "node:buffer";
import { Fifo } from "../../base/fifo.ts";
import { invariant } from "../../base/invariant.ts";
import { unpooledCopy } from "../../base/unpooled-copy.ts";
import { OFFER_PATH_PREFIX } from "../../protocol/bulk-discovery.ts";
import { ErrorCode } from "../../protocol/error-code.ts";
import { JuteWriter } from "../../protocol/jute-writer.ts";
import { intAt, MOVE_OPCODE, MOVE_XID, MoveRequest, Resume } from "../../protocol/move-wire.ts";
import { OpCode, Xid } from "../../protocol/opcode.ts";
import { Stat } from "../../protocol/records/data.ts";
import { WATCH_PATH_CHARS_MAX, WatchSet } from "../../protocol/watch-set.ts";
import { ZXID_ZERO, type Zxid, zxidFromHalves } from "../../protocol/zxid.ts";
import { KEEPER_DIALECT_PATHS, type RequestKind } from "./request-kind.ts";
import {
  applyWatchEffects,
  pathOf,
  REPLY_HEADER_BYTES,
  REQUEST_HEADER_BYTES,
  readerAt,
  type WatchChanges,
} from "./watch-effects.ts";

/** A session whose auth packets take more than this does not move. */
const CREDENTIAL_BYTES_MAX = 256 * 1024;
/** The watches are sent to the next server in frames of at most this size. */
const WATCH_FRAME_BYTES = 128 * 1024;
/** A request that has been through this many moves may be what makes the servers close the connection. */
const FRUITLESS_MOVES_MAX = 3;

interface SentRequest {
  readonly frame: Uint8Array;
  readonly kind: RequestKind;
  readonly sentMs: number;
}

interface SeenEvent {
  readonly type: number;
  readonly path: string;
}

/**
 * Follows the frames of a connection for `SessionMover`, and keeps what another server needs to continue the connection
 * after a move: the pending requests, the credentials, the watches, and how far replies and events have been received.
 *
 * From this record, the next server *replays* the replies and events that the previous server has not delivered, so a
 * mistake in the record could repeat a write or lose a watch event. Whenever the tracker meets something that it cannot
 * record exactly, it *pins* the session to its server. The application then sees an ordinary connection loss instead of
 * a move (docs/internals/session-moves.md#what-the-client-must-do).
 */
export class ConnectionTracker implements WatchChanges {
  /** Whether the connection has state that cannot be carried over. Nothing is tracked from then on. */
  isPinned = false;
  /** The size of the pending requests. */
  bytes = 0;
  /** The latest step of the application's SASL login. */
  loginRequest: Uint8Array | undefined;

  /** All events, and the replies to all writes, have been received up to this zxid. */
  position: Zxid = ZXID_ZERO;
  readonly #watchBytesMax: number;
  readonly #sent = new Fifo<SentRequest>();
  /** A ping's reply can overtake others, so pings have a queue of their own. */
  readonly #pings = new Fifo<SentRequest>();
  /** The number of pending requests of each kind that delays other requests or prevents a move. */
  readonly #pending = { barrier: 0, auth: 0, login: 0, blocking: 0 };
  readonly #credentials: Buffer[] = [];
  #watches = new WatchSet();
  /** The events of the txn after {@link position} that have already arrived. A replay sends all events of that txn. */
  #partial: SeenEvent[] = [];
  /** For each event in `#partial`, how many copies must still be dropped from the replay so that it arrives once. */
  #repeated: Map<string, number> | undefined;
  /**
   * The events that a setWatches has fired, which have no zxid and arrive before its reply. They consume watches that
   * the tracker adds only at that reply, so they are applied afterwards. The session cannot move in between.
   */
  #missed: SeenEvent[] = [];
  /** Whether the application has read one of {@link KEEPER_DIALECT_PATHS}. The next server must be told. */
  #isKeeperDialect = false;
  /** The size limit for bulk replies that the application has announced, or 0. The next server must be told. */
  #replyBytesMax = 0;
  /** The number of moves that have begun with pending requests since the last reply. */
  #fruitlessMoves = 0;

  constructor(watchBytesMax: number) {
    this.#watchBytesMax = watchBytesMax;
  }

  get canMove(): boolean {
    return !this.isPinned && this.#pending.blocking + this.#pending.login === 0 && this.#missed.length === 0;
  }

  get watchBytes(): number {
    return this.#watches.bytes;
  }

  /** Whether every request but pings has its reply. */
  get isQuiet(): boolean {
    return this.#sent.length === 0;
  }

  /** When the oldest pending request or ping was sent, or Infinity. */
  get awaitedSinceMs(): number {
    const never = Number.POSITIVE_INFINITY;
    return Math.min(this.#sent.peek()?.sentMs ?? never, this.#pings.peek()?.sentMs ?? never);
  }

  /** Rules out any further move of this connection, and frees the requests and watches that were recorded for one. */
  pin(): void {
    this.isPinned = true;
    this.bytes = 0;
    this.#sent.drain();
    this.#pings.drain();
    this.#watches = new WatchSet();
  }

  /** Whether a request may be sent behind the pending ones. {@link RequestKind} gives the reason for each rule. */
  admits(kind: RequestKind): boolean {
    if (kind === "write") return this.#pending.barrier === 0 || this.isPinned;
    if (kind === "login") return this.isQuiet;
    return kind !== "auth" || this.#sent.length === this.#pending.auth || this.isPinned;
  }

  sent(frame: Uint8Array, kind: RequestKind, sentMs: number): void {
    if (kind === "pinning") this.pin();
    if (this.isPinned) return;
    if (kind === "login") this.loginRequest = frame;
    (kind === "ping" ? this.#pings : this.#sent).push({ frame, kind, sentMs });
    this.bytes += frame.length;
    this.#count(kind, 1);
  }

  #count(kind: RequestKind, step: number): void {
    if (kind === "barrier" || kind === "auth" || kind === "login" || kind === "blocking")
      this.#pending[kind] += step;
  }

  /**
   * Takes a reply or an event. Returns false for an event that the application has received before.
   * @throws JuteError if the frame or its request is malformed
   */
  received(frame: Uint8Array, xid: number): boolean {
    if (this.isPinned) return true;
    const zxid = zxidFromHalves(intAt(frame, 4), intAt(frame, 8));
    if (xid === Xid.notification) return this.#notified(frame, zxid);
    const request = (xid === Xid.ping ? this.#pings : this.#sent).shift();
    const err = intAt(frame, 12);
    const isRejected = err === ErrorCode.AUTHFAILED || err === ErrorCode.SESSIONCLOSEDREQUIRESASLAUTH;
    // The session must not move after a failed login, or after a reply that does not belong to the oldest request.
    if (request === undefined || isRejected || (xid !== Xid.ping && xid !== intAt(request.frame, 0))) {
      this.pin();
      return true;
    }
    this.#fruitlessMoves = 0;
    this.bytes -= request.frame.length;
    this.#count(request.kind, -1);
    this.advance(zxid);
    if (request.kind === "auth") this.#keepCredential(request.frame);
    else if (request.kind !== "write") this.#readReplyReceived(request, frame, err);
    return true;
  }

  /** Records that the server has sent everything up to `zxid`. */
  advance(zxid: Zxid): void {
    if (zxid <= this.position) return;
    this.position = zxid;
    if (this.#partial.length > 0) this.#partial = [];
    this.#repeated = undefined;
  }

  #notified(frame: Uint8Array, zxid: Zxid): boolean {
    const reader = readerAt(frame, REPLY_HEADER_BYTES);
    const type = reader.readInt();
    reader.readInt();
    const event = { type, path: reader.readString() ?? "" };
    // An event with a zxid proves only that the earlier txns are complete, because more events of its own may follow.
    if (zxid <= 0) this.#missed.push(event);
    else {
      this.advance((zxid - 1) as Zxid);
      if (this.#isRepeated(event)) return false;
      this.#partial.push(event);
      this.#watches.fire(type, event.path);
    }
    return true;
  }

  #isRepeated(event: SeenEvent): boolean {
    const left = this.#repeated?.get(keyOf(event)) ?? 0;
    if (left > 0) this.#repeated!.set(keyOf(event), left - 1);
    return left > 0;
  }

  #readReplyReceived({ frame, kind }: SentRequest, reply: Uint8Array, err: number): void {
    const type = intAt(frame, 4);
    // Clients *discover* a server's extensions by reading special paths. Such a read changes how the server treats the
    // connection, and sets no watch. Its reply is recognised by a Stat whose czxid is 0.
    const statAt = reply.length - Stat.bytesMin;
    const isDiscovery = kind === "barrier" && type === OpCode.getData && err === ErrorCode.OK;
    if (isDiscovery && intAt(reply, statAt) === 0 && intAt(reply, statAt + 4) === 0)
      this.#discovered(pathOf(frame));
    else applyWatchEffects(this, type, frame, reply, err, this.#isKeeperDialect);
    if (this.#missed.length === 0 || kind === "ping") return;
    for (const event of this.#missed) this.#watches.fire(event.type, event.path);
    this.#missed = [];
  }

  /**
   * Records what the read of a discovery path has changed on the server (docs/internals/bulk-operations.md#discovery).
   */
  #discovered(path: string): void {
    if (path.startsWith(OFFER_PATH_PREFIX))
      this.#replyBytesMax = Math.min(Number(path.slice(OFFER_PATH_PREFIX.length)), 0x7fff_ffff);
    else if (KEEPER_DIALECT_PATHS.includes(path)) {
      this.#isKeeperDialect = true;
      this.#replyBytesMax = 0;
    }
  }

  add(path: string, bits: number): void {
    if (path.length > WATCH_PATH_CHARS_MAX || this.#watches.bytes > this.#watchBytesMax) this.pin();
    if (!this.isPinned) this.#watches.add(path, bits);
  }

  remove(path: string, bits: number): void {
    this.#watches.remove(path, bits);
  }

  #keepCredential(frame: Uint8Array): void {
    const credentials = this.#credentials;
    const record = frame.subarray(REQUEST_HEADER_BYTES);
    if (credentials.some((known) => known.subarray(REQUEST_HEADER_BYTES).equals(record))) return;
    credentials.push(unpooledCopy(frame));
    if (credentials.reduce((sum, { length }) => sum + length, 0) > CREDENTIAL_BYTES_MAX) this.pin();
  }

  /** The auth packets that a server has accepted. */
  get credentials(): readonly Uint8Array[] {
    return this.#credentials;
  }

  /** Counts a move that begins. Returns false if too many in a row have brought no reply. */
  countMove(): boolean {
    this.#fruitlessMoves = this.isQuiet ? 0 : this.#fruitlessMoves + 1;
    return this.#fruitlessMoves <= FRUITLESS_MOVES_MAX;
  }

  /** Describes the connection to the next server, credentials first. Watches go in frames of at most `frameBytesMax`. */
  encodeResume(frameBytesMax: number): Uint8Array {
    const out = new JuteWriter();
    for (const frame of this.credentials) out.writeBuffer(frame);
    this.#repeated = new Map();
    for (const key of this.#partial.map(keyOf)) this.#repeated.set(key, (this.#repeated.get(key) ?? 0) + 1);
    this.#writeWatches(out, Math.min(frameBytesMax, WATCH_FRAME_BYTES));
    // The next server needs the requests up to the last write, to find out which writes have been committed. The
    // requests after it cannot have had an effect, so they are simply sent again after the replay.
    const requests = [...this.#sent];
    for (const { frame, kind } of requests.slice(0, requests.findLastIndex(isWrite) + 1)) {
      const type = intAt(frame, 4);
      const needsRecord = kind !== "write" || type === OpCode.multi || type === OpCode.createIfNotExists;
      out.writeBuffer(needsRecord ? frame : frame.subarray(0, REQUEST_HEADER_BYTES));
    }
    const frame = moveFrame(MoveRequest.resume);
    const { position } = this;
    Resume.write(frame, {
      position,
      isKeeperDialect: this.#isKeeperDialect,
      replyBytesMax: this.#replyBytesMax,
    });
    out.writeBuffer(frame.bytes());
    return out.bytes();
  }

  #writeWatches(out: JuteWriter, frameBytesMax: number): void {
    const frame = moveFrame(MoveRequest.watches);
    const headerBytes = frame.length;
    for (const [path, bits] of this.#watches.entries()) {
      if (frame.length > headerBytes && frame.length + 5 + 3 * path.length > frameBytesMax) {
        out.writeBuffer(frame.bytes());
        frame.reset(headerBytes);
      }
      frame.writeByte(bits);
      frame.writeString(path);
    }
    if (frame.length > headerBytes) out.writeBuffer(frame.bytes());
  }

  /**
   * What is still pending after the replay, as whole frames. Pings go first, because the application has already waited
   * for the move, and could time out behind a slow write.
   */
  encodePending(): Uint8Array {
    const out = new JuteWriter();
    for (const { frame } of [...this.#pings, ...this.#sent]) out.writeBuffer(frame);
    return out.bytes();
  }

  /** For the simulator and tests. @throws InvariantError */
  checkInvariants(): void {
    const requests = [...this.#sent, ...this.#pings];
    const bytes = requests.reduce((sum, { frame }) => sum + frame.length, 0);
    invariant(bytes === this.bytes, "the size of the pending requests is miscounted");
    if (this.isPinned) {
      invariant(bytes + this.watchBytes === 0, "a pinned connection is still tracked");
      return;
    }
    for (const [kind, count] of Object.entries(this.#pending))
      invariant(
        requests.filter((each) => each.kind === kind).length === count,
        () => `${kind} requests are miscounted`,
      );
    invariant(requests.findLastIndex(({ kind }) => kind === "login") <= 0, "a login step follows a request");
  }
}

function isWrite({ kind }: SentRequest): boolean {
  return kind === "write";
}

function keyOf({ type, path }: SeenEvent): string {
  return `${type} ${path}`;
}

function moveFrame(request: number): JuteWriter {
  const frame = new JuteWriter();
  frame.writeInt(MOVE_XID);
  frame.writeInt(MOVE_OPCODE);
  frame.writeInt(request);
  return frame;
}
