// The packets of a leadership transfer (docs/internals/leader-changes.md#leadership-transfer). Only Menagerie servers
// get them. They are sent in this order:
// 1. TRANSFER, if an operator has asked a learner: that learner passes the request to its leader.
// 2. SUCCESSION: the leader offers the leadership to its followers, and each replies with the same packet type.
// 3. HANDOVER: the leader names its successor, and ends its role. If it names none, it replies to TRANSFER instead.
import { JuteReader } from "../../../protocol/jute-reader.ts";
import { JuteWriter } from "../../../protocol/jute-writer.ts";
import { ZXID_NONE, type Zxid } from "../../../protocol/zxid.ts";
import { encodeBare, encodeWithData, PacketType, requireData } from "../packets.ts";
import type { DurablePacket, Packet } from "../peer-io.ts";

/** Asks a follower whether it is ready for a change of leader. */
export const SUCCESSION_OFFER: Packet = encodeBare(PacketType.SUCCESSION, ZXID_NONE);

/** The index is the number that is sent. `unreachable` means that no quorum could recently connect to the follower. */
const IMPAIRMENTS = [undefined, "slowDisk", "unreachable"] as const;

/** Why a follower should lead only on request, or as the last resort. */
export type Impairment = NonNullable<(typeof IMPAIRMENTS)[number]>;

/** A follower's reply to the offer. */
export interface SuccessionReply {
  /** Whether it is willing to lead. */
  readonly isAvailable: boolean;
  /**
   * Whether its own `preferredLeaders` lets it remain the leader. Members with different lists could otherwise keep
   * handing over to each other.
   */
  readonly wouldStay: boolean;
  readonly impairment?: Impairment | undefined;
}

/** Encodes the reply to the offer. It waits for the follower's log, so a follower that lags replies late. */
export function encodeSuccessionReply({
  isAvailable,
  wouldStay,
  impairment,
}: SuccessionReply): DurablePacket {
  const data = Uint8Array.of(isAvailable ? 1 : 0, wouldStay ? 1 : 0, IMPAIRMENTS.indexOf(impairment));
  return encodeWithData(PacketType.SUCCESSION, ZXID_NONE, data) as unknown as DurablePacket;
}

/** Only the first byte is required. @throws JuteError if the data is missing */
export function decodeSuccessionReply(data: Uint8Array | null): SuccessionReply {
  return {
    isAvailable: new JuteReader(requireData(data)).readBoolean(),
    wouldStay: data![1] !== 0,
    impairment: IMPAIRMENTS[data![2] ?? 0],
  };
}

/** Encodes a HANDOVER. `zxid` is the leader's last txn. */
export function encodeSuccessor(zxid: Zxid, successor: number): Packet {
  const writer = new JuteWriter(8);
  writer.writeLong(successor);
  return encodeWithData(PacketType.HANDOVER, zxid, writer.bytes());
}

/** Returns the successor's id. @throws JuteError if the data is too short */
export function decodeSuccessor(data: Uint8Array | null): number {
  return new JuteReader(requireData(data)).readLong();
}

/** Encodes a learner's request for a leader transfer. */
export function encodeTransferRequest(successor: number | undefined): Packet {
  const writer = new JuteWriter(8);
  writer.writeLong(successor ?? -1);
  return encodeWithData(PacketType.TRANSFER, ZXID_NONE, writer.bytes());
}

/** Returns the requested successor, or undefined for any. @throws JuteError if the data is too short */
export function decodeTransferRequest(data: Uint8Array | null): number | undefined {
  const successor = new JuteReader(requireData(data)).readLong();
  return successor < 0 ? undefined : successor;
}

/**
 * The leader's reply to a learner's request for a transfer, if no HANDOVER follows:
 * - `rejected`: the leader has not attempted a transfer, and continues to lead.
 * - `failed`: it has aborted the attempt, and continues to lead.
 * - `elected`: it cannot name a successor, and steps down so that an election chooses one.
 */
export interface TransferReply {
  readonly outcome: (typeof REPLY_OUTCOMES)[number];
  readonly reason: string;
}

const REPLY_OUTCOMES = ["rejected", "failed", "elected"] as const;

export function encodeTransferReply({ outcome, reason }: TransferReply): Packet {
  const writer = new JuteWriter(128);
  writer.writeInt(REPLY_OUTCOMES.indexOf(outcome));
  writer.writeString(reason);
  return encodeWithData(PacketType.TRANSFER, ZXID_NONE, writer.bytes());
}

/** @throws JuteError if the data is malformed */
export function decodeTransferReply(data: Uint8Array | null): TransferReply {
  const reader = new JuteReader(requireData(data));
  return { outcome: REPLY_OUTCOMES[reader.readInt()] ?? "failed", reason: reader.readString() ?? "" };
}
