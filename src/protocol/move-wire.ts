// The extension by which a session moves between servers (docs/internals/session-moves.md).
import { Buffer } from "node:buffer";
import { OFFER_PATH_PREFIX } from "./bulk-discovery.ts";
import { encodeConnectRequest } from "./handshake.ts";
import { JuteWriter } from "./jute-writer.ts";
import { OpCode } from "./opcode.ts";
import { QUOTA_PATH } from "./path.ts";
import { boolean, int, record, type ValueOf, zxid } from "./record.ts";
import type { ConnectRequest } from "./records/proto.ts";
import { RULES_REPORT_PATH, WRITERS_REPORT_PATH } from "./rules.ts";
import { NO_SESSION } from "./session-id.ts";
import { ZXID_ZERO, type Zxid, zxidFromHalves } from "./zxid.ts";

/** "move" in ASCII. It is the opcode of the client's frames, and the tag of its field in a handshake's trailer. */
export const MOVE_OPCODE = 0x6d6f_7665;
/** The xid of all frames of the extension. */
export const MOVE_XID: number = -MOVE_OPCODE;

/** `negotiate` asks whether the session can move later. `move` continues a connection that has negotiated that. */
export const MoveIntent = { none: 0, negotiate: 1, move: 2 } as const;
export type MoveIntent = (typeof MoveIntent)[keyof typeof MoveIntent];

/** Servers ignore the password of a new session, whereas ClickHouse Keeper would reject a trailer. */
const NEW_SESSION_MARK = Buffer.from("menagerie-move-1");
const PROBE_MARK = Buffer.from("menagerie-move-?");
/** No server has reached this zxid, so those without the extension reject a probe and create no session. */
const PROBE_ZXID = Number.MAX_SAFE_INTEGER;
/** The sizes of both handshake records, with a password of 16 bytes and the readOnly byte. */
const REQUEST_BYTES = 45;
const RESPONSE_BYTES = 37;
/** A field of a trailer is a tag and a buffer. Ours holds one int. */
const FIELD_BYTES = 12;

/**
 * Encodes the payload of a ConnectRequest that uses the extension.
 * @param original the application's own ConnectRequest, whose other trailer fields are kept
 */
export function encodeMoveHandshake(
  request: ConnectRequest,
  intent: MoveIntent,
  original: Uint8Array,
): Uint8Array {
  const isNew = request.sessionId.isZero();
  const writer = new JuteWriter(REQUEST_BYTES + FIELD_BYTES);
  writer.writeRaw(encodeConnectRequest(isNew ? { ...request, passwd: NEW_SESSION_MARK } : request));
  if (!isNew) writeMoveTrailer(writer, intent);
  for (const field of trailerFields(original, REQUEST_BYTES))
    if (intAt(field, 0) !== MOVE_OPCODE) writer.writeRaw(field);
  return writer.bytes();
}

/** Returns what the ConnectRequest `request`, which was decoded from `payload`, asks for. */
export function moveIntentOf({ sessionId, passwd }: ConnectRequest, payload: Uint8Array): MoveIntent {
  if (sessionId.isZero())
    return passwd !== null && NEW_SESSION_MARK.equals(passwd) ? MoveIntent.negotiate : MoveIntent.none;
  const intent = trailerOf(payload, REQUEST_BYTES);
  return intent === MoveIntent.negotiate || intent === MoveIntent.move ? intent : MoveIntent.none;
}

/** Encodes the whole frame that asks a server whether it would take a moving session. */
export function encodeMoveProbe(): Uint8Array {
  const writer = new JuteWriter(4 + REQUEST_BYTES);
  writer.writeBuffer(
    encodeConnectRequest({
      protocolVersion: 0,
      lastZxidSeen: PROBE_ZXID as Zxid,
      // A member without a leader lets a handshake wait for a part of this, within its own bounds.
      timeOut: 0x7fff_ffff,
      sessionId: NO_SESSION,
      passwd: PROBE_MARK,
      readOnly: false,
    }),
  );
  return writer.bytes();
}

export function isMoveProbe({ sessionId, passwd }: ConnectRequest): boolean {
  return sessionId.isZero() && passwd !== null && PROBE_MARK.equals(passwd);
}

/** Decodes a whole frame if it accepts a probe. `journalStart` is the lowest position that the server can replay from. */
export function probeReplyOf(reply: Uint8Array): { journalStart: Zxid } | undefined {
  if (intAt(reply, 4) !== MOVE_XID || intAt(reply, 16) !== MoveNotice.ready) return undefined;
  return { journalStart: zxidFromHalves(intAt(reply, 8), intAt(reply, 12)) };
}

/** Whether a client's first frame, which may be malformed, uses the extension. */
export function hasMoveMarks(payload: Uint8Array): boolean {
  const password = passwordOf(payload);
  return (
    NEW_SESSION_MARK.equals(password) ||
    PROBE_MARK.equals(password) ||
    trailerOf(payload, REQUEST_BYTES) !== undefined
  );
}

function passwordOf(request: Uint8Array): Uint8Array {
  return request.subarray(REQUEST_BYTES - 1 - NEW_SESSION_MARK.length, REQUEST_BYTES - 1);
}

/** Turns the start of a client's stream, if it is a handshake that uses the extension, into an ordinary one. */
export function removeMoveMarks(stream: Buffer): void {
  const payload = stream.subarray(4, 4 + intAt(stream, 0));
  if (payload.length < REQUEST_BYTES) return;
  if (NEW_SESSION_MARK.equals(passwordOf(payload))) passwordOf(payload).fill(0);
  for (const field of trailerFields(payload, REQUEST_BYTES))
    if (intAt(field, 0) === MOVE_OPCODE) field.fill(0, 0, 4);
}

/** Appends our field to a handshake. Its value is the intent in a request, and `jute.maxbuffer` in a response. */
export function writeMoveTrailer(writer: JuteWriter, value: number): void {
  writer.writeInt(MOVE_OPCODE);
  writer.writeInt(4);
  writer.writeInt(value);
}

/** Returns the server's limit for a request if its ConnectResponse offers moves. */
export function moveOfferOf(payload: Uint8Array): number | undefined {
  return trailerOf(payload, RESPONSE_BYTES);
}

function trailerOf(payload: Uint8Array, at: number): number | undefined {
  for (const field of trailerFields(payload, at))
    if (intAt(field, 0) === MOVE_OPCODE && field.length === FIELD_BYTES) return intAt(field, 8);
  return undefined;
}

function* trailerFields(payload: Uint8Array, start: number): Iterable<Uint8Array> {
  for (let at = start; at + 8 <= payload.length;) {
    const end = at + 8 + intAt(payload, at + 4);
    if (end < at + 8 || end > payload.length) return;
    yield payload.subarray(at, end);
    at = end;
  }
}

/** Reads a big-endian int32. Bytes beyond the end count as 0. */
export function intAt(bytes: Uint8Array, at: number): number {
  return (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!;
}

/** The first int of a client's frame. `watches` is followed by pairs of modes and path, `resume` by {@link Resume}. */
export const MoveRequest = { watches: 1, resume: 2 } as const;

export const Resume = record("Resume", {
  /** The client has all watch events and all replies to writes up to this zxid. */
  position: zxid,
  /** The state that discovery reads have left in the connection. `replyBytesMax` is 0 for the default. */
  isKeeperDialect: boolean,
  replyBytesMax: int,
});
export type Resume = ValueOf<typeof Resume>;

/** The server's frames. Each is a ReplyHeader with this code in place of the error, followed by one int. */
export const MoveNotice = {
  /** The session can move. The zxid is its position, and the int is its lease in milliseconds, or 0. */
  position: 1,
  /** The replay is complete, and the zxid is the new position. */
  resumed: 2,
  /** This server cannot continue the session invisibly. The int is a {@link DeclineReason}. */
  declined: 3,
  /** The server is about to stop. */
  leave: 4,
  /** The application must see the next connection loss. */
  stay: 5,
  /** Replies to a probe: the server takes sessions whose position is at least the zxid. */
  ready: 6,
  /** The leader has rejected a write, because a handshake has given the session to another server. */
  displaced: 7,
  /** The server is running. The int is the longest time in milliseconds until it sends something again. */
  heartbeat: 8,
  /** The server has accepted a SASL login. In place of the int comes the user or full principal, as a string. */
  loggedIn: 9,
} as const;
export type MoveNotice = (typeof MoveNotice)[keyof typeof MoveNotice];

export const DeclineReason = { unavailable: 1, journal: 2, mismatch: 3, access: 4, size: 5 } as const;
export type DeclineReason = (typeof DeclineReason)[keyof typeof DeclineReason];

const DECLINED: readonly string[] = [
  "does not take moving sessions",
  "does not take moving sessions now",
  "no longer has the txns that the session has missed",
  "has txns of the session that are not those of its unanswered writes",
  "denies access to something that the session has missed",
  "has no room for the session's requests and watches",
];

/** Explains a `DeclineReason`, or 0 for a server without the extension. */
export function declinedBecause(reason: number): string {
  return DECLINED[reason] ?? DECLINED[0]!;
}

/** The size of a notice with its length. */
export const MOVE_NOTICE_BYTES = 24;

/** Appends a whole frame. */
export function writeMoveNotice(writer: JuteWriter, notice: MoveNotice, position: Zxid, value: number): void {
  writer.writeInt(MOVE_NOTICE_BYTES - 4);
  writer.writeInt(MOVE_XID);
  writer.writeZxid(position);
  writer.writeInt(notice);
  writer.writeInt(value);
}

/** Appends the whole frame of the notice `loggedIn`. */
export function writeLoginNotice(writer: JuteWriter, user: string): void {
  const start = writer.length;
  const name = Buffer.from(user);
  writeMoveNotice(writer, MoveNotice.loggedIn, ZXID_ZERO, name.length);
  writer.writeRaw(name);
  writer.setInt(start, writer.length - start - 4);
}

/** The part of its timeout for which a session counts as alive after a confirmed request. The rest is a margin. */
export const MOVE_LEASE: number = 11 / 12;

/** Reads of paths that begin like this cannot be rewound, because a server computes their results without a txn. */
export const COMPUTED_PATH_PREFIXES: readonly string[] = [
  OFFER_PATH_PREFIX,
  "/keeper/",
  `${QUOTA_PATH}/`,
  RULES_REPORT_PATH,
  WRITERS_REPORT_PATH,
];

/** Whether a server can execute this read as of an earlier zxid. A write is not sent while any other is pending. */
export function isRewindable(opcode: number): boolean {
  return (
    opcode === OpCode.getData ||
    opcode === OpCode.exists ||
    opcode === OpCode.getChildren ||
    opcode === OpCode.getChildren2 ||
    opcode === OpCode.sync
  );
}
