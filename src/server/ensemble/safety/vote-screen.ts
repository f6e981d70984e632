import { decodeNotification, encodeNotification } from "../../../core/election/notification.ts";
import type { ElectionVote } from "../../../core/election/vote.ts";
import { containsAllQuorums, isKnown, votersOf } from "../../../core/quorum/quorum-view.ts";
import { type History, lastCommitted, unknownLineage } from "../../../core/zab/lineage/lineage.ts";
import { readHistory, readLineage, writeHistory } from "../../../core/zab/lineage/lineage-codec.ts";
import { aheadOfEnsemble, isRejected, otherEnsemble, relationOf } from "../../../core/zab/lineage/verdict.ts";
import type { Peer } from "../../../core/zab/peer.ts";
import type { NotificationReceived } from "../../../core/zab/peer-io.ts";
import { JuteError, JuteReader } from "../../../protocol/jute-reader.ts";
import { JuteWriter } from "../../../protocol/jute-writer.ts";
import { ZXID_NONE, ZXID_ZERO } from "../../../protocol/zxid.ts";
import { voteIn } from "../repair/peer-vote.ts";
import type { ExchangeLinks, RepairContext } from "../repair/repair-context.ts";
import { asVersion1, withRepairMessage } from "../repair/repair-wire.ts";

/** What a server's last notification has shown. */
interface Sender {
  readonly history: History;
  readonly isServing: boolean;
  /** It compares histories as this server does, so it yields if it is behind. */
  readonly compares: boolean;
}

/**
 * Keeps the elections of different histories apart (decision 44). Votes carry their sender's history, and a vote from
 * or to a server with an incompatible one is replaced by an abstention. Each history can then form its own quorum.
 */
export class VoteScreen {
  readonly #context: RepairContext;
  readonly #links: ExchangeLinks;
  readonly #machine: Peer;
  readonly #senders = new Map<number, Sender>();
  /** The members whose votes did not count when they last arrived. */
  readonly #ignored = new Set<number>();

  constructor(context: RepairContext, links: ExchangeLinks, machine: Peer) {
    this.#context = context;
    this.#links = links;
    this.#machine = machine;
  }

  /** Whether a server gets no vote from this one. After a rejection, that includes those of unknown history. */
  excludes(sid: number): boolean {
    const sender = this.#senders.get(sid);
    return sender === undefined ? this.#machine.lineage!.rejection !== undefined : this.#isApart(sender);
  }

  /** Returns a notification of this server as it is sent to `to`. */
  outgoing(to: number, payload: Uint8Array): Uint8Array {
    const { history, role, sid } = this.#machine;
    const vote = role === null && this.excludes(to) ? abstention(sid, decodeNotification(payload)) : payload;
    if (history === undefined) return vote;
    const writer = new JuteWriter(128);
    writeHistory(writer, history);
    return withRepairMessage(vote, { kind: "lineage", after: ZXID_NONE, skip: 0, bytes: writer.bytes() });
  }

  /** Returns whether a notification counts. If not, a serving member still answers it, so that the sender knows. */
  admits(input: NotificationReceived, attached: Uint8Array | undefined): boolean {
    const { from } = input;
    const vote = voteIn(input.payload);
    if (vote === undefined) return true;
    const sender = this.#read(from, vote, attached);
    const isIgnored = this.#ignores(sender);
    if (isKnown(from, this.#links.view())) this.#note(sender, isIgnored);
    const isForIgnored = vote.state === "looking" && vote.leader !== from && this.#ignored.has(vote.leader);
    if (!isIgnored && !isForIgnored) return true;
    if (vote.state === "looking") this.#links.step({ ...input, payload: abstention(from, vote) });
    return false;
  }

  #isApart({ history, isServing }: Sender): boolean {
    const { history: own, lineage } = this.#machine;
    if (own === undefined) return false;
    if (lineage!.rejection && isRejected(lineage!.rejection, own, history, isServing)) return true;
    // An empty member fits any history, so it sides with the members against data from elsewhere.
    const sides = own.lastZxid <= ZXID_ZERO && history.provenance === "non-member";
    const members = [...this.#senders.values()]
      .map((each) => each.history)
      .filter((each) => each.provenance === "member");
    return [own, ...(sides ? members : [])].some((each) =>
      ["foreign", "diverged"].includes(relationOf(each, history)),
    );
  }

  /** A server that is behind votes again with a lower epoch. Its first vote must not be adopted in the meantime. */
  #ignores(sender: Sender): boolean {
    const { history: own, view, sid } = this.#machine;
    if (this.#isApart(sender)) return true;
    const willYield =
      sender.compares && !sender.isServing && votersOf(view).has(sid) && !this.#machine.isDamaged;
    return willYield && own !== undefined && relationOf(sender.history, own) === "behind";
  }

  #note(sender: Sender, isIgnored: boolean): void {
    const { sid } = sender.history;
    const wasIgnored = this.#ignored.has(sid);
    this.#senders.set(sid, sender);
    if (isIgnored) this.#ignored.add(sid);
    else this.#ignored.delete(sid);
    if (!wasIgnored && this.#isApart(sender)) {
      this.#context.ports.log.warn(
        {},
        `the votes of server ${sid} do not count here: its data belongs to another ensemble, or has diverged from ` +
          "this server's. Check its dataDir, or run `menagerie recover` to compare the members",
      );
    }
    if (this.#machine.role !== null || !votersOf(this.#links.view()).has(sid)) return;
    if (this.#respond(sender)) this.#links.step({ kind: "revote" });
    for (const [ifSupporting, each] of this.#senders) {
      if (!this.#ignores(each)) continue;
      this.#ignored.add(ifSupporting);
      this.#links.step({ kind: "revote", ifSupporting });
    }
  }

  /** Responds to a voter's history before a leader is elected. Returns whether this member must search again. */
  #respond({ history, isServing }: Sender): boolean {
    const { history: own, lineage, view, sid, server } = this.#machine;
    if (own === undefined) return false;
    const relation = relationOf(own, history);
    if (relation === "behind") {
      lineage!.yieldedEpoch = Math.max(0, history.currentEpoch - 1);
      return true;
    }
    const apart = new Set([...this.#senders].filter(([, each]) => this.#isApart(each)).map(([each]) => each));
    const isOutvoted = relation === "foreign" && (isServing || containsAllQuorums(view, apart));
    if (relation !== "diverged" && !isOutvoted) return false;
    const rejection = isOutvoted
      ? otherEnsemble(own, history)
      : aheadOfEnsemble(own, history, lastCommitted(own), true);
    // The other server has not left an epoch of this history, so it is the one to object.
    if (rejection.epochs.length === 0) return false;
    lineage!.rejection = { ...rejection, objects: rejection.objects && votersOf(view).has(sid) };
    // It may have begun to serve read-only.
    return server !== null;
  }

  #read(sid: number, vote: ElectionVote, attached: Uint8Array | undefined): Sender {
    const isServing = vote.state !== "looking";
    // Without a history, a server is known by the candidate that it supports.
    const { peerEpoch: currentEpoch, zxid: lastZxid } = vote;
    const guess = { sid, currentEpoch, lastZxid, committed: ZXID_ZERO, provenance: "unknown" } as const;
    try {
      if (attached !== undefined) {
        const reader = new JuteReader(attached);
        const lineage = readLineage(reader);
        const compares = reader.remaining > 0;
        return {
          history: compares ? readHistory(reader, sid, lineage) : { ...guess, lineage },
          isServing,
          compares,
        };
      }
    } catch (error) {
      if (!(error instanceof JuteError)) throw error;
      this.#context.ports.log.warn({}, `server ${sid} has sent a malformed lineage: ${error.message}`);
    }
    return { history: { ...guess, lineage: unknownLineage(currentEpoch) }, isServing, compares: false };
  }
}

/** A vote that nobody counts, but that a serving member answers. It has no configuration that could be adopted. */
function abstention(sid: number, { electionEpoch }: ElectionVote): Uint8Array {
  const vote = { state: "looking", leader: sid, zxid: ZXID_NONE, electionEpoch, peerEpoch: 0 } as const;
  return asVersion1(encodeNotification(vote, new Uint8Array(0)));
}
