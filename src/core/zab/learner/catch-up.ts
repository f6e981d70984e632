import { unreachable } from "../../../base/invariant.ts";
import { JuteError } from "../../../protocol/jute-reader.ts";
import type { QuorumPacket } from "../../../protocol/records/quorum.ts";
import { counterOf, epochOf, ZXID_ZERO, type Zxid, zxidText } from "../../../protocol/zxid.ts";
import { type Membership, memberOf } from "../../quorum/membership.ts";
import type { Database } from "../../tree/database.ts";
import { lastCommitted } from "../lineage/lineage.ts";
import { encodeAck, PacketType } from "../packets.ts";
import type { PeerContext } from "../peer-context.ts";
import type { DroppedTxns, JobDone, StorageJob } from "../peer-io.ts";
import type { RoleEnd, SyncMode } from "../role.ts";
import { checkSync, joinsOrStaysOut } from "./history-check.ts";
import type { LeaderLink } from "./leader-link.ts";
import type { ReceivedProposals } from "./received-proposals.ts";

/** The contents of a NEWLEADER packet. */
export interface NewLeader {
  /** The new epoch with counter 0, or {@link ZXID_ZERO} until NEWLEADER arrives. */
  readonly zxid: Zxid;
  /** The leader's configuration, or null if the packet has none. */
  readonly membership: Membership | null;
}

const UNDECIDED: NewLeader = Object.freeze({ zxid: ZXID_ZERO, membership: null });

/**
 * Synchronizes a learner with its leader's history, in memory and on disk. It covers the steps from DIFF, TRUNC or SNAP
 * to the acknowledgement of NEWLEADER (quorum-protocol 3.5). `Learner` passes it those packets, and the results of the
 * storage jobs that it starts.
 *
 * The sync also decides the fate of the clients that this member has kept connected through the election
 * (`client-hold.ts`). They stay after DIFF, and after a TRUNC that removes no txn that they have seen. A snapshot
 * disconnects them.
 */
export class CatchUp {
  readonly #context: PeerContext;
  readonly #link: LeaderLink;
  readonly #proposals: ReceivedProposals;
  readonly #end: RoleEnd;
  /** Whether the leader is sending its entire state, which is durable only once it is saved as a snapshot. */
  #isFullSync = false;
  /** Set if there is no usable data or the log could not be truncated. The learner then requests the entire state. */
  #requestsSnapshot: boolean;
  #mode: SyncMode | undefined;
  /**
   * Whether the local txns that this sync removes may have been acknowledged. The host keeps them in separate files,
   * together with that evidence (docs/internals/storage.md#set-aside-files).
   */
  #dropped: DroppedTxns | undefined;
  #newLeader: NewLeader = UNDECIDED;
  /** The proposal whose commit a damaged server awaits before it installs the leader's state. */
  #awaited: Zxid | undefined;

  constructor(context: PeerContext, link: LeaderLink, proposals: ReceivedProposals, end: RoleEnd) {
    this.#context = context;
    this.#link = link;
    this.#proposals = proposals;
    this.#end = end;
    this.#requestsSnapshot = !context.mayVote;
  }

  /** The sync mode that the leader chose on this link, if it has chosen yet. */
  get mode(): SyncMode | undefined {
    return this.#mode;
  }

  get newLeader(): NewLeader {
    return this.#newLeader;
  }

  /** The last zxid to report to the leader. Reporting zero requests the entire state. */
  get lastZxid(): Zxid {
    return this.#requestsSnapshot ? ZXID_ZERO : this.#context.lastZxid;
  }

  /** Forgets the sync mode before the learner reconnects. */
  restart(): void {
    this.#mode = undefined;
  }

  /** Handles the DIFF, TRUNC or SNAP packet that starts the sync. @throws JuteError for any other packet */
  begin({ type, zxid }: QuorumPacket): void {
    const { lastZxid } = this.#context;
    if ((type === PacketType.TRUNC || type === PacketType.SNAP) && this.#hasCountedAckAbove(zxid)) {
      this.#end.ended(
        `leader ${this.#link.leaderSid} requests that this server truncate to ${zxidText(zxid)}, but may still count its ` +
          `acknowledgement of ${zxidText(lastZxid)}. This server keeps that txn, and joins when it is committed`,
      );
      return;
    }
    // A leader that lacks committed txns of this member must not replace them (`history-check.ts`).
    const verdict = checkSync(
      this.#context,
      this.#link,
      zxid,
      type === PacketType.DIFF && !this.#requestsSnapshot,
    );
    if (!joinsOrStaysOut(verdict, this.#context, this.#end)) return;
    this.#requestsSnapshot ||= verdict.needsSnapshot;
    // After a failed truncation the tree is gone, so only the first verdict describes the log.
    this.#dropped ??= { ...verdict.dropped, committed: lastCommitted(this.#context.history) };
    switch (type) {
      case PacketType.DIFF:
        this.#chosen("DIFF", zxid);
        // This learner has reported an empty log, so the DIFF is the whole history and replaces the local data.
        if (this.#requestsSnapshot) {
          this.#replaceAll();
        } else this.#context.hold.keepUpTo(lastZxid);
        this.#startSyncing(this.#context.lastZxid);
        break;
      case PacketType.TRUNC:
        // This learner has reported an empty log, so there is nothing to truncate. If it accepted the TRUNC, both sides
        // would repeat this exchange forever.
        if (this.#requestsSnapshot) {
          throw new JuteError(`TRUNC to ${zxidText(zxid)}, although this server reported an empty log`);
        }
        this.#chosen("TRUNC", zxid);
        this.#link.phase = "cutting";
        this.#proposals.startAfter(zxid);
        this.#context.hold.keepUpTo(zxid);
        this.#loseDatabase();
        this.#dropReconfigAbove(zxid);
        this.#context.job({ kind: "truncate", zxid, dropped: this.#droppedAbove(zxid) });
        break;
      case PacketType.SNAP:
        this.#chosen("SNAP", zxid);
        this.#link.phase = "receiving";
        this.#proposals.startAfter(zxid);
        this.#replaceAll();
        break;
      default:
        throw new JuteError(`packet of type ${type} where DIFF, TRUNC or SNAP was expected`);
    }
  }

  /** Describes the txns that a truncation to `zxid` removes. */
  #droppedAbove(zxid: Zxid): DroppedTxns {
    const { after, evidence } = this.#dropped!;
    return { after: evidence === "unknown" ? zxid : (Math.min(after, zxid) as Zxid), evidence };
  }

  /**
   * Whether the leader counts acknowledgements from this server's earlier connections, as Apache does. It can then
   * commit such a txn at any moment, so the txn must never be missing from the disk (decision 44).
   */
  get #leaderKeepsAcks(): boolean {
    return !this.#link.isLeaderOurs && !this.#link.isObserver;
  }

  /**
   * Whether going back to `zxid` would remove a txn of the leader's own epoch, for which the leader may still count
   * this server's ACK. An Apache leader sends a follower that reconnects TRUNC to its last commit. It could then commit
   * the next txn with the old ACK, although no quorum has that txn on disk any more.
   */
  #hasCountedAckAbove(zxid: Zxid): boolean {
    const { lastZxid, acceptedEpoch } = this.#context;
    return this.#leaderKeepsAcks && lastZxid > zxid && epochOf(lastZxid) === acceptedEpoch;
  }

  #chosen(mode: SyncMode, zxid: Zxid): void {
    this.#mode = mode;
    const { lastZxid } = this.#context;
    this.#context.notice(
      "info",
      `leader ${this.#link.leaderSid} sends ${mode} ${zxidText(zxid)}, the last local zxid is ${zxidText(lastZxid)}`,
    );
  }

  #replaceAll(): void {
    this.#isFullSync = true;
    this.#context.hold.release(
      "the leader sends its whole state, which does not show the results of single writes",
    );
    this.#loseDatabase();
  }

  /** Discards the current tree. It is about to be replaced, and two trees may not fit in memory. */
  #loseDatabase(): void {
    this.#context.isDatabaseLost = true;
    this.#context.database = this.#context.options.createDatabase();
  }

  /**
   * Forgets a proposed reconfig whose txn is about to be removed from the log, because this server must no longer
   * complete it (fault scenario F46). Forgetting it first is safe: while the txn is in the log, it will be found again.
   */
  #dropReconfigAbove(zxid: Zxid): void {
    const { lastSeen } = this.#context.view;
    if (lastSeen !== null && lastSeen.version > zxid) this.#context.setLastSeen(null);
  }

  #startSyncing(from: Zxid): void {
    this.#link.phase = "syncing";
    this.#proposals.startAfter(from);
    this.#link.restartClock();
  }

  /** Adopts the database that was decoded from the leader's snapshot. */
  received(database: Database): void {
    this.#context.database = database;
    // The snapshot may contain parts of later txns, so the digests cannot be checked until NEWLEADER.
    database.beginFuzziness();
    this.#startSyncing(this.#proposals.last);
  }

  /** Handles a finished storage job. Returns false if the learner must reconnect and request the entire state. */
  jobDone(done: JobDone): boolean {
    const context = this.#context;
    switch (done.kind) {
      case "recovered":
        context.database = done.database;
        this.#databaseIsOnDisk();
        if (done.lastZxid === this.#proposals.last) {
          this.#startSyncing(done.lastZxid);
          return true;
        }
        // The leader continues from the truncation point, but the local log ends elsewhere. The disk may never have had
        // all the txns, for example on an observer that kept no log.
        context.notice(
          "warn",
          `the log was cut to ${zxidText(this.#proposals.last)}, but ends at ${zxidText(done.lastZxid)}; asking leader ${this.#link.leaderSid} for a snapshot`,
        );
        this.#requestsSnapshot = true;
        return false;
      case "truncateRejected":
        context.notice(
          "warn",
          `${done.reason}; asking leader ${this.#link.leaderSid} for a snapshot instead`,
        );
        this.#requestsSnapshot = true;
        return false;
      case "snapshotInstalled":
        this.#databaseIsOnDisk();
        this.#isFullSync = false;
        this.#proposals.snapshotInstalled();
        this.#finishSync();
        return true;
      case "logRoomMade":
        if (done.fits) this.#finishSync();
        else this.#installDiff();
        return true;
      default:
        return unreachable(done, "storage job");
    }
  }

  #databaseIsOnDisk(): void {
    this.#context.isDatabaseLost = false;
    this.#context.hasUnlogged = false;
  }

  /**
   * Handles NEWLEADER, which ends the sync or announces the leader's next epoch.
   *
   * @throws JuteError if its epoch is not the accepted one
   */
  complete(zxid: Zxid, data: Uint8Array | null): void {
    const { acceptedEpoch } = this.#context;
    if (epochOf(zxid) !== acceptedEpoch || counterOf(zxid) !== 0) {
      throw new JuteError(`NEWLEADER of ${zxidText(zxid)}, while epoch ${acceptedEpoch} was accepted`);
    }
    const membership = data === null || data.length <= 1 ? null : this.#context.parseMembership(data);
    this.#newLeader = { zxid, membership };
    if (this.#link.phase !== "syncing") this.#acknowledge();
    else if (this.#mayHaveLostCountedAck) this.#awaitCommit(this.#proposals.last);
    else if (this.#isFullSync || this.#mustStoreHistory) this.#install();
    else this.#storeDiff();
  }

  /**
   * Logs the DIFF if it certainly fits on the disk, and otherwise lets the host make room first. A DIFF is logged in one
   * piece, so no snapshot can make a part of it obsolete meanwhile, and a disk that it had filled would stay full.
   */
  #storeDiff(): void {
    const bytes = this.#link.isLogging ? this.#proposals.committedBytes : 0;
    if (bytes === 0 || (this.#context.options.hasLogRoom?.(bytes) ?? true)) this.#finishSync();
    else this.#awaitJob({ kind: "makeLogRoom", bytes });
  }

  /**
   * Saves the result of a DIFF that does not fit into the log as a snapshot. That snapshot is this server's own tree and
   * the DIFF, so it has every local txn, whatever the leader has revealed of its history.
   */
  #installDiff(): void {
    const context = this.#context;
    const dropped: DroppedTxns = { after: context.lastZxid, evidence: "uncommitted" };
    const diffBytes = this.#proposals.committedBytes;
    this.#proposals.applyCommitted();
    const { lastZxid: zxid, database } = context;
    this.#awaitJob({ kind: "installSnapshot", zxid, database, dropped, diffBytes });
  }

  /** Starts a job on which the end of the sync depends. The leader's packets are buffered meanwhile. */
  #awaitJob(job: StorageJob): void {
    this.#link.phase = "installing";
    // The link does not time out while this server waits for its own disk.
    this.#link.deadlineMs = Number.POSITIVE_INFINITY;
    this.#context.job(job);
  }

  /**
   * Whether the leader may count an ACK for a txn that this server has lost. A damaged server cannot tell which of the
   * uncommitted proposals it has acknowledged before. If it installed a snapshot without them and crashed, it would
   * vote without a txn that the leader can commit with its old ACK. So it waits until they are committed, and includes
   * them in the snapshot.
   */
  get #mayHaveLostCountedAck(): boolean {
    const proposals = this.#proposals;
    return this.#context.isDamaged && this.#leaderKeepsAcks && !proposals.isCommitted(proposals.last);
  }

  #awaitCommit(zxid: Zxid): void {
    this.#awaited = zxid;
    this.#context.notice(
      "info",
      `the repair waits until leader ${this.#link.leaderSid} has committed ${zxidText(zxid)}`,
    );
  }

  /** Continues a sync that waits for a commit, if that has arrived. Call it after each packet of the sync. */
  resume(): void {
    if (this.#awaited === undefined || !this.#proposals.isCommitted(this.#awaited)) return;
    this.#awaited = undefined;
    this.#install();
  }

  /**
   * Whether this is an observer without a log that becomes a voter in the leader's configuration. Its acknowledgement
   * counts towards that configuration's quorum, so it must first write the history to disk (invariant S13).
   */
  get #mustStoreHistory(): boolean {
    const { membership } = this.#newLeader;
    if (this.#link.isLogging || membership === null) return false;
    return memberOf(membership, this.#context.sid)?.peerType === "participant";
  }

  /**
   * Replaces a configuration proposed by an earlier leader with the current leader's. A server must not complete a
   * reconfig whose txn it lacks, so this happens only after the history has arrived (fault scenario F46).
   */
  #adoptProposed(membership: Membership): void {
    const { committed, lastSeen } = this.#context.view;
    if (!this.#context.options.server.allowsReconfig) return;
    if (membership.version > committed.version) {
      if (lastSeen?.version !== membership.version) this.#context.setLastSeen(membership);
    } else if (lastSeen !== null && !this.#proposals.isPending(lastSeen.version)) {
      this.#context.setLastSeen(null);
    }
  }

  /** Finishes a full sync: applies the committed txns in memory, then saves the tree as a snapshot if required. */
  #install(): void {
    const context = this.#context;
    this.#proposals.applyCommitted();
    if (this.#isFullSync) context.database.endFuzziness();
    // An observer without a log keeps the tree in memory only. If its disk is damaged, it writes a snapshot to repair
    // that.
    if (!this.#link.isLogging && !this.#mustStoreHistory && !context.isDamaged) {
      context.hasUnlogged = true;
      context.isDatabaseLost = false;
      this.#finishSync();
      return;
    }
    // The snapshot replaces the whole local log. Any reconfig that the leader has is in its tree or in NEWLEADER.
    if (this.#isFullSync) this.#dropReconfigAbove(ZXID_ZERO);
    const { lastZxid: zxid, database } = context;
    this.#awaitJob({ kind: "installSnapshot", zxid, database, dropped: this.#dropped });
  }

  /**
   * Finishes the sync, in an order that protects committed txns (invariant S13).
   *
   * The committed txns are logged before the epoch is stored. In the opposite order, a crash in between would leave a
   * server that votes with the new epoch but lacks those txns, and it could win against the servers that have them.
   * NEWLEADER is acknowledged after both, because the leader counts that ACK as proof that its history is on this disk.
   * The uncommitted proposals come last, because they may belong to the new epoch, and their ACKs must follow that of
   * NEWLEADER.
   */
  #finishSync(): void {
    this.#link.phase = "following";
    this.#requestsSnapshot = false;
    this.#context.mayVote = true;
    this.#link.restartClock();
    this.#proposals.logCommitted();
    this.#acknowledge();
    this.#proposals.logPending();
  }

  #acknowledge(): void {
    const { zxid, membership } = this.#newLeader;
    if (membership !== null) this.#adoptProposed(membership);
    this.#context.storeCurrent(epochOf(zxid));
    this.#link.sendDurable(encodeAck(zxid));
  }
}
