import { PacketType } from "../../src/core/zab/packets.ts";
import { counterOf, epochOf, type Zxid } from "../../src/protocol/zxid.ts";
import type { Checker, Facts, Observation } from "../observe/observation.ts";
import { show } from "../observe/txn-history.ts";

interface Sent {
  /** The last zxid of the learner's history, including proposals in flight. */
  end: Zxid | undefined;
  readonly pending: Zxid[];
  /** Whether the sync began with a snapshot, which may contain parts of txns committed while it was written. */
  isComplete: boolean;
}

/**
 * S16, S25: the txns that a leader sends continue the learner's history without a gap, and each COMMIT is for the
 * oldest uncommitted proposal (ZOOKEEPER-4394, -4925). NEWLEADER marks the history as complete, so it must follow every
 * txn that a snapshot partly contains (ZOOKEEPER-3104).
 */
export class LinkOrder implements Checker {
  readonly name = "link-order";
  readonly kinds = ["sent", "linkClosed"] as const;
  readonly #sent = new Map<number, Sent>();

  see(seen: Observation, facts: Facts): string | undefined {
    if (seen.kind === "linkClosed") this.#sent.delete(seen.link.id);
    if (seen.kind !== "sent") return undefined;
    const { link, packet } = seen;
    const { type, zxid } = packet;
    if (!seen.isFromLeader) {
      // An epoch rollover keeps the link's state, because packets that follow NEWLEADER may already be in flight.
      if (type === PacketType.ACKEPOCH && !this.#sent.has(link.id))
        this.#sent.set(link.id, { end: zxid, pending: [], isComplete: false });
      return undefined;
    }
    const sent = this.#sent.get(link.id);
    if (sent === undefined) return undefined;
    const where = `leader ${link.leader} to ${link.learner}`;
    switch (type) {
      case PacketType.TRUNC:
      case PacketType.SNAP:
        sent.end = zxid;
        sent.isComplete = type === PacketType.SNAP;
        return undefined;
      case PacketType.NEWLEADER: {
        const { tip } = facts.history;
        const { end, isComplete } = sent;
        // An observer master may lag behind the latest commits.
        if (
          link.isRelayed ||
          !isComplete ||
          end === undefined ||
          epochOf(tip) !== epochOf(zxid) ||
          end >= tip
        )
          return undefined;
        return `${where}: NEWLEADER behind ${show(end)}, and the snapshot may hold parts of ${show(tip)}`;
      }
      case PacketType.PROPOSAL:
      case PacketType.INFORM:
      case PacketType.INFORMANDACTIVATE: {
        const { end } = sent;
        sent.end = zxid;
        if (type === PacketType.PROPOSAL) sent.pending.push(zxid);
        return isNext(end, zxid, facts) ? undefined : `${where}: ${show(zxid)} behind ${end && show(end)}`;
      }
      case PacketType.COMMIT:
      case PacketType.COMMITANDACTIVATE: {
        const head = sent.pending.shift();
        if (head === zxid) return undefined;
        return `${where}: COMMIT of ${show(zxid)}, the oldest proposal is ${head === undefined ? "none" : show(head)}`;
      }
      default:
        return undefined;
    }
  }
}

function isNext(end: Zxid | undefined, zxid: Zxid, { history }: Facts): boolean {
  if (end === undefined) return true;
  if (epochOf(end) === epochOf(zxid)) return zxid === end + 1;
  if (zxid < end || counterOf(zxid) !== 1) return false;
  const previous = history.get(zxid)?.previous;
  const resolved = history.resolve(end);
  return previous === undefined || resolved === undefined || previous === resolved;
}
