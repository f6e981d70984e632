import { Buffer } from "node:buffer";
import { encodeAbstention } from "../../../core/election/notification.ts";
import { int, long, record } from "../../../protocol/record.ts";
import { ZXID_NONE, type Zxid } from "../../../protocol/zxid.ts";

/**
 * The kinds of messages, in the order of their numbers on the wire.
 * - `damaged`: a request for log records from a member that has certainly lost some.
 * - `doubtful`: the same request from a member whose damage may be harmless, for example a torn write.
 * - `records`: the reply to either request.
 * - `lineage`: a summary of the sender's history, which comes with its vote (`VoteScreen`).
 * - `objection`: the sender has committed txns that the history of an epoch lacks (`SafetyHalt`).
 * - `halted`: the sender has stopped serving because of that objection.
 */
const KINDS = ["damaged", "doubtful", "records", "lineage", "objection", "halted"] as const;

/**
 * A request for log records, its reply, or a message of `safety/`. It travels at the end of an election notification
 * (docs/internals/repair.md#repair-messages).
 */
export interface RepairMessage {
  readonly kind: (typeof KINDS)[number];
  /** A request asks for the records after this zxid, and its reply repeats it. It is -1 if no records are wanted. */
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
/**
 * Every repair message ends with these bytes. An ordinary notification cannot, because it ends with the text of a
 * configuration, which never has a zero byte.
 */
const MAGIC = Buffer.from("\0repair1", "latin1");
/** The offset of the version field in an election notification. */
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

/**
 * Converts a notification to version 1, which has no configuration, so that no receiver mistakes the bytes that follow
 * for one.
 */
export function asVersion1(notification: Uint8Array): Uint8Array {
  const bytes = Buffer.from(notification.subarray(0, VERSION_AT + 4));
  bytes.writeInt32BE(1, VERSION_AT);
  return bytes;
}

/** Returns the claim of a request. A zxid that is missing from it is -1. */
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
