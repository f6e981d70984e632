import { Fifo } from "../../../base/fifo.ts";
import { JuteError } from "../../../protocol/jute-reader.ts";
import { OpCode } from "../../../protocol/opcode.ts";
import { shortLivedCopy } from "../../../protocol/short-lived.ts";
import { decodeTxn, type LoggedTxn } from "../../../protocol/txn.ts";
import { epochOf, follows, ZXID_ZERO, type Zxid, zxidText } from "../../../protocol/zxid.ts";
import type { LogEntry } from "../../ready.ts";
import { encodeAck } from "../packets.ts";
import type { LoggedEntry, PeerContext } from "../peer-context.ts";
import type { LeaderLink } from "./leader-link.ts";

/** The log stores each txn with a checksum, a length and an end mark. */
const RECORD_FRAME_BYTES = 13;

/** Called after a broadcast txn is applied. `leader` is the server id sent with the commit of a reconfig, if any. */
export type TxnCommitted = (logged: LoggedEntry, leader: number | undefined) => void;

/**
 * A txn that waits for the end of a sync in its encoded form. Decoded, the parts of a multi take ten times their size,
 * which the leader's limit for a DIFF does not count.
 */
class EncodedEntry implements LoggedEntry {
  readonly entry: LogEntry;

  constructor(entry: LogEntry) {
    this.entry = entry;
  }

  get txn(): LoggedTxn {
    // `proposed` has already checked these bytes against the limit for a field.
    return decodeTxn(this.entry.bytes, this.entry.bytes.length);
  }
}

/** Tracks the proposals and commits that a learner receives from its leader (quorum-protocol 3.5, 4.4). */
export class ReceivedProposals {
  readonly #context: PeerContext;
  readonly #link: LeaderLink;
  readonly #onCommitted: TxnCommitted;
  #last: Zxid = ZXID_ZERO;
  /** Proposals that are not applied yet. During the `syncing` phase they are not logged yet either. */
  readonly #pending = new Fifo<LoggedEntry>();
  /** During `syncing`: how many proposals at the head of `#pending` are committed. These are logged first. */
  #committed = 0;
  /** The reconfigs that {@link applyCommitted} has applied, and that are not on disk until the snapshot is. */
  readonly #unstoredReconfigs: LoggedEntry[] = [];
  /** The last zxid whose acknowledgement has been recorded in the metrics. */
  #ackCounted: Zxid = ZXID_ZERO;

  constructor(context: PeerContext, link: LeaderLink, onCommitted: TxnCommitted) {
    this.#context = context;
    this.#link = link;
    this.#onCommitted = onCommitted;
  }

  /** The last zxid that the leader has sent, or that it assumes this learner already has. */
  get last(): Zxid {
    return this.#last;
  }

  /** Sets the zxid that the leader's next proposal must follow. */
  startAfter(zxid: Zxid): void {
    this.#last = zxid;
  }

  /** Handles a PROPOSAL. @throws JuteError if it is malformed or out of sequence */
  proposed(zxid: Zxid, data: Uint8Array): void {
    const isSyncing = this.#link.phase === "syncing";
    // During a sync, a txn may arrive twice or may already be in the snapshot.
    if (zxid <= this.#last) {
      if (isSyncing) return;
      throw new JuteError(`proposal ${zxidText(zxid)} behind ${zxidText(this.#last)}`);
    }
    if (!follows(this.#last, zxid)) {
      throw new JuteError(
        `proposal ${zxidText(zxid)} does not follow ${zxidText(this.#last)}: something is missing`,
      );
    }
    const { acceptedEpoch, currentEpoch } = this.#context;
    const epoch = isSyncing ? acceptedEpoch : currentEpoch;
    if (epochOf(zxid) > epoch) throw new JuteError(`proposal ${zxidText(zxid)}, while epoch ${epoch} is led`);
    // The host reuses the memory of `data`.
    const bytes = shortLivedCopy(data);
    const txn = decodeTxn(bytes, this.#context.options.server.fieldBytesMax);
    if (txn.header.zxid !== zxid)
      throw new JuteError(`proposal ${zxidText(zxid)} holds txn ${zxidText(txn.header.zxid)}`);
    // Parse the configuration now, so that an invalid one is rejected before it is queued for the log.
    if (txn.body.type === OpCode.reconfig) this.#context.parseMembership(txn.body.data);
    this.#last = zxid;
    const logged = { txn, entry: { zxid, bytes } };
    const hasParts = txn.body.type === OpCode.multi || txn.body.type === OpCode.closeSession;
    this.#pending.push(isSyncing && hasParts ? new EncodedEntry(logged.entry) : logged);
    const { counters, summaries } = this.#context.peerStats;
    // Apache counts proposals on followers only, and dashboards sum them over the ensemble.
    if (!this.#link.isObserver) {
      counters.learner_proposal_received_count++;
      summaries.proposal_latency.add(this.#ageOf(txn));
    }
    if (isSyncing) return;
    this.#log(logged);
    this.#context.stats.observer?.proposed(logged.entry);
  }

  /**
   * Records a reconfig's configuration as proposed when its txn is logged. This must not happen earlier, because a
   * server must not complete a reconfig whose txn it lacks (fault scenario F46). A sync can resend reconfigs older than
   * the committed configuration, and those are ignored.
   */
  #noteReconfig({ txn: { body } }: LoggedEntry): void {
    if (body.type !== OpCode.reconfig || !this.#context.options.server.allowsReconfig) return;
    const membership = this.#context.parseMembership(body.data);
    if (membership.version > this.#context.view.committed.version) this.#context.setLastSeen(membership);
  }

  /** Appends a proposal to the log. A follower acknowledges it once it is durable. */
  #log(logged: LoggedEntry): void {
    const { isLogging, isObserver, isLeaderOurs } = this.#link;
    const { entry } = logged;
    this.#noteReconfig(logged);
    if (!isLogging) {
      this.#context.hasUnlogged = true;
      return;
    }
    this.#context.append(entry);
    if (isObserver) return;
    if (isLeaderOurs) this.#link.acknowledgeUpTo(entry.zxid);
    else this.#link.sendDurable(encodeAck(entry.zxid));
  }

  /** Returns the milliseconds since the leader timestamped the txn. */
  #ageOf({ header }: LoggedTxn): number {
    return Math.max(0, this.#context.turn.wallMs - header.time);
  }

  /**
   * Handles a COMMIT or COMMITANDACTIVATE.
   *
   * @param leader for COMMITANDACTIVATE, the id of the leader in the new configuration
   * @throws JuteError if `zxid` is not the oldest uncommitted proposal
   */
  commit(zxid: Zxid, leader: number | undefined): void {
    this.#context.peerStats.counters.learner_commit_received_count++;
    if (this.#link.phase === "syncing") {
      this.#commitInSync(zxid);
      return;
    }
    const next = this.#pending.peek();
    if (next === undefined || next.entry.zxid !== zxid) {
      const expected = next === undefined ? "nothing" : zxidText(next.entry.zxid);
      throw new JuteError(`commit of ${zxidText(zxid)} where ${expected} is the next proposal`);
    }
    this.#pending.shift();
    this.#context.peerStats.counters.request_commit_queued++;
    this.#context.peerStats.summaries.commit_propagation_latency.add(this.#ageOf(next.txn));
    const { server } = this.#context;
    if (server === null) this.#context.apply(next);
    else server.committed(next.txn, next.entry);
    this.#onCommitted(next, leader);
  }

  #commitInSync(zxid: Zxid): void {
    const next = this.#pending.at(this.#committed);
    // Ignore the commit of a txn that the snapshot already contained.
    if (next === undefined || zxid < next.entry.zxid) {
      if (zxid <= this.#last) return;
    } else if (zxid === next.entry.zxid) {
      this.#committed++;
      return;
    }
    throw new JuteError(`commit of ${zxidText(zxid)}, which was not proposed`);
  }

  /**
   * Handles an INFORM, which gives an observer a proposal and its commit in one packet.
   *
   * @throws JuteError in the same cases as {@link proposed} and {@link commit}
   */
  informed(zxid: Zxid, data: Uint8Array, leader: number | undefined): void {
    const before = this.#last;
    this.proposed(zxid, data);
    if (this.#last !== before) this.commit(zxid, leader);
  }

  /** Whether this leader has proposed the txn and not yet committed it. */
  isPending(zxid: Zxid): boolean {
    for (let at = 0; at < this.#pending.length; at++) {
      if (this.#pending.at(at)!.entry.zxid === zxid) return true;
    }
    return false;
  }

  /** Whether the leader has committed all of its proposals up to `zxid`. */
  isCommitted(zxid: Zxid): boolean {
    const next = this.#pending.at(this.#committed);
    return next === undefined || next.entry.zxid > zxid;
  }

  /** How much the log grows by the committed txns that the sync has delivered. */
  get committedBytes(): number {
    let bytes = 0;
    for (let at = 0; at < this.#committed; at++)
      bytes += this.#pending.at(at)!.entry.bytes.length + RECORD_FRAME_BYTES;
    return bytes;
  }

  /** Applies the committed txns without logging them, at the end of a sync that is saved as a snapshot. */
  applyCommitted(): void {
    for (; this.#committed > 0; this.#committed--) {
      const { txn, entry } = this.#pending.shift()!;
      if (txn.body.type === OpCode.reconfig) this.#unstoredReconfigs.push({ txn, entry });
      this.#context.apply({ txn, entry });
    }
  }

  /** Records the reconfigs among the txns of {@link applyCommitted}, which are now durable in a snapshot. */
  snapshotInstalled(): void {
    for (const logged of this.#unstoredReconfigs.splice(0)) this.#noteReconfig(logged);
  }

  /** Logs and applies the committed txns, at the end of a sync that is not saved as a snapshot. */
  logCommitted(): void {
    for (; this.#committed > 0; this.#committed--) {
      const { txn, entry } = this.#pending.shift()!;
      const logged = { txn, entry };
      if (this.#link.isLogging) this.#context.append(logged.entry);
      else this.#context.hasUnlogged = true;
      this.#noteReconfig(logged);
      this.#context.apply(logged);
    }
  }

  /** Logs the uncommitted proposals left at the end of a sync, as if they had just arrived. */
  logPending(): void {
    for (let at = 0; at < this.#pending.length; at++) this.#log(this.#pending.at(at)!);
  }

  /** Records the acknowledgement latency of the proposals that have just become durable. */
  persisted(): void {
    if (this.#link.isObserver || !this.#link.hasHistory) return;
    const { durable, peerStats } = this.#context;
    const first = this.#pending.peek()?.entry.zxid ?? durable;
    for (let at = Math.max(0, this.#ackCounted + 1 - first); ; at++) {
      const next = this.#pending.at(at);
      if (next === undefined || next.entry.zxid > durable) return;
      this.#ackCounted = next.entry.zxid;
      peerStats.summaries.proposal_ack_creation_latency.add(this.#ageOf(next.txn));
    }
  }

  /** Returns the entries that are logged but not committed, oldest first. */
  entries(): LogEntry[] {
    const entries: LogEntry[] = [];
    if (!this.#link.hasHistory || !this.#link.isLogging) return entries;
    for (let at = 0; at < this.#pending.length; at++) entries.push(this.#pending.at(at)!.entry);
    return entries;
  }
}
