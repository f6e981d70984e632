import { PacketType } from "../../src/core/zab/packets.ts";
import { counterOf, epochOf, type Zxid } from "../../src/protocol/zxid.ts";
import type { Checker, Facts, Observation, ObservedLearnerLink } from "../observe/observation.ts";
import { show } from "../observe/txn-history.ts";

interface Sync {
  readonly link: ObservedLearnerLink;
  /** The zxids that the learner must store before it follows: the snapshot, then each committed txn of the sync. */
  wanted: Zxid[];
  epoch: number | undefined;
  isAcked: boolean;
  wasStored: boolean;
}

/**
 * S13: a learner stores the committed txns of its sync, then currentEpoch, and only then acknowledges NEWLEADER
 * (ZOOKEEPER-3911, -4643, -4646). It sends no other ACK before that one (ZOOKEEPER-4685).
 */
export class NewLeaderAck implements Checker {
  readonly name = "newleader-ack";
  readonly kinds = ["sent", "arrived", "linkClosed", "durable"] as const;
  readonly #syncs = new Map<number, Sync>();
  /** Closed links. A learner may still send on one until it notices, but those packets are never delivered. */
  readonly #closed = new Set<number>();

  see(seen: Observation, facts: Facts): string | undefined {
    if (seen.kind === "linkClosed") {
      this.#syncs.delete(seen.link.id);
      this.#closed.add(seen.link.id);
    }
    if ((seen.kind === "arrived" || seen.kind === "sent") && this.#closed.has(seen.link.id)) return undefined;
    if (seen.kind === "durable") return this.#seeDurable(seen.server, facts);
    // Take the learner's view: the leader's packets count when they arrive, and its own when they are sent.
    if (seen.kind === "arrived" && seen.isFromLeader) this.#collect(seen.link, seen.packet, facts);
    if (seen.kind !== "sent" || seen.isFromLeader || seen.packet.type !== PacketType.ACK) return undefined;
    const sync = this.#syncs.get(seen.link.id);
    if (sync === undefined || sync.isAcked) return undefined;
    const who = `server ${seen.link.learner}`;
    if (counterOf(seen.packet.zxid) !== 0)
      return `${who} acknowledges ${show(seen.packet.zxid)} before the leadership`;
    sync.isAcked = true;
    const epoch = epochOf(seen.packet.zxid);
    if (sync.epoch !== epoch)
      return `${who} acknowledges a leadership of epoch ${epoch} that was not announced`;
    const { current } = facts.durable(seen.link.learner);
    if (current !== epoch)
      return `${who} acknowledges epoch ${epoch}, currentEpoch on its disk is ${current}`;
    return this.#missing(sync, facts, `acknowledges epoch ${epoch}`);
  }

  #collect(
    link: ObservedLearnerLink,
    { type, zxid }: { readonly type: number; readonly zxid: Zxid },
    facts: Facts,
  ): void {
    let sync = this.#syncs.get(link.id);
    if (sync === undefined) {
      sync = { link, wanted: [], epoch: undefined, isAcked: false, wasStored: false };
      this.#syncs.set(link.id, sync);
    }
    if (sync.epoch !== undefined) {
      if (type === PacketType.NEWLEADER && epochOf(zxid) > sync.epoch) this.#resume(sync, zxid, facts);
      return;
    }
    if (type === PacketType.NEWLEADER) {
      sync.epoch = epochOf(zxid);
      // A learner that reconnects to the same leader has already stored the epoch.
      sync.wasStored = facts.durable(link.learner).current === sync.epoch;
    }
    if (type === PacketType.COMMIT || type === PacketType.COMMITANDACTIVATE || type === PacketType.SNAP) {
      sync.wanted.push(zxid);
    }
  }

  /** quorum-protocol 3.14: handles an epoch rollover on an open link, which follows all commits of the old epoch. */
  #resume(sync: Sync, zxid: Zxid, facts: Facts): void {
    const last = facts.history.resolve(zxid);
    sync.epoch = epochOf(zxid);
    sync.isAcked = false;
    sync.wasStored = facts.durable(sync.link.learner).current === sync.epoch;
    sync.wanted = last === undefined ? [] : [last];
  }

  #seeDurable(server: number, facts: Facts): string | undefined {
    for (const sync of this.#syncs.values()) {
      if (sync.link.learner !== server || sync.wasStored || sync.epoch === undefined) continue;
      if (facts.durable(server).current !== sync.epoch) continue;
      sync.wasStored = true;
      return this.#missing(sync, facts, `has stored currentEpoch ${sync.epoch}`);
    }
    return undefined;
  }

  #missing({ link, wanted }: Sync, facts: Facts, what: string): string | undefined {
    const disk = facts.durable(link.learner);
    const missing = wanted.find((zxid) => zxid > 0 && !disk.has(zxid));
    return missing && `server ${link.learner} ${what} and does not have ${show(missing)} on its disk`;
  }
}
