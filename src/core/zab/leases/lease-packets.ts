import { JuteReader } from "../../../protocol/jute-reader.ts";
import { JuteWriter } from "../../../protocol/jute-writer.ts";
import { ZXID_NONE } from "../../../protocol/zxid.ts";
import { encodeWithData, PacketType, requireData } from "../packets.ts";
import type { Packet } from "../peer-io.ts";
import { type LeaseTiming, readTiming, writeTiming } from "./lease-timing.ts";

/**
 * The data of LEASE, which is a leader's query or a follower's reply (`lease-rounds.ts`).
 *
 * A voter's *promise* to a member, its *holder*, means that the voter consents to no session expiry until that member
 * has reported its active sessions. A member with the promises of a quorum has an *extension*: a time in which it keeps
 * its clients connected without a confirmation from the leader. `lease-promises.ts` has the rules.
 */
export interface LeaseMessage {
  /** The number of the round, and its start on the leader's clock. The reply repeats both. */
  readonly round: number;
  readonly leaderMs: number;
  /**
   * A time on the follower's clock. In a query it is the end of the holders' extension, or 0 if there is none. In a
   * reply it is the current time, with which the leader converts that end to the follower's clock.
   */
  readonly followerMs: number;
  /** In a query, the members to which the follower must make a promise. In a reply, those to which it has one. */
  readonly holders: readonly number[];
  /** In a query, the members whose extension has been revoked or has ended, so that promises to them may end early. */
  readonly released: readonly number[];
  /** The sender's settings. */
  readonly timing: LeaseTiming | undefined;
}

export function encodeLease({
  round,
  leaderMs,
  followerMs,
  holders,
  released,
  timing,
}: LeaseMessage): Packet {
  const writer = new JuteWriter(64);
  for (const value of [round, leaderMs, followerMs]) writer.writeLong(Math.floor(value));
  for (const sids of [holders, released]) {
    writer.writeInt(sids.length);
    for (const sid of sids) writer.writeLong(sid);
  }
  writeTiming(writer, timing);
  return encodeWithData(PacketType.LEASE, ZXID_NONE, writer.bytes());
}

/** @throws JuteError if the data is malformed */
export function decodeLease(data: Uint8Array | null): LeaseMessage {
  const reader = new JuteReader(requireData(data));
  const round = reader.readLong();
  const leaderMs = reader.readLong();
  const followerMs = reader.readLong();
  return {
    round,
    leaderMs,
    followerMs,
    holders: readSids(reader),
    released: readSids(reader),
    timing: readTiming(reader),
  };
}

function readSids(reader: JuteReader): number[] {
  const sids: number[] = [];
  for (let left = reader.readInt(); left > 0; left--) sids.push(reader.readLong());
  return sids;
}
