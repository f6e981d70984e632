import { unpooledCopy } from "../../base/unpooled-copy.ts";
import {
  decodeConnectRequest,
  decodeConnectResponse,
  PASSWORD_BYTES,
  writeConnectResponse,
} from "../../protocol/handshake.ts";
import { JuteError } from "../../protocol/jute-reader.ts";
import { JuteWriter } from "../../protocol/jute-writer.ts";
import { encodeMoveHandshake, MoveIntent, moveIntentOf, moveOfferOf } from "../../protocol/move-wire.ts";
import { OpCode } from "../../protocol/opcode.ts";
import type { ConnectRequest, ConnectResponse } from "../../protocol/records/proto.ts";
import type { SessionId } from "../../protocol/session-id.ts";
import { ZXID_ZERO } from "../../protocol/zxid.ts";

const EMPTY = new Uint8Array(0);

/**
 * Handles the handshakes of a `SessionMover`. It marks the application's ConnectRequest, to ask the server whether the
 * session can move. A server that supports moves adds an *offer* to its ConnectResponse, which this class removes
 * before the application sees it. It also builds the handshake of each move
 * (docs/internals/session-moves.md#negotiation).
 */
export class Negotiation {
  /** The payload of the ConnectResponse for the application. */
  response: Uint8Array = EMPTY;
  /** What the application has asked for. */
  request: ConnectRequest | undefined;
  /** Whether the first server has offered moves. */
  isOffered = false;
  /** The current server's limit for a request. */
  frameBytesMax = 0;
  /** The number of handshakes without a reply. Each may still reach its server, and take the session there. */
  pendingHandshakes = 0;
  /** When the latest handshake was sent. */
  sentMs = 0;
  /** The payload of the ConnectRequest for the first server. */
  #firstRequest: Uint8Array = EMPTY;
  #hasReadOnlyByte = true;
  #session: ConnectResponse | undefined;

  get sessionId(): SessionId | undefined {
    return this.#session?.sessionId;
  }

  get timeoutMs(): number {
    return this.#session?.timeOut ?? 0;
  }

  /** Whether the application has asked for a new session, and no server has granted it yet. */
  get isCreating(): boolean {
    return this.#session === undefined && this.request?.sessionId.isZero() === true;
  }

  /** Forgets a session that the application has not been told of. */
  restart(): void {
    this.#session = undefined;
  }

  /** Returns the payload of the ConnectRequest that is sent now. */
  nextRequest(isMove: boolean, nowMs: number): Uint8Array {
    // An earlier request for a new session is not counted, because it can only create another session.
    this.pendingHandshakes = isMove || !this.request!.sessionId.isZero() ? this.pendingHandshakes + 1 : 1;
    this.sentMs = nowMs;
    if (!isMove) return this.#firstRequest;
    // A move sends no last zxid. The next server need not have caught up yet, because it replays only after it has
    // applied the txn that records this move.
    const request = { ...this.#session!, lastZxidSeen: ZXID_ZERO, readOnly: false };
    return encodeMoveHandshake(request, MoveIntent.move, this.#firstRequest);
  }

  /** Takes the application's first frame. @throws JuteError if it is not a ConnectRequest that can be relayed */
  requested(frame: Uint8Array): void {
    const { record, hasReadOnly } = decodeConnectRequest(frame);
    if (moveIntentOf(record, frame) === MoveIntent.move) throw new JuteError("a move through a relay");
    // ClickHouse Keeper rejects a handshake with extra fields, so the resumption of one of its sessions is sent
    // unchanged. Those sessions are recognised by their passwords, which are all zeros.
    const { sessionId, passwd } = record;
    const isMarked = sessionId.isZero() || (passwd?.length === PASSWORD_BYTES && passwd.some(Boolean));
    this.request = record;
    this.#hasReadOnlyByte = hasReadOnly;
    this.#firstRequest = isMarked ? encodeMoveHandshake(record, MoveIntent.negotiate, frame) : frame;
  }

  /**
   * Takes a server's first frame. The result is "offered" if the server has taken the session and offers moves, "plain"
   * if it has taken the session without that offer, and "rejected" if it has not taken the session.
   * @throws JuteError if the frame is not a ConnectResponse
   */
  replyReceived(frame: Uint8Array, isMove: boolean): "offered" | "plain" | "rejected" {
    const { record, hasReadOnly } = decodeConnectResponse(frame);
    this.pendingHandshakes--;
    const isRejected = record.timeOut <= 0 || record.sessionId.isZero();
    const offer = isRejected ? undefined : moveOfferOf(frame);
    this.frameBytesMax = offer ?? this.frameBytesMax;
    if (isMove) {
      if (isRejected || !record.sessionId.equals(this.sessionId!)) return "rejected";
      // The application relies on the timeout that the first server has granted, so the move cannot use a server that
      // grants another one.
      return offer !== undefined && record.timeOut === this.timeoutMs ? "offered" : "plain";
    }
    const writer = new JuteWriter(64);
    writeConnectResponse(writer, record, hasReadOnly && this.#hasReadOnlyByte);
    this.response = writer.bytes();
    this.isOffered = offer !== undefined;
    if (isRejected) return "rejected";
    this.#session = { ...record, passwd: unpooledCopy(record.passwd!) };
    return this.isOffered ? "offered" : "plain";
  }
}

/** Encodes a step of a SASL login. Any xid works, because no other request is in flight. */
export function saslFrame(token: Uint8Array): Uint8Array {
  const writer = new JuteWriter();
  writer.writeInt(1);
  writer.writeInt(OpCode.sasl);
  writer.writeBuffer(token);
  return writer.bytes();
}
