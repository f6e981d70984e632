import { Buffer } from "node:buffer";
import { decodeNotification, encodeNotification } from "../../../core/election/notification.ts";
import type { ElectionVote } from "../../../core/election/vote.ts";
import { quorumSystemOf } from "../../../core/quorum/quorum-system.ts";
import { containsAllQuorums, isKnown, votersOf } from "../../../core/quorum/quorum-view.ts";
import {
  areRelated,
  areSuspect,
  shareZnode,
  supersedes,
  txnAtOrBelow,
} from "../../../core/zab/lineage/compare-histories.ts";
import {
  changesOnly,
  guessedHistory,
  type History,
  isEmpty,
  lastCommitted,
} from "../../../core/zab/lineage/lineage.ts";
import { readHistory, writeHistory } from "../../../core/zab/lineage/lineage-codec.ts";
import { aheadOfEnsemble, isRejected, otherEnsemble, relationOf } from "../../../core/zab/lineage/verdict.ts";
import type { NotificationReceived } from "../../../core/zab/peer-io.ts";
import { JuteError, JuteReader } from "../../../protocol/jute-reader.ts";
import { JuteWriter } from "../../../protocol/jute-writer.ts";
import { counterOf, epochOf, ZXID_NONE, ZXID_ZERO, type Zxid, zxidText } from "../../../protocol/zxid.ts";
import { type RepairContext, validityTicks } from "../repair/repair-context.ts";
import { asVersion1, claimIn, type RepairMessage, withRepairMessage } from "../repair/repair-wire.ts";

/** For how many ticks after its vote a sender counts as looking for a leader. The first tick may come at once. */
const VOTE_TICKS = 2;
/** How often an empty leader steps down for a voter with data, which may be unable to win. */
const STEP_DOWNS_MAX = 3;

/** What a server's last notification has shown. */
interface Sender {
  readonly vote: ElectionVote;
  readonly history: History;
  /** The notification, until it is passed on to the state machine. */
  held?: NotificationReceived | undefined;
  /** Whether the sender's vote is discarded (`#ignores`). */
  isIgnored?: boolean;
  /** Positive while the sender is known to be looking for a leader. */
  lookingTicks: number;
  claim?: Claim | undefined;
}

/** A txn that a leader must have, because a running voter has it and it may have been acknowledged. */
interface Claim {
  readonly zxid: Zxid;
  /**
   * The epoch of an intact voter, or undefined for a damaged one. The claim does not exclude a candidate with a higher
   * epoch, because the voter would itself vote for that candidate.
   */
  readonly epoch?: number;
  ticksLeft: number;
}

/**
 * Decides which votes reach the state machine, and when (docs/internals/repair.md#elections). Zab's election assumes
 * that every disk keeps what it has acknowledged. This class applies two rules for disks that have been emptied,
 * restored or mixed up. Each vote carries its sender's history for that purpose.
 *
 * A vote from or to a server with an incompatible history is replaced by an abstention. Otherwise a server with another
 * ensemble's data could win by its higher zxid, or split the vote although it would never follow the winner.
 *
 * A vote for a candidate that may lack acknowledged txns is held back while a running voter has those txns. That
 * voter's {@link Claim} says so. A write that two of three voters have stored would otherwise be lost if one of them is
 * emptied and elects the third, while the other is damaged or abstains.
 *
 * A *history* is a summary of a server's data, and `relationOf` compares two of them. An *abstention* is a vote that no
 * election counts. A member is *empty* if no znode has ever been changed in its history, and *damaged* if it cannot
 * read all of its files. `RepairExchange` shows this class every vote that arrives or leaves.
 */
export class VoteScreen {
  readonly #context: RepairContext;
  readonly #holdsForRepair: () => boolean | undefined;
  readonly #senders = new Map<number, Sender>();
  #hasWarned = false;
  #stepDowns = 0;

  /** @param holdsForRepair whether this member's own repair needs all votes held, or undefined if it is intact */
  constructor(context: RepairContext, holdsForRepair: () => boolean | undefined) {
    this.#context = context;
    this.#holdsForRepair = holdsForRepair;
  }

  /**
   * Returns a notification of this server as it is sent to `to`: with this server's history, and as an abstention if
   * the two histories are incompatible.
   * @param request the notification with a request for records, if this server is damaged
   */
  outgoing(to: number, payload: Uint8Array, request: Uint8Array | undefined): Uint8Array {
    const { history, role, sid, lineage } = this.#context.machine;
    const sender = this.#senders.get(to);
    // Once this member has refused to follow another history, it gives no vote to a server whose history is unknown.
    const isExcluded = sender === undefined ? lineage!.rejection !== undefined : this.#isApart(sender);
    if (request !== undefined && !isExcluded) return request;
    const vote = role === null && isExcluded ? abstention(sid, decodeNotification(payload)) : payload;
    if (history === undefined) return vote;
    const writer = new JuteWriter(128);
    writeHistory(writer, history);
    return withRepairMessage(vote, { kind: "lineage", bytes: writer.bytes() });
  }

  /**
   * Takes a vote, and returns whether it counts. A member's vote that counts waits for {@link release}. If a looking
   * server's vote does not count, the state machine gets an abstention instead, so that a serving member still replies,
   * and the sender learns of its history.
   */
  admits(input: NotificationReceived, vote: ElectionVote, message: RepairMessage | undefined): boolean {
    const { machine, step } = this.#context;
    const { from } = input;
    // The notification of `encodeAbstention` carries no history, and is passed on without being recorded. Otherwise its
    // sender would pass for an Apache server, and would get no deadline when it is chosen as the next leader.
    if (message === undefined && vote.state === "observing" && vote.leader === from) {
      step(input);
      return false;
    }
    const isLooking = vote.state === "looking";
    const history = this.#historyIn(from, vote, message);
    const sender: Sender = { vote, history, lookingTicks: isLooking ? VOTE_TICKS : 0 };
    const before = this.#senders.get(from);
    const isMember = isKnown(from, machine.view);
    sender.isIgnored = this.#ignores(sender);
    if (isMember) this.#note(sender, before, message);
    if (sender.isIgnored || (isLooking && this.#senders.get(vote.leader)?.isIgnored)) {
      if (isLooking) step({ ...input, payload: abstention(from, vote) });
      return false;
    }
    if (isMember) sender.held = { ...input, payload: Buffer.from(input.payload) };
    else step(input);
    if (message !== undefined && votersOf(machine.view).has(from))
      sender.claim = this.#claimOf(history, message);
    if (sender.claim !== undefined && !machine.isDamaged) this.#withdrawSupport(sender.claim, before?.claim);
    return true;
  }

  /**
   * Makes this member vote again if it may already support a candidate that a new claim excludes. It does so only for
   * votes that the sender's previous claim did not exclude. Under steady writes every reply brings a higher claim, and
   * the old vote of an absent member is never replaced, so the election would otherwise restart without end.
   */
  #withdrawSupport(claim: Claim, before: Claim | undefined): void {
    const { step } = this.#context;
    if (claim.zxid === before?.zxid && claim.epoch === before.epoch) return;
    // A damaged voter's claim goes to the state machine, which restarts an election that is about to choose a leader
    // without that txn. For an intact voter's claim, the votes that have already been passed on are examined here.
    if (claim.epoch === undefined) step({ kind: "candidateRequired", zxid: claim.zxid });
    else
      for (const { held, vote } of this.#senders.values())
        if (held === undefined && this.#excludes(claim, vote) && !(before && this.#excludes(before, vote)))
          step({ kind: "revote", ifSupporting: vote.leader });
  }

  /**
   * Returns the txn that a leader must have on account of this voter. Normally a voter protects its txns by being the
   * better candidate. But a damaged voter is no candidate, and an intact one may abstain. This member must not help to
   * outvote such a voter, because its own disk may have lost txns that it has acknowledged.
   */
  #claimOf(history: History, message: RepairMessage): Claim | undefined {
    const { currentEpoch, view } = this.#context.machine;
    const ticksLeft = validityTicks(this.#context);
    // An emptied member may have acknowledged any txn, so it insists on all that the voter has. Any other member
    // insists only on those that the voter knows to be committed.
    const isEmptied = currentEpoch === 0;
    if (message.kind !== "lineage")
      return { zxid: claimIn(message)[isEmptied ? "readable" : "committed"], ticksLeft };
    // A voter with the weight 0 never leads, so waiting for it would not help.
    if (history.isGuessed || quorumSystemOf(view.committed).weightOf(history.sid) === 0) return undefined;
    const zxid = txnAtOrBelow(history.lineage, isEmptied ? history.lastZxid : lastCommitted(history));
    return counterOf(zxid) === 0 ? undefined : { zxid, epoch: history.currentEpoch, ticksLeft };
  }

  /** Passes on the votes that need not wait any longer. */
  release(): void {
    for (const sender of this.#senders.values()) {
      const { held, vote } = sender;
      if (held === undefined || (this.#holdsForRepair() ?? this.#expectsBetter(vote))) continue;
      sender.held = undefined;
      this.#context.step(held);
    }
  }

  unreachable(sid: number): void {
    const sender = this.#senders.get(sid);
    if (sender === undefined) return;
    sender.held = undefined;
    sender.lookingTicks = 0;
  }

  tick(): void {
    // Nobody repeats a vote to a member that has chosen its leader. Claims therefore do not expire while this member
    // tries to join that leader, because their voters may still be running.
    const isJoining = this.#context.machine.role?.isServing === false;
    for (const sender of this.#senders.values()) {
      sender.lookingTicks--;
      if (!isJoining && sender.claim && --sender.claim.ticksLeft === 0) sender.claim = undefined;
    }
    this.release();
  }

  /** Whether the claim forbids this member to count the vote, because its candidate may lack an acknowledged txn. */
  #excludes(claim: Claim, { state, leader, zxid, peerEpoch }: ElectionVote): boolean {
    const { currentEpoch, lastZxid, sid } = this.#context.machine;
    const { epoch = peerEpoch } = claim;
    // A voter that already follows this member counts too, because its notification could make this member the leader.
    const elects = state === "looking" || (state === "following" && leader === sid);
    if (!elects || zxid === ZXID_NONE || peerEpoch > epoch) return false;
    // An emptied member has also forgotten its epochs, so it could let a second leader begin the same one.
    if (currentEpoch === 0 && peerEpoch < epoch) return true;
    // If this member has the claimed txn and is the better candidate, it never adopts this vote. The vote then passes,
    // because this member must learn the sender's round from it.
    return zxid < claim.zxid && (lastZxid < claim.zxid || currentEpoch < peerEpoch);
  }

  /** Whether the vote must wait, because the claim of a running voter excludes its candidate. */
  #expectsBetter(vote: ElectionVote): boolean {
    const { ports } = this.#context;
    const claims = [...this.#senders.values()].flatMap(({ claim }) => claim ?? []);
    const unmet = claims.filter((claim) => this.#excludes(claim, vote));
    const damaged = unmet.filter(({ epoch }) => epoch === undefined).map((claim) => claim.zxid);
    if (damaged.length > 0 && !this.#hasWarned) {
      this.#hasWarned = true;
      ports.log.warn(
        {},
        `this server votes for no leader that lacks the txns of a damaged member (up to ${zxidText(Math.max(...damaged) as Zxid)}). ` +
          "If no leader appears, run `menagerie recover`",
      );
    }
    return unmet.length > 0;
  }

  /** Whether the sender's history is incompatible with this member's, so that the two exchange only abstentions. */
  #isApart({ history, vote }: Sender): boolean {
    const { history: own, lineage } = this.#context.machine;
    if (own === undefined) return false;
    if (lineage!.rejection && isRejected(lineage!.rejection, own, history, vote.state !== "looking"))
      return true;
    const isLooking = vote.state === "looking";
    if (isLooking && (this.#wouldReplaceData(history, own) || this.#isSuspectMinority(history, own)))
      return true;
    // An empty member is compatible with any history. If the sender's data was written outside this configuration, it
    // is therefore compared with the data of the other members too, so that it cannot win by this member's vote.
    const sides = isEmpty(own) && history.provenance === "non-member";
    const others = sides ? [...this.#senders.values()].map((each) => each.history) : [];
    const apart = ["foreign", "diverged", ...(isLooking ? ["conflicting"] : [])];
    return [own, ...others.filter(({ provenance }) => provenance === "member")].some((each) =>
      apart.includes(relationOf(each, history)),
    );
  }

  get #lookingVoters(): History[] {
    const voters = votersOf(this.#context.machine.view);
    return [...this.#senders]
      .filter(([sid, { lookingTicks }]) => lookingTicks > 0 && voters.has(sid))
      .map(([, { history }]) => history);
  }

  /**
   * Whether `other` is suspected of belonging to another ensemble, and the voters that share this suspicion form a
   * quorum. Clocks and addresses, on which a suspicion rests, can mislead. It must therefore never prevent a quorum.
   */
  #isSuspectMinority(other: History, own: History): boolean {
    if (!areSuspect(own, other)) return false;
    const agreeing = this.#lookingVoters
      .filter((each) => areSuspect(each, other) && !areSuspect(each, own))
      .map(({ sid }) => sid);
    return containsAllQuorums(this.#context.machine.view, new Set([own.sid, ...agreeing]));
  }

  /**
   * Whether this member is empty only because it lags behind its own ensemble, in which a peer already has data. It
   * must not yield to the unrelated data of `other` then, which would replace that peer's.
   */
  #wouldReplaceData(other: History, own: History): boolean {
    if (!supersedes(other, own)) return false;
    return [...this.#senders.values()].some(
      ({ history: peer }) =>
        peer.sid !== other.sid &&
        peer.lastChange !== undefined &&
        !isEmpty(peer) &&
        areRelated(own.lineage, peer.lineage) &&
        !areRelated(other.lineage, peer.lineage) &&
        !shareZnode(other, peer),
    );
  }

  /**
   * Whether the sender's vote is discarded. That applies to an incompatible history, and to a sender that has less data
   * than this member but could win by its epoch. Such a sender *yields* when it learns this member's history: it votes
   * again with a lower epoch. Its first vote must not be adopted in the meantime.
   */
  #ignores(sender: Sender): boolean {
    const { history: own, view, sid, isDamaged, lineage } = this.#context.machine;
    const { history, vote } = sender;
    if (this.#isApart(sender)) return true;
    const willYield = !history.isGuessed && vote.state === "looking" && votersOf(view).has(sid) && !isDamaged;
    if (!willYield || own === undefined) return false;
    // If this member has yielded itself, it also compares the sender with the other voters. It would otherwise adopt
    // the vote of a sender that is about to yield to one of them, and follow a candidate that has withdrawn.
    const others = lineage!.yieldedEpoch === undefined ? [] : this.#lookingVoters;
    return [own, ...others].some(
      (each) => each.sid !== history.sid && relationOf(history, each) === "behind",
    );
  }

  /**
   * Records a member's latest notification, and restarts this member's search if the sender's history requires that.
   */
  #note(sender: Sender, before: Sender | undefined, message: RepairMessage | undefined): void {
    const { machine, ports, step } = this.#context;
    const { sid } = sender.history;
    this.#senders.set(sid, sender);
    machine.lineage!.announced.set(sid, withReadable(sender.history, message));
    if (message?.kind === "damaged") machine.lineage!.damaged.add(sid);
    else machine.lineage!.damaged.delete(sid);
    const { currentEpoch, isGuessed, lastZxid } = sender.history;
    if (sender.vote.state === "looking" && !isGuessed && currentEpoch === 0 && lastZxid <= ZXID_ZERO)
      machine.lineage!.seenEmptyAtMs.set(sid, this.#context.ports.clock.now().elapsedMs);
    else machine.lineage!.seenEmptyAtMs.delete(sid);
    if (!before?.isIgnored && sender.vote.leader !== machine.sid && this.#isApart(sender)) {
      ports.log.warn(
        {},
        `the votes of server ${sid} do not count here: its data belongs to another ensemble, or has diverged from ` +
          "this server's. Check its dataDir, or run `menagerie recover` to compare the members",
      );
    }
    if (!votersOf(machine.view).has(sid)) return;
    if (machine.state === "leading") this.#stepDownIfEmpty(sender);
    if (machine.role !== null) return;
    if (this.#respond(sender)) step({ kind: "revote" });
    else if (this.#hasLeftRound(sender, before))
      step({ kind: "revote", ifSupporting: machine.sid, ifBeforeRound: sender.vote.electionEpoch });
    // The new history can change which of the earlier votes count. This member votes again if it supports a server
    // whose vote is now discarded.
    for (const [ifSupporting, each] of this.#senders) {
      if (!this.#ignores(each)) continue;
      each.isIgnored = true;
      each.held = undefined;
      step({ kind: "revote", ifSupporting });
    }
  }

  /**
   * Whether a voter that supported this member has moved to a later round with another candidate, for a reason that
   * lies in the histories. This member must vote again then, because a candidate with a quorum ignores later rounds.
   * - The voter is empty, and another empty member has yielded. The two would otherwise elect each other.
   * - The voter suspects this member's data, and has found a quorum without it. This member would otherwise lead on the
   *   withdrawn vote, and suspicion does not keep a voter from following a leader.
   */
  #hasLeftRound({ history, vote }: Sender, before: Sender | undefined): boolean {
    const { history: own, sid } = this.#context.machine;
    if (own === undefined || before?.vote.leader !== sid || vote.leader === sid) return false;
    if (vote.electionEpoch <= before.vote.electionEpoch) return false;
    return supersedes(own, history) || areSuspect(history, own);
  }

  /**
   * Makes a leader that has never had data step down for a voter that has some, so that the data can win the next
   * election. It waits until that voter abstains, which shows that the voter has rejected this leader.
   */
  #stepDownIfEmpty({ history, vote }: Sender): void {
    const { machine, step } = this.#context;
    const own = vote.zxid === ZXID_NONE && history.lastChange !== undefined ? machine.history : undefined;
    if (own === undefined || !supersedes(history, own) || this.#stepDowns++ >= STEP_DOWNS_MAX) return;
    step({ kind: "halt", reason: `server ${history.sid} has data, and no znode has ever been changed here` });
    step({ kind: "resume" });
  }

  /** Responds to a voter's history before a leader is elected. Returns whether this member must search again. */
  #respond({ history, vote }: Sender): boolean {
    const { history: own, lineage, view, server } = this.#context.machine;
    if (own === undefined || this.#wouldReplaceData(history, own)) return false;
    const relation = relationOf(own, history);
    // This member has less data but could win, so it yields: it votes with an epoch below the other server's.
    if (relation === "behind") {
      lineage!.yieldedEpoch = supersedes(history, own) ? 0 : Math.max(0, history.currentEpoch - 1);
      return true;
    }
    const apart = new Set([...this.#senders].filter(([, each]) => this.#isApart(each)).map(([each]) => each));
    // This member refuses to join if the two histories have diverged, or if the other data is another ensemble's and
    // its servers have a leader or could elect one.
    const isOutvoted =
      relation === "foreign" && (vote.state !== "looking" || containsAllQuorums(view, apart));
    if (relation !== "diverged" && !isOutvoted) return false;
    const rejection = isOutvoted
      ? otherEnsemble(own, history)
      : aheadOfEnsemble(own, history, changesOnly(own).committed, true);
    // A rejection names the epochs that only the other history has. If there are none, the other server has never left
    // this member's history, and it is for that server to object to this one.
    if (rejection.epochs.length === 0) return false;
    lineage!.rejection = rejection;
    // This member may have begun to serve read-only, which a new search ends.
    return server !== null;
  }

  /**
   * Returns the history that a notification carries. If it has none, as Apache's do not, the history is guessed from
   * the epoch and zxid of the candidate that the sender supports.
   */
  #historyIn(sid: number, { peerEpoch, zxid }: ElectionVote, message: RepairMessage | undefined): History {
    const guess = guessedHistory(sid, peerEpoch, zxid);
    try {
      return message?.kind === "lineage" ? readHistory(new JuteReader(message.bytes), guess) : guess;
    } catch (error) {
      if (!(error instanceof JuteError)) throw error;
      this.#context.ports.log.warn({}, `server ${sid} has sent a malformed lineage: ${error.message}`);
      return guess;
    }
  }
}

/** A damaged sender is no candidate, so only its request for records shows how far its data reaches. */
function withReadable(history: History, message: RepairMessage | undefined): History {
  if (message === undefined || message.kind === "lineage") return history;
  const lastZxid = Math.max(history.lastZxid, claimIn(message).readable, ZXID_ZERO) as Zxid;
  return { ...history, currentEpoch: Math.max(history.currentEpoch, epochOf(lastZxid)), lastZxid };
}

/** A vote that nobody counts, but to which a serving member replies. It has no configuration that could be adopted. */
function abstention(sid: number, { electionEpoch }: ElectionVote): Uint8Array {
  const vote = { state: "looking", leader: sid, zxid: ZXID_NONE, electionEpoch, peerEpoch: 0 } as const;
  return asVersion1(encodeNotification(vote, new Uint8Array(0)));
}
