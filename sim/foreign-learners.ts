import { PacketType } from "../src/core/zab/packets.ts";
import type { PeerInput } from "../src/core/zab/peer-io.ts";
import { withInt } from "./bugs/packet-bytes.ts";
import type { FeatureContext } from "./features/feature.ts";
import type { PeerMutation } from "./observe/peer-hooks.ts";

/** The offset of the protocol version in a LearnerInfo, and the version that Apache's servers send. */
const VERSION_AT = 8;
const APACHE = 0x10000;

/** Makes a leader treat all learners as Apache servers, so that it uses none of Menagerie's protocol extensions. */
export function foreignLearners(): PeerMutation {
  return {
    step(input): readonly PeerInput[] {
      if (input.kind !== "packet") return [input];
      const { packet } = input;
      const isFirst = packet.type === PacketType.FOLLOWERINFO || packet.type === PacketType.OBSERVERINFO;
      if (!isFirst || packet.data === null) return [input];
      return [{ ...input, packet: { ...packet, data: withInt(packet.data, VERSION_AT, APACHE) } }];
    },
  };
}

/**
 * F52: a leader of Apache learners cannot move to a higher epoch, so a server that has accepted one waits for the next
 * election. If that explains all unserved servers, this restarts the leader, as their logs advise, and returns true.
 */
export function restartLeaderFor(
  unserved: readonly number[],
  { members, world, logEvent }: FeatureContext,
): boolean {
  const leader = members.find(({ isOn, peer }) => isOn && peer?.isServing && peer.leaderSid === peer.sid);
  if (leader === undefined || unserved.length === 0) return false;
  const epoch = leader.peer!.currentEpoch;
  const isKeptOut = (sid: number): boolean => {
    const { accepted = 0, current = 0 } = world.durable(sid);
    return accepted > epoch && current <= epoch;
  };
  if (!unserved.every(isKeptOut)) return false;
  logEvent("OPERATOR", `the leader ${leader.host} is restarted`);
  leader.kill();
  leader.start();
  return true;
}
