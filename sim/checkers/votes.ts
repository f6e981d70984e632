import type { Checker, Facts, Observation } from "../observe/observation.ts";
import { show } from "../observe/txn-history.ts";

const LOOKING = 0;

function hasSteppedDown(server: number, message: string): boolean {
  return (
    message.includes("stepping down for an ordinary election") ||
    message.includes(", so it is no candidate") ||
    message.includes(`not heard from leader ${server} `)
  );
}

/** S17: a server that votes for itself reports the last zxid and the epoch that are on its disk (ZOOKEEPER-2845). */
export class Votes implements Checker {
  readonly name = "votes";
  readonly kinds = ["voted", "durable", "ended", "logLine"] as const;
  /** The servers that have been damaged or have stepped down since their start. They may repeat an abstention later. */
  readonly #abstaining = new Set<number>();
  /**
   * The votes for a server that other servers have sent to it. Such a vote can predate the truncation of its log, and
   * the server repeats the best vote like any other. If it wins, ACKEPOCH compares its real log (quorum-protocol 3.2).
   */
  readonly #received = new Set<string>();

  /** When a server abstained. A leader that steps down logs its reason later in the same turn. */
  readonly #unexplained = new Map<number, number>();

  see(seen: Observation, facts: Facts): string | undefined {
    if (seen.kind === "ended") this.#abstaining.delete(seen.server);
    if (seen.kind === "durable" && facts.durable(seen.server).isFenced) this.#abstaining.add(seen.server);
    if (seen.kind === "logLine" && hasSteppedDown(seen.server, seen.message)) {
      this.#abstaining.add(seen.server);
      this.#unexplained.delete(seen.server);
    }
    for (const [server, atMs] of this.#unexplained)
      if (facts.nowMs > atMs) return `server ${server} abstains without a reason`;
    if (seen.kind !== "voted") return undefined;
    const { state, leader, zxid, peerEpoch, round } = seen.notification;
    if (state !== LOOKING) return undefined;
    const vote = `${leader} ${zxid} ${peerEpoch} ${round}`;
    if (leader === seen.to) this.#received.add(vote);
    if (leader !== seen.from || this.#received.has(vote)) return undefined;
    if (zxid === -1) {
      if (!this.#abstaining.has(seen.from)) this.#unexplained.set(seen.from, facts.nowMs);
      return undefined;
    }
    const { lastZxid, current = 0 } = facts.durable(seen.from);
    const { history } = facts;
    if (zxid !== lastZxid && history.resolve(zxid) !== history.resolve(lastZxid)) {
      return `server ${seen.from} offers ${show(zxid)}, its disk has ${show(lastZxid)}`;
    }
    if (peerEpoch === current) return undefined;
    return `server ${seen.from} offers epoch ${peerEpoch}, currentEpoch on its disk is ${current}`;
  }
}
