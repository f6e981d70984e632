import { FrameReader } from "../../src/protocol/frame.ts";
import { decodeConnectRequest, decodeConnectResponse } from "../../src/protocol/handshake.ts";
import { JuteReader } from "../../src/protocol/jute-reader.ts";
import { intAt, MOVE_XID, MoveIntent, MoveRequest, moveIntentOf } from "../../src/protocol/move-wire.ts";
import { OpCode } from "../../src/protocol/opcode.ts";
import { GetDataResponse, MultiHeader } from "../../src/protocol/records/proto.ts";
import type { Zxid } from "../../src/protocol/zxid.ts";
import { ZXID_ZERO, zxidFromHalves } from "../../src/protocol/zxid.ts";

const FRAME_MAX = 0x7fffffff;
const REQUEST_HEADER_BYTES = 8;
const REPLY_HEADER_BYTES = 16;

/** A server's response to a ConnectRequest. Sessions are identified by their keys, and undefined means none. */
export interface ConnectExchange {
  readonly requested: { readonly session: string | undefined; readonly allowsReadOnly: boolean };
  /** The session that was granted, or undefined if the server reported it as expired. */
  readonly session: string | undefined;
  readonly isReadOnly: boolean;
}

/** A server's reply to a request. */
export interface SeenReply {
  readonly session: string;
  /** The id of the connection. */
  readonly connection: number;
  readonly xid: number;
  /** The request's opcode. */
  readonly op: number;
  readonly err: number;
  /** The last zxid that the server had applied. */
  readonly zxid: Zxid;
  /** For getData, the mzxid of the znode. */
  readonly mzxid: Zxid | undefined;
  readonly isReadOnly: boolean;
  /** The latest write that any client had seen acknowledged when the request was sent. */
  readonly acknowledgedBefore: Zxid;
}

/** The role in which a server replies: as an ensemble member, in read-only mode, or to a four-letter word. */
export type ServingMode = "member" | "read-only" | "word";

export interface ExchangeHandlers {
  connectReplied(exchange: ConnectExchange): void;
  replied(reply: Omit<SeenReply, "connection">): void;
  lastAcknowledged(): Zxid;
}

/** Decodes both directions of one client connection and pairs each reply with its request. */
export class ClientExchange {
  /** The xids of the SASL requests. Their replies carry zxid 0, as in Apache. */
  readonly saslXids = new Set<number>();
  /** Whether this is the temporary session of a `RollbackCheck`, whose replies the application never sees. */
  isRollbackCheck = false;
  readonly #handlers: ExchangeHandlers;
  readonly #requests = new FrameReader(FRAME_MAX);
  readonly #replies = new FrameReader(FRAME_MAX);
  readonly #pending = new Map<number, Pick<SeenReply, "op" | "acknowledgedBefore">>();
  #requested: ConnectExchange["requested"] | undefined;
  #exchange: ConnectExchange | undefined;
  #servingMode: ServingMode = "member";
  /** Whether the requests are those that a moving session has already sent to another server, at an unknown time. */
  #isArriving = false;

  constructor(handlers: ExchangeHandlers) {
    this.#handlers = handlers;
  }

  get servingMode(): ServingMode {
    return this.#servingMode;
  }

  /** Consumes bytes that the client sent. */
  request(bytes: Uint8Array): void {
    if (this.#servingMode === "word") return;
    if (this.#requested === undefined && isWord(bytes)) {
      this.#servingMode = "word";
      return;
    }
    this.#requests.push(Buffer.from(bytes));
    for (let frame = this.#requests.next(); frame !== undefined; frame = this.#requests.next()) {
      if (this.#requested === undefined) {
        const { record } = decodeConnectRequest(frame);
        const session = record.sessionId.isZero() ? undefined : record.sessionId.key;
        this.#requested = { session, allowsReadOnly: record.readOnly };
        this.#isArriving = moveIntentOf(record, frame) === MoveIntent.move;
      } else if (frame.readInt32BE(0) === MOVE_XID) {
        if (frame.readInt32BE(8) === MoveRequest.resume) this.#isArriving = false;
      } else {
        const xid = frame.readInt32BE(0);
        const op = frame.readInt32BE(4);
        this.#pending.set(xid, {
          op,
          acknowledgedBefore: this.#isArriving ? ZXID_ZERO : this.#handlers.lastAcknowledged(),
        });
        if (op === OpCode.sasl) this.saslXids.add(xid);
        if (op === OpCode.multi && checksRoot(frame)) this.isRollbackCheck = true;
      }
    }
  }

  /** Consumes bytes that the server sent. */
  reply(bytes: Uint8Array): void {
    if (this.#servingMode === "word") return;
    this.#replies.push(Buffer.from(bytes));
    for (let frame = this.#replies.next(); frame !== undefined; frame = this.#replies.next()) {
      if (this.#exchange === undefined) this.#handshake(frame);
      else this.#take(this.#exchange, frame);
    }
  }

  #handshake(frame: Uint8Array): void {
    // A server that takes no moves declines the handshake with a notice.
    if (intAt(frame, 0) === MOVE_XID) return;
    const { record } = decodeConnectResponse(frame);
    const session = record.timeOut <= 0 || record.sessionId.isZero() ? undefined : record.sessionId.key;
    this.#exchange = { requested: this.#requested!, session, isReadOnly: record.readOnly };
    if (record.readOnly) this.#servingMode = "read-only";
    this.#handlers.connectReplied(this.#exchange);
  }

  #take({ session, isReadOnly }: ConnectExchange, frame: Buffer): void {
    const xid = frame.readInt32BE(0);
    const request = this.#pending.get(xid);
    this.#pending.delete(xid);
    if (session === undefined || request === undefined) return;
    const { op, acknowledgedBefore } = request;
    const err = frame.readInt32BE(12);
    this.#handlers.replied({
      session,
      xid,
      op,
      acknowledgedBefore,
      err,
      zxid: zxidFromHalves(frame.readInt32BE(4), frame.readInt32BE(8)),
      mzxid: op === OpCode.getData && err === 0 ? mzxidIn(frame) : undefined,
      isReadOnly,
    });
  }
}

function mzxidIn(frame: Uint8Array): Zxid {
  return GetDataResponse.read(new JuteReader(frame.subarray(REPLY_HEADER_BYTES))).stat.mzxid;
}

/** Detects a four-letter word. A frame length would start with a zero byte instead of a letter. */
function isWord(bytes: Uint8Array): boolean {
  return bytes.length >= 4 && bytes.subarray(0, 4).every((byte) => byte >= 0x61 && byte <= 0x7a);
}

/** Whether a multi begins with a check of the root, which no workload sends. */
function checksRoot(frame: Uint8Array): boolean {
  const reader = new JuteReader(frame.subarray(REQUEST_HEADER_BYTES));
  return MultiHeader.read(reader).type === OpCode.check && reader.readString() === "/";
}
