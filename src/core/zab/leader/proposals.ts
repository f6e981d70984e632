import { Fifo } from "../../../base/fifo.ts";
import { invariant } from "../../../base/invariant.ts";
import type { SessionId } from "../../../protocol/session-id.ts";
import type { LoggedTxn } from "../../../protocol/txn.ts";
import { epochOf, type Zxid } from "../../../protocol/zxid.ts";
import type { Broadcast } from "../../pipeline/txns/broadcast.ts";
import type { Membership } from "../../quorum/membership.ts";
import { type QuorumSystem, quorumSystemOf } from "../../quorum/quorum-system.ts";
import { type QuorumView, quorumSystemsOf } from "../../quorum/quorum-view.ts";
import type { LogEntry } from "../../ready.ts";
import {
  encodeCommit,
  encodeCommitAndActivate,
  encodeInform,
  encodeInformAndActivate,
  encodeTxnProposal,
} from "../packets.ts";
import type { PeerContext } from "../peer-context.ts";
import type { Packet } from "../peer-io.ts";
import type { ServedLearner } from "../serving-learners/served-learner.ts";
import { BatchPacer } from "./batch-pacer.ts";

/** A proposal that is not committed. */
export interface Outstanding {
  readonly entry: LogEntry;
  readonly packet: Packet;
  readonly session: SessionId;
  /**
   * The quorums that it needs: one in each configuration that counted when it was proposed (quorum-protocol 5.4). When
   * an earlier reconfig commits, the old configuration is dropped, because its voters may have left.
   */
  systems: readonly QuorumSystem[];
  /** When it went to the logs. */
  sentAtMs: number;
  /** The new configuration if this is a reconfig, otherwise undefined. */
  readonly reconfig: Membership | undefined;
}

/** A reply to a learner's REVALIDATE that waits for a commit. See {@link Proposals.reply}. */
interface PendingPacket {
  readonly learner: ServedLearner;
  readonly packet: Packet;
}

/** The other parts of the leader that take part in a commit. */
export interface CommitHooks {
  /** Chooses the leader for the time after a reconfig. If that is another server, this one steps down. */
  designate(proposal: Outstanding): number;
  /** Called when a txn has its quorums, before its COMMIT is sent. */
  willCommit(zxid: Zxid): void;
}

/** A reconfig that has been committed, and who leads from here on. */
export interface Activation {
  readonly membership: Membership;
  readonly leader: number;
}

/**
 * The leader's broadcast (quorum-protocol 4.4). Each txn is encoded once, and goes to the followers and to the leader's
 * log when the {@link BatchPacer} allows. It is committed when all of its quorums have it on disk and all earlier txns
 * are committed.
 *
 * The leader's request pipeline calls {@link propose} for each txn, and `Leader` calls {@link advance} after each ACK.
 */
export class Proposals implements Broadcast {
  readonly #context: PeerContext;
  readonly #learners: Iterable<ServedLearner>;
  readonly #hooks: CommitHooks;
  readonly #outstanding = new Fifo<Outstanding>();
  /** Replies that wait for the commit of a proposal. */
  readonly #replies = new Map<Zxid, PendingPacket[]>();
  #outstandingBytes = 0;
  readonly #pacer = new BatchPacer();
  /** How many proposals at the end of `#outstanding` are in no log yet, because they wait for their batch. */
  #unsent = 0;
  /** Caches the quorum systems of the view `#systemsOf`, so that they are not computed for each proposal. */
  #systems: readonly QuorumSystem[] = [];
  #systemsOf: QuorumView | undefined;
  #proposed: Zxid;
  #committed: Zxid;
  #commitTimeMs = 0;
  /** Set once a committed reconfig has named another leader. This one commits nothing after that. */
  #isEnded = false;
  #activation: Activation | undefined;

  constructor(context: PeerContext, epochZxid: Zxid, learners: Iterable<ServedLearner>, hooks: CommitHooks) {
    this.#context = context;
    this.#learners = learners;
    this.#hooks = hooks;
    this.#proposed = epochZxid;
    this.#committed = epochZxid;
  }

  get committed(): Zxid {
    return this.#committed;
  }

  get proposed(): Zxid {
    return this.#proposed;
  }

  /** The last proposal that a follower can have received. */
  get sent(): Zxid {
    return (this.#proposed - this.#unsent) as Zxid;
  }

  /** The time from proposal to commit of the last committed txn. */
  get commitTimeMs(): number {
    return this.#commitTimeMs;
  }

  /** How long a flush of the leader's log has taken lately, or 0 after too few flushes. */
  get recentFlushMs(): number {
    return this.#pacer.recentFlushMs;
  }

  /** When {@link sendIfDue} must be called. */
  get nextDeadline(): number {
    return this.#unsent > 0 ? this.#pacer.sendAtMs : Number.POSITIVE_INFINITY;
  }

  /** Oldest first. */
  get outstanding(): Fifo<Outstanding> {
    return this.#outstanding;
  }

  get outstandingBytes(): number {
    return this.#outstandingBytes;
  }

  /** The proposals that are in the leader's log but not committed, oldest first. */
  logged(): Outstanding[] {
    return [...this.#outstanding].slice(0, this.#outstanding.length - this.#unsent);
  }

  /** The log entries of the proposals in {@link logged}. */
  entries(): LogEntry[] {
    return this.logged().map(({ entry }) => entry);
  }

  propose(txn: LoggedTxn, bytesExpected: number): LogEntry {
    const { zxid, clientId: session } = txn.header;
    const { packet, bytes } = encodeTxnProposal(txn, bytesExpected);
    const entry = { zxid, bytes };
    invariant(zxid === this.#proposed + 1, () => `proposal ${zxid} behind ${this.#proposed}`);
    const context = this.#context;
    this.#proposed = zxid;
    const { lastSeen } = context.view;
    const reconfig = lastSeen?.version === zxid ? lastSeen : undefined;
    this.#outstanding.push({
      entry,
      packet,
      session,
      systems: this.#currentSystems(),
      sentAtMs: context.nowMs,
      reconfig,
    });
    context.peerStats.proposed(bytes.length);
    this.#outstandingBytes += packet.length;
    this.#unsent++;
    this.#pacer.proposed(session, zxid, context.nowMs);
    // A reconfig never waits for its batch. The host stores its configuration as proposed in this turn of the event
    // loop, and the txn must reach the log first, or a restarted server could complete a reconfig whose txn it lacks
    // (fault scenario F46). Nor does a proposal wait if this turn writes to the log anyway, because it can share that
    // flush.
    if (reconfig !== undefined || context.outbox.hasAppends || context.ensemble.hasApacheTiming) this.send();
    else this.sendIfDue();
    return entry;
  }

  sendIfDue(): void {
    if (this.#context.nowMs >= this.nextDeadline) this.send();
  }

  /** Sends the proposals that wait for their batch to the leader's log and to the followers. */
  send(): void {
    if (this.#unsent === 0) return;
    const context = this.#context;
    for (; this.#unsent > 0; this.#unsent--) {
      const proposal = this.#outstanding.at(this.#outstanding.length - this.#unsent)!;
      proposal.sentAtMs = context.nowMs;
      context.append(proposal.entry);
      for (const learner of this.#learners) {
        if (!learner.isForwarding || learner.isObserver) continue;
        learner.proposed(proposal.entry.zxid, context.nowMs);
        context.peerOutbox.send(learner.link, proposal.packet);
      }
    }
    this.#pacer.sent(this.#proposed, context.nowMs);
  }

  #currentSystems(): readonly QuorumSystem[] {
    const { view } = this.#context;
    if (view !== this.#systemsOf) {
      this.#systemsOf = view;
      this.#systems = quorumSystemsOf(view);
    }
    return this.#systems;
  }

  /** Counts the leader's own acknowledgement after a write to its log. */
  persisted(): void {
    this.#pacer.persisted(this.#context.durable, this.#context.nowMs);
    this.countAck(this.#context.sid, this.#context.durable);
    this.advance();
  }

  /**
   * Replies to a REVALIDATE in the order of the learner's requests, once the earlier proposals are committed.
   * @param session limits the wait to this session's proposals, because a commit can outlast a client's connect timeout
   */
  reply(learner: ServedLearner, packet: Packet, session?: SessionId): void {
    const zxid = Math.max(
      learner.repliedAfter,
      session === undefined ? this.#proposed : this.#lastOf(session),
    ) as Zxid;
    if (zxid <= this.#committed) {
      this.#context.peerOutbox.send(learner.link, packet);
      return;
    }
    learner.repliedAfter = zxid;
    const waiting = this.#replies.get(zxid);
    if (waiting === undefined) this.#replies.set(zxid, [{ learner, packet }]);
    else waiting.push({ learner, packet });
  }

  /** The session's last outstanding proposal, or the last commit if it has none. */
  #lastOf(session: SessionId): Zxid {
    for (let at = this.#outstanding.length - 1; at >= 0; at--) {
      const proposal = this.#outstanding.at(at)!;
      if (proposal.session.equals(session)) return proposal.entry.zxid;
    }
    return this.#committed;
  }

  /** Records the latency of a server's acknowledgement of `zxid`, unless that txn is committed already. */
  countAck(sid: number, zxid: Zxid): void {
    const first = this.#outstanding.peek();
    if (first === undefined || zxid < first.entry.zxid) return;
    const acked = this.#outstanding.at(zxid - first.entry.zxid);
    if (acked !== undefined) this.#context.peerStats.acked(sid, this.#context.nowMs - acked.sentAtMs);
  }

  /** Commits whatever has its quorums, in order. */
  advance(): void {
    while (this.#outstanding.length > this.#unsent) {
      const next = this.#outstanding.peek()!;
      if (this.#isEnded || !this.#hasQuorums(next)) break;
      this.#commit(next);
    }
    this.sendIfDue();
  }

  /**
   * Whether a proposal is on the disks of every quorum that it needs. The leader counts like any other voter, only once
   * its own log is durable. Only connected learners count: a follower whose link has closed may since have truncated
   * the txn, so its old ACK could commit a write that no quorum has.
   */
  #hasQuorums({ entry: { zxid }, systems }: Outstanding): boolean {
    // A new Set is cheaper than clearing a kept one, for which V8 allocates a table in the old generation.
    const acked = new Set<number>();
    if (this.#context.durable >= zxid) acked.add(this.#context.sid);
    for (const learner of this.#learners) {
      if (learner.hasAcked(zxid) && !learner.isObserver) acked.add(learner.sid);
    }
    if (systems.every((system) => system.containsQuorum(acked))) return true;
    // With two voters, the oracle (`oracle.ts`) may substitute for the follower that is absent.
    return this.#context.oracle?.confirms(zxid, systems, acked) === true;
  }

  #commit(next: Outstanding): void {
    const { entry, reconfig } = next;
    const { zxid } = entry;
    this.#hooks.willCommit(zxid);
    const leader = reconfig === undefined ? undefined : this.#hooks.designate(next);
    this.#outstanding.shift();
    this.#outstandingBytes -= next.packet.length;
    this.#committed = zxid;
    const { counters, summaries } = this.#context.peerStats;
    counters.commit_count++;
    counters.request_commit_queued++;
    this.#commitTimeMs = this.#context.nowMs - next.sentAtMs;
    this.#pacer.committed(next.session, zxid, next.sentAtMs, this.#context.nowMs);
    summaries.quorum_ack_latency.add(this.#commitTimeMs);
    if (leader === undefined) this.#announceCommit(entry);
    else this.#announceActivation(entry, leader);
    const waiting = this.#replies.get(zxid);
    if (waiting !== undefined) {
      this.#replies.delete(zxid);
      for (const { learner, packet } of waiting) this.#context.peerOutbox.send(learner.link, packet);
    }
    if (reconfig === undefined || leader === undefined) return;
    // The reconfig is committed, so the proposals after it need only a quorum of the new configuration.
    this.#systems = [quorumSystemOf(reconfig)];
    this.#systemsOf = this.#context.view;
    for (let at = 0; at < this.#outstanding.length; at++) this.#outstanding.at(at)!.systems = this.#systems;
    if (leader !== this.#context.sid) this.#isEnded = true;
    this.#activation = { membership: reconfig, leader };
  }

  /** Returns the reconfig that was committed since the last call. The caller acts on it after it has been applied. */
  takeActivation(): Activation | undefined {
    const activation = this.#activation;
    this.#activation = undefined;
    return activation;
  }

  #announceCommit({ zxid, bytes }: LogEntry): void {
    const { peerOutbox } = this.#context;
    const commit = encodeCommit(zxid);
    let inform: ReturnType<typeof encodeInform> | undefined;
    for (const learner of this.#learners) {
      if (!learner.isForwarding) continue;
      if (!learner.isObserver) this.#sendCommit(learner, commit);
      else {
        inform ??= encodeInform(zxid, bytes);
        peerOutbox.send(learner.link, inform);
      }
    }
  }

  #announceActivation({ zxid, bytes }: LogEntry, leader: number): void {
    const { peerOutbox } = this.#context;
    const commit = encodeCommitAndActivate(zxid, leader);
    const inform = encodeInformAndActivate(zxid, leader, bytes);
    for (const learner of this.#learners) {
      if (!learner.isForwarding) continue;
      if (learner.isObserver) peerOutbox.send(learner.link, inform);
      else this.#sendCommit(learner, commit);
    }
  }

  /** Sends a COMMIT, unless the follower's COMMITs are held back until UPTODATE (`ServedLearner.heldCommits`). */
  #sendCommit({ heldCommits, link }: ServedLearner, commit: Packet): void {
    if (heldCommits === null) this.#context.peerOutbox.send(link, commit);
    else heldCommits.push(commit);
  }

  /** Drops the pending replies of a learner that has disconnected. */
  forget(learner: ServedLearner): void {
    for (const [zxid, waiting] of this.#replies) {
      const left = waiting.filter((reply) => reply.learner !== learner);
      if (left.length > 0) this.#replies.set(zxid, left);
      else this.#replies.delete(zxid);
    }
  }

  /** Continues in a new epoch. No proposal may be outstanding. */
  startEpoch(zxid: Zxid): void {
    invariant(this.#outstanding.length === 0, "an epoch begins while proposals are outstanding");
    invariant(epochOf(zxid) > epochOf(this.#proposed), `epoch ${zxid} begins behind ${this.#proposed}`);
    this.#proposed = zxid;
    this.#committed = zxid;
  }

  checkInvariants(): void {
    invariant(
      this.#proposed - this.#committed === this.#outstanding.length,
      "the outstanding proposals do not span from the last commit to the last proposal",
    );
    for (const zxid of this.#replies.keys())
      invariant(
        zxid > this.#committed && zxid <= this.#proposed,
        "a reply waits for no outstanding proposal",
      );
  }
}
