import { PacketType } from "../../src/core/zab/packets.ts";
import { epochOf, ZXID_ZERO } from "../../src/protocol/zxid.ts";
import type { Checker, Facts, Observation } from "../observe/observation.ts";
import { show } from "../observe/txn-history.ts";

/**
 * S12, S18: a learner stores an epoch before it sends ACKEPOCH, its acceptance counts for only one leader, and the
 * ACKEPOCH carries its true last zxid.
 */
export class AckEpoch implements Checker {
  readonly name = "ack-epoch";
  readonly kinds = ["sent", "emptied"] as const;
  readonly #offered = new Map<number, number>();
  readonly #counted = new Set<string>();

  see(seen: Observation, facts: Facts): string | undefined {
    if (seen.kind === "emptied")
      for (const key of this.#counted) if (key.startsWith(`${seen.server}/`)) this.#counted.delete(key);
    if (seen.kind !== "sent") return undefined;
    const { link, packet } = seen;
    if (packet.type === PacketType.LEADERINFO) {
      const epoch = epochOf(packet.zxid);
      this.#offered.set(link.id, epoch);
      const { accepted = 0 } = facts.durable(link.leader);
      if (accepted !== epoch) return `leader ${link.leader} offers epoch ${epoch}, its disk says ${accepted}`;
    }
    if (packet.type !== PacketType.ACKEPOCH || seen.isFromLeader) return undefined;
    const who = `server ${link.learner}`;
    const epoch = this.#offered.get(link.id);
    if (epoch === undefined) return `${who} accepts an epoch that nobody offered`;
    const { accepted = 0, current = 0, lastZxid, isDamaged } = facts.durable(link.learner);
    if (accepted < epoch) return `${who} accepts epoch ${epoch}, its disk says ${accepted}`;
    const claimed = new DataView(packet.data!.buffer, packet.data!.byteOffset).getInt32(0);
    const end = packet.zxid;
    // A learner that cannot perform the leader's TRUNC may report zxid 0 to get a full sync, provided that its ACKEPOCH
    // does not count towards the quorum.
    if (claimed === -1 && end === ZXID_ZERO) return undefined;
    // A damaged learner reports 0 too. The `repair` checker decides whether it may count.
    const requestsSnapshot = isDamaged === true && end === ZXID_ZERO;
    if (
      !requestsSnapshot &&
      end !== lastZxid &&
      facts.history.resolve(end) !== facts.history.resolve(lastZxid)
    ) {
      return `${who} says that its history ends with ${show(end)}, on its disk it ends with ${show(lastZxid)}`;
    }
    if (claimed === -1) return undefined;
    if (claimed !== current) return `${who} says that its epoch is ${claimed}, its disk says ${current}`;
    const key = `${link.learner}/${epoch}`;
    if (this.#counted.has(key)) return `${who} counts for two leaders of epoch ${epoch}`;
    this.#counted.add(key);
    return undefined;
  }
}
