import { PacketType } from "../../src/core/zab/packets.ts";
import type { Zxid } from "../../src/protocol/zxid.ts";
import type { Checker, Facts, Observation } from "../observe/observation.ts";
import { show } from "../observe/txn-history.ts";

const LOOKING = 0;
const LEADING = 2;

/** The state of a disk when it was damaged. */
interface Before {
  readonly lastZxid: Zxid;
  readonly keptFiles: number;
  /** The number of log files at the first start after the damage. */
  logFiles?: number;
  /** Set once a leader's snapshot replaces the data. Other checkers then verify that leader's history. */
  isReplaced?: boolean;
}

/**
 * S27: a damaged server does not lead, acknowledge or serve. It counts towards a quorum only for a leader that is at
 * least as current as its log was before the damage. Its repair restores that whole log or installs a leader's
 * snapshot, keeps the files that it replaces, and prevents other versions from starting until it is complete.
 */
export class Repair implements Checker {
  readonly name = "repair";
  readonly kinds = ["sent", "voted", "durable", "started", "damaged", "putBack", "served"] as const;
  readonly #before = new Map<number, Before>();
  /** For each link to a damaged server, the leader's last txn when it offered its epoch. */
  readonly #offered = new Map<number, Zxid>();

  see(seen: Observation, facts: Facts): string | undefined {
    if (seen.kind === "damaged") {
      const { lastZxid, keptFiles = 0 } = facts.durable(seen.server);
      this.#before.set(seen.server, { lastZxid, keptFiles });
    }
    if (this.#before.size === 0) return undefined;
    if (seen.kind === "putBack") this.#before.delete(seen.server);
    if (seen.kind === "durable" || seen.kind === "started") return this.#seeDisk(seen, facts);
    const [server, action] = forbiddenActionIn(seen) ?? [];
    if (this.#before.has(server!)) return `server ${server} ${action} although its data is damaged`;
    return seen.kind === "sent" ? this.#seeEpoch(seen, facts) : undefined;
  }

  #seeEpoch({ link, packet }: Extract<Observation, { packet: unknown }>, facts: Facts): string | undefined {
    const before = this.#before.get(link.learner);
    if (before === undefined) return undefined;
    if (packet.type === PacketType.LEADERINFO)
      this.#offered.set(link.id, facts.durable(link.leader).lastZxid);
    if (packet.type !== PacketType.ACKEPOCH || Buffer.from(packet.data!).readInt32BE(0) === -1)
      return undefined;
    const leaders = this.#offered.get(link.id)!;
    const resolve = (zxid: Zxid): Zxid => facts.history.resolve(zxid) ?? zxid;
    if (leaders >= before.lastZxid || resolve(leaders) >= resolve(before.lastZxid)) return undefined;
    return `damaged server ${link.learner} had ${show(before.lastZxid)}, and counts for a leader with ${show(leaders)}`;
  }

  #seeDisk(
    { kind, server }: { readonly kind: string; readonly server: number },
    facts: Facts,
  ): string | undefined {
    const before = this.#before.get(server);
    if (before === undefined) return undefined;
    const { isDamaged, isInstalling, lastZxid, keptFiles = 0, logFiles = 0 } = facts.durable(server);
    if (kind === "started") before.logFiles ??= logFiles;
    if (isInstalling) before.isReplaced = true;
    if (isDamaged) return undefined;
    if (isInstalling) return `server ${server} lets other versions start while it replaces its files`;
    this.#before.delete(server);
    // The records of a gap go into a file of their own, which replaces nothing.
    const hasOnlyAdded = !before.isReplaced && logFiles > (before.logFiles ?? logFiles);
    if (keptFiles <= before.keptFiles && !hasOnlyAdded)
      return `server ${server} has not kept its damaged files`;
    if (before.isReplaced || lastZxid >= before.lastZxid) return undefined;
    return `server ${server} had ${show(before.lastZxid)}, and its repaired log ends with ${show(lastZxid)}`;
  }
}

/** Describes the server and its action, if the observation shows an action that needs undamaged data. */
function forbiddenActionIn(seen: Observation): readonly [number, string] | undefined {
  if (seen.kind === "served" && seen.as !== "word") return [seen.server, "serves a client"];
  if (seen.kind === "voted") {
    const { state, zxid, leader } = seen.notification;
    if (state === LEADING) return [seen.from, "leads"];
    // A vote for another server decides nothing by itself, because the leader then needs ACKEPOCH.
    return state === LOOKING && zxid >= 0 && leader === seen.from
      ? [seen.from, "votes for itself"]
      : undefined;
  }
  const isAck = seen.kind === "sent" && !seen.isFromLeader && seen.packet.type === PacketType.ACK;
  return isAck ? [seen.link.learner, "acknowledges"] : undefined;
}
