import { Buffer } from "node:buffer";
import { encodeAbstention } from "../../../core/election/notification.ts";
import { int, long, record } from "../../../protocol/record.ts";
import { ZXID_NONE, type Zxid } from "../../../protocol/zxid.ts";

/**
 * The kinds of messages, by their number on the wire. The first two are requests: the sender is certainly `damaged`, or
 * it is `doubtful` because a power failure could explain its log too. The last three belong to `safety/`.
 */
const KINDS = ["damaged", "doubtful", "records", "lineage", "objection", "halted"] as const;

/**
 * A request for log records, its reply, or a message of `safety/`. It travels at the end of an election notification
 * (docs/internals/repair.md#repair-messages).
 */
export interface RepairMessage {
  readonly kind: (typeof KINDS)[number];
  /** The records above this zxid are meant. It is -1 if records would not help. */
  readonly after: Zxid;
  /** How many bytes of those records the damaged member has already. A large record takes several replies. */
  readonly skip: number;
  /** The records of a reply, a {@link Claim} in a request, a history, or the epoch of an objection. */
  readonly bytes: Uint8Array;
}

type Outgoing = Pick<RepairMessage, "kind" | "bytes"> & Partial<RepairMessage>;

/** The last txn that a damaged member can read, and the last of those that it knows to be committed. */
export const Claim = record("Claim", { readable: long, committed: long });
const Footer = record("Footer", { length: int, kind: int, after: long, skip: int });
/** An ordinary notification ends with the text of a configuration, which never has a zero byte. */
const MAGIC = Buffer.from("\0repair1", "latin1");
const VERSION_AT = 36;

/** Appends a message to a notification. Servers that do not know such messages ignore the extra bytes. */
export function withRepairMessage(notification: Uint8Array, message: Outgoing): Uint8Array {
  const { kind, after = ZXID_NONE, skip = 0, bytes } = message;
  const footer = Footer.encode({ length: bytes.length, kind: KINDS.indexOf(kind), after, skip });
  return Buffer.concat([notification, bytes, footer, MAGIC]);
}

/** Encodes a message of server `sid` after a notification that no election counts. */
export function encodeStandalone(sid: number, message: Outgoing): Uint8Array {
  return withRepairMessage(asVersion1(encodeAbstention(sid)), message);
}

/** Version 1 of a notification has no configuration, so nobody mistakes the bytes that follow for one. */
export function asVersion1(notification: Uint8Array): Uint8Array {
  const bytes = Buffer.from(notification.subarray(0, VERSION_AT + 4));
  bytes.writeInt32BE(1, VERSION_AT);
  return bytes;
}

/** Returns the claim of a request. A zxid that an earlier release does not send is -1. */
export function claimIn({ bytes }: RepairMessage): Record<"readable" | "committed", Zxid> {
  const { readable, committed } = Claim.decode(Buffer.concat([bytes, Buffer.alloc(Claim.bytesMin, 0xff)]));
  return { readable: readable as Zxid, committed: committed as Zxid };
}

/** Returns the message at the end of a notification, or undefined if there is no valid one. */
export function repairMessageIn(payload: Uint8Array): RepairMessage | undefined {
  const end = payload.length - Footer.bytesMin - MAGIC.length;
  if (end < 0 || !MAGIC.equals(payload.subarray(-MAGIC.length))) return undefined;
  const { length, kind, after, skip } = Footer.decode(payload.subarray(end));
  if (length < 0 || length > end || skip < 0 || !KINDS[kind] || !Number.isSafeInteger(after + 1))
    return undefined;
  return { kind: KINDS[kind], after: after as Zxid, skip, bytes: payload.subarray(end - length, end) };
}
