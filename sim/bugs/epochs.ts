import { PacketType } from "../../src/core/zab/packets.ts";
import { PeerContext } from "../../src/core/zab/peer-context.ts";
import type { PeerInput } from "../../src/core/zab/peer-io.ts";
import { epochOf, makeZxid } from "../../src/protocol/zxid.ts";
import type { PeerMutation } from "../observe/peer-hooks.ts";
import { epochBeforeLog } from "./early-acks.ts";
import { withInt, withLong } from "./packet-bytes.ts";

const LOOKING = 0;
const FOLLOWING = 1;

/** S1: a new leader reuses its last accepted epoch, which may be another leader's, instead of taking the next. */
export function acceptedEpochLedAgain(): () => void {
  const { event } = PeerContext.prototype;
  PeerContext.prototype.event = function (this: PeerContext, what) {
    // The Leader object is created right after this event, and it increments the epoch.
    const isElected = what.kind === "roleChanged" && what.state === "leading";
    if (isElected && this.acceptedEpoch > 0) this.acceptedEpoch--;
    event.call(this, what);
  };
  return () => {
    PeerContext.prototype.event = event;
  };
}

/**
 * S1: a leader does not exceed its followers' accepted epoch, and counts followers that accepted that epoch from
 * another leader.
 */
export function epochLedTwice(): PeerMutation {
  return {
    step(input, peer): readonly PeerInput[] {
      if (input.kind !== "packet" || input.link < 0) return [input];
      const { packet } = input;
      if (packet.type === PacketType.FOLLOWERINFO) {
        const zxid = makeZxid(Math.max(0, epochOf(packet.zxid) - 1), 0);
        return [{ ...input, packet: { ...packet, zxid } }];
      }
      if (packet.type !== PacketType.ACKEPOCH || packet.data === null) return [input];
      if (new DataView(packet.data.buffer, packet.data.byteOffset).getInt32(0) !== -1) return [input];
      return [{ ...input, packet: { ...packet, data: withInt(packet.data, 0, peer.currentEpoch) } }];
    },
  };
}

/**
 * ZOOKEEPER-1732, -1818: a follower keeps reporting the epoch from the election, while its leader reports the new
 * epoch.
 */
export function voteNotUpdated(): PeerMutation {
  const EPOCH_AT = 28;
  let elected = 0n;
  return {
    ready: (ready) => ({
      ...ready,
      notify: ready.notify.map(({ to, payload }) => {
        const view = new DataView(payload.buffer, payload.byteOffset, payload.length);
        const state = view.getInt32(0);
        if (state === LOOKING) elected = view.getBigInt64(EPOCH_AT);
        return { to, payload: state === FOLLOWING ? withLong(payload, EPOCH_AT, Number(elected)) : payload };
      }),
    }),
  };
}

/** F67, quorum-protocol 3.15: an observer stores the epoch before the txns of the sync. */
export function observerEpochBeforeLog(): PeerMutation {
  const { ready } = epochBeforeLog();
  return { ready: (now, peer) => (peer.state === "observing" ? ready!(now, peer) : now) };
}

/** S23: a server activates a proposed configuration before it is committed. */
export function actsOnProposedConfiguration(): PeerMutation {
  return {
    ready(ready) {
      const lastSeen = ready.memberships?.lastSeen;
      if (lastSeen === undefined || lastSeen === null) return ready;
      return { ...ready, memberships: { committed: lastSeen, lastSeen: null } };
    },
  };
}
