import { Buffer } from "node:buffer";
import { encodeAbstention } from "../../../core/election/notification.ts";
import { ZXID_NONE, type Zxid } from "../../../protocol/zxid.ts";

/** The most bytes of records in one reply. A notification may have twice as many. */
export const SERVED_BYTES_MAX = 256 * 1024;

/**
 * The kinds of messages, by their number on the wire. The first two are requests: the sender is certainly `damaged`, or
 * it is `doubtful` because a power failure could explain its log too. The last three belong to `safety/`.
 */
const KINDS = ["damaged", "doubtful", "records", "lineage", "objection", "halted"] as const;

/** A request for log records, or its reply. It travels at the end of an election notification (zab.md, Repair). */
export interface RepairMessage {
  readonly kind: (typeof KINDS)[number];
  /** The records above this zxid are meant. It is -1 if records would not help. */
  readonly after: Zxid;
  /** How many of their bytes the damaged member has already. A large record takes several replies. */
  readonly skip: number;
  /** The records of a reply, {@link encodeReadable} in a request, a lineage, or the epoch of an objection. */
  readonly bytes: Uint8Array;
}

/** An ordinary notification ends with the text of a configuration, which never has a zero byte. */
const MAGIC = Buffer.from("\0repair1", "latin1");
const [LENGTH_AT, KIND_AT, AFTER_AT, SKIP_AT, MAGIC_AT] = [0, 4, 8, 16, 20];
const VERSION_AT = 36;
const FOOTER_BYTES = MAGIC_AT + MAGIC.length;

/** Appends a message to a notification. Servers that do not know such messages ignore the extra bytes. */
export function withRepairMessage(notification: Uint8Array, message: RepairMessage): Uint8Array {
  const footer = Buffer.alloc(FOOTER_BYTES);
  footer.writeUInt32BE(message.bytes.length, LENGTH_AT);
  footer.writeUInt32BE(KINDS.indexOf(message.kind), KIND_AT);
  footer.writeBigInt64BE(BigInt(message.after), AFTER_AT);
  footer.writeUInt32BE(message.skip, SKIP_AT);
  footer.set(MAGIC, MAGIC_AT);
  return Buffer.concat([notification, message.bytes, footer]);
}

/** Encodes the reply of server `sid` to a request. */
export function encodeDonatedRecords(sid: number, request: RepairMessage, bytes: Uint8Array): Uint8Array {
  return encodeStandalone(sid, { ...request, kind: "records", bytes });
}

/** Encodes a message of server `sid` after a notification that no election counts. */
export function encodeStandalone(sid: number, message: RepairMessage): Uint8Array {
  return withRepairMessage(asVersion1(encodeAbstention(sid)), message);
}

/** Version 1 of a notification has no configuration, so nobody mistakes the bytes that follow for one. */
export function asVersion1(notification: Uint8Array): Uint8Array {
  const bytes = Buffer.from(notification.subarray(0, VERSION_AT + 4));
  bytes.writeInt32BE(1, VERSION_AT);
  return bytes;
}

/** Encodes the last txn that a damaged member can read, and the last of them that it knows to be committed. */
export function encodeReadable(readable: Zxid, committed: Zxid): Uint8Array {
  const bytes = Buffer.alloc(16);
  bytes.writeBigInt64BE(BigInt(readable), 0);
  bytes.writeBigInt64BE(BigInt(committed), 8);
  return bytes;
}

/** Returns the last txn that the sender of a request can read, or -1 if it does not say. */
export function readableIn({ bytes }: RepairMessage): Zxid {
  return zxidAt(bytes, 0);
}

/** Returns the last readable txn that the sender of a request knows to be committed, or -1 if it does not say. */
export function committedIn({ bytes }: RepairMessage): Zxid {
  return zxidAt(bytes, 8);
}

function zxidAt(bytes: Uint8Array, at: number): Zxid {
  return bytes.length >= at + 8 ? (Number(Buffer.from(bytes).readBigInt64BE(at)) as Zxid) : ZXID_NONE;
}

/** Returns the message at the end of a notification, or undefined if there is no valid one. */
export function repairMessageIn(payload: Uint8Array): RepairMessage | undefined {
  const end = payload.length - FOOTER_BYTES;
  if (end < 0 || !MAGIC.equals(payload.subarray(end + MAGIC_AT))) return undefined;
  const footer = Buffer.from(payload.subarray(end));
  const length = footer.readUInt32BE(LENGTH_AT);
  const kind = KINDS[footer.readUInt32BE(KIND_AT)];
  const after = Number(footer.readBigInt64BE(AFTER_AT)) as Zxid;
  if (length > end || kind === undefined || !Number.isSafeInteger(after + 1)) return undefined;
  return { kind, after, skip: footer.readUInt32BE(SKIP_AT), bytes: payload.subarray(end - length, end) };
}
