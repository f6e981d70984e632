import { PacketType } from "../../src/core/zab/packets.ts";
import type { Zxid } from "../../src/protocol/zxid.ts";
import type { Checker, Facts, Observation } from "../observation.ts";
import { show } from "../txn-history.ts";

const [LOOKING, LEADING] = [0, 2];

/** A disk at the moment at which it was damaged. */
interface Before {
  /** Undefined once a leader's snapshot replaces the data. Other checkers then judge that leader's history. */
  lastZxid: Zxid | undefined;
  readonly keptFiles: number;
}

/**
 * S27: a damaged server counts in no quorum and serves nobody. Its repair restores all of its log or installs a
 * leader's snapshot, keeps the damaged files, and locks other versions out until it is complete.
 */
export class Repair implements Checker {
  readonly name = "repair";
  readonly kinds = ["sent", "voted", "durable", "started", "damaged", "putBack", "served"] as const;
  readonly #before = new Map<number, Before>();

  see(seen: Observation, facts: Facts): string | undefined {
    if (seen.kind === "damaged") {
      const { lastZxid, keptFiles = 0 } = facts.durable(seen.server);
      this.#before.set(seen.server, { lastZxid, keptFiles });
    }
    if (this.#before.size === 0) return undefined;
    if (seen.kind === "putBack") this.#before.delete(seen.server);
    if (seen.kind === "durable" || seen.kind === "started") return this.#seeDisk(seen.server, facts);
    const [server, deed] = deedOf(seen) ?? [];
    return this.#before.has(server!) ? `server ${server} ${deed} although its data is damaged` : undefined;
  }

  #seeDisk(server: number, facts: Facts): string | undefined {
    const before = this.#before.get(server);
    if (before === undefined) return undefined;
    const { isDamaged, isInstalling, lastZxid, keptFiles = 0 } = facts.durable(server);
    if (isInstalling) before.lastZxid = undefined;
    if (isDamaged) return undefined;
    if (isInstalling) return `server ${server} lets other versions start while it replaces its files`;
    this.#before.delete(server);
    if (keptFiles <= before.keptFiles) return `server ${server} has not kept its damaged files`;
    if (before.lastZxid === undefined || lastZxid >= before.lastZxid) return undefined;
    return `server ${server} had ${show(before.lastZxid)}, and its mended log ends with ${show(lastZxid)}`;
  }
}

/** Returns who does what, if the observation shows something that needs sound data. */
function deedOf(seen: Observation): readonly [number, string] | undefined {
  if (seen.kind === "served" && seen.as !== "word") return [seen.server, "serves a client"];
  if (seen.kind === "voted") {
    const { state, zxid } = seen.notification;
    if (state === LEADING) return [seen.from, "leads"];
    // An observer repeats the best vote that it has heard, which nobody counts.
    return state === LOOKING && zxid >= 0 && seen.notification.leader === seen.from
      ? [seen.from, "votes"]
      : undefined;
  }
  if (seen.kind !== "sent" || seen.isFromLeader) return undefined;
  const { type, data } = seen.packet;
  if (type === PacketType.ACK) return [seen.link.learner, "acknowledges"];
  const isCounted = type === PacketType.ACKEPOCH && Buffer.from(data!).readInt32BE(0) !== -1;
  return isCounted ? [seen.link.learner, "counts for a new leader"] : undefined;
}
