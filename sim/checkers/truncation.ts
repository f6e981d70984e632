import { PacketType } from "../../src/core/zab/packets.ts";
import { epochOf, type Zxid } from "../../src/protocol/zxid.ts";
import type { Checker, Facts, Observation, ObservedLearnerLink } from "../observe/observation.ts";
import { show } from "../observe/txn-history.ts";

const { COMMIT, COMMITANDACTIVATE, INFORM, INFORMANDACTIVATE, LEADERINFO, TRUNC } = PacketType;
const COMMITS: ReadonlySet<number> = new Set([COMMIT, COMMITANDACTIVATE, INFORM, INFORMANDACTIVATE]);

/**
 * S19: no learner receives a TRUNC that removes a committed txn.
 *
 * There is one exception. A stale leader may have a learner truncate, and then receive again, one of its own proposals
 * that only a later epoch has committed. That is safe because such a learner has not accepted the later epoch, so it
 * was not part of the quorum for that commit.
 */
export class Truncation implements Checker {
  readonly name = "truncation";
  readonly kinds = ["sent"] as const;
  /** The leader's epoch, by link. */
  readonly #epochs = new Map<number, number>();
  /** For each epoch, the last txn that its leader announced as committed. */
  readonly #reported = new Map<number, Zxid>();

  see(seen: Observation, facts: Facts): string | undefined {
    if (seen.kind !== "sent" || !seen.isFromLeader) return undefined;
    const { link, packet } = seen;
    if (packet.type === LEADERINFO) this.#epochs.set(link.id, epochOf(packet.zxid));
    const epoch = this.#epochs.get(link.id);
    if (COMMITS.has(packet.type) && epoch !== undefined) {
      this.#reported.set(epoch, Math.max(packet.zxid, this.#reported.get(epoch) ?? 0) as Zxid);
    }
    return packet.type === TRUNC ? this.#cut(link, epoch, packet.zxid, facts) : undefined;
  }

  #cut(link: ObservedLearnerLink, epoch: number | undefined, zxid: Zxid, facts: Facts): string | undefined {
    const { learner, leader } = link;
    const disk = facts.durable(learner);
    const cut = facts.history.resolve(zxid) ?? zxid;
    const { committed } = facts.history;
    for (let i = committed.length - 1; i >= 0 && committed[i]!.zxid > cut; i--) {
      const txn = committed[i]!.zxid;
      if (!disk.has(txn) || this.#isOnlyLater(txn, epoch)) continue;
      return `leader ${leader} makes ${learner} cut to ${show(cut)}: ${show(txn)}, committed, would go`;
    }
    return undefined;
  }

  /** Whether `txn` belongs to `epoch` and no leader up to that epoch has announced it as committed. */
  #isOnlyLater(txn: Zxid, epoch: number | undefined): boolean {
    if (epoch === undefined || epochOf(txn) !== epoch) return false;
    for (const [other, reported] of this.#reported) if (other <= epoch && reported >= txn) return false;
    return true;
  }
}
