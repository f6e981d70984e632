import { PacketType } from "../../src/core/zab/packets.ts";
import { epochOf, makeZxid } from "../../src/protocol/zxid.ts";
import type { Checker, Facts, Observation } from "../observe/observation.ts";

const DECIDES: ReadonlySet<number> = new Set([
  PacketType.COMMIT,
  PacketType.INFORM,
  PacketType.COMMITANDACTIVATE,
  PacketType.INFORMANDACTIVATE,
]);

/** Sync packets that carry the zxid of the last committed txn. */
const SYNCS_TO: ReadonlySet<number> = new Set([PacketType.DIFF, PacketType.SNAP]);

/**
 * S2, S4, S6, S7: committed txns form one append-only chain.
 *
 * A COMMIT after NEWLEADER commits its txn. A COMMIT before NEWLEADER only transfers the leader's history, which is
 * committed once a quorum has it, as shown by the first UPTODATE. A write acknowledged to a client is committed too.
 */
export class CommittedOrder implements Checker {
  readonly name = "committed-order";
  readonly kinds = ["sent", "acknowledged"] as const;
  /** Epoch by link, from NEWLEADER on. */
  readonly #epochs = new Map<number, number>();

  see(seen: Observation, facts: Facts): string | undefined {
    if (seen.kind === "acknowledged") {
      const contradiction = facts.commit(seen.zxid);
      return contradiction && `${seen.client} was told that its write is done: ${contradiction}`;
    }
    if (seen.kind !== "sent" || !seen.isFromLeader) return undefined;
    const { link, packet } = seen;
    const { type, zxid } = packet;
    if (type === PacketType.NEWLEADER) {
      const epoch = epochOf(zxid);
      this.#epochs.set(link.id, epoch);
      const { lastZxid } = facts.durable(link.leader);
      // When a learner joins late, the leader's log no longer shows where the epoch began.
      if (link.isRelayed || epochOf(lastZxid) >= epoch) return undefined;
      const contradiction = facts.history.begin(epoch, lastZxid);
      return contradiction && `leader ${link.leader}: ${contradiction}`;
    }
    const epoch = this.#epochs.get(link.id);
    if (epoch === undefined) {
      // A leader that is a quorum by itself commits without sending packets, so its commits first show up in a later
      // sync. This holds only for txns of its own epoch, because its initial history may include a reconfig that needs
      // other servers too.
      const isOfItsEpoch = epochOf(zxid) === facts.durable(link.leader).accepted;
      const isAlone = SYNCS_TO.has(type) && !link.isRelayed && facts.rule.isQuorum([link.leader]);
      const isDecided = isAlone && isOfItsEpoch;
      const contradiction = isDecided ? facts.commit(zxid) : undefined;
      return contradiction && `leader ${link.leader}: ${contradiction}`;
    }
    if (type !== PacketType.UPTODATE && !DECIDES.has(type)) return undefined;
    const contradiction = facts.commit(type === PacketType.UPTODATE ? makeZxid(epoch, 0) : zxid);
    return contradiction && `leader ${link.leader}: ${contradiction}`;
  }
}
