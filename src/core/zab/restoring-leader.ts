import { epochOf, nextZxid, type Zxid, zxidText } from "../../protocol/zxid.ts";
import type { QuorumView } from "../quorum/quorum-view.ts";
import type { LogEntry } from "../ready.ts";
import type { Database } from "../tree/database.ts";
import { BUSY_PING } from "./failure-detection/busy-ping.ts";
import { installTimeMs } from "./install-time.ts";
import { Leader } from "./leader/leader.ts";
import type { PeerContext } from "./peer-context.ts";
import type { LinkAccepted } from "./peer-io.ts";
import type { Role } from "./role.ts";

/**
 * While the snapshot is written, the leader answers none of its learners' probes, and sends busy pings instead. They
 * must come well within `leaderChange.detectionTime`, or the learners would replace the leader as silent.
 */
const PING_MAX_MS = 100;

/**
 * Returns why a member cannot replace the ensemble's data by an operator's snapshot now, or undefined if it can. The
 * text is for that operator.
 */
export function restoreBlocker(role: Role | null, view: QuorumView): string | undefined {
  if (role === null || !role.isServing) return "The ensemble has no leader: try again when it has one";
  if (!(role instanceof Leader)) {
    return `Send the restore to the leader, server ${role.leaderSid}. It passes the data on to all members`;
  }
  if (view.lastSeen !== null) return "A reconfiguration is in progress: try again when it is done";
  // Apache keeps its old log when it receives a snapshot, and could later pass that log on as if nothing had happened.
  const apache = [...role.learners.values()].find(({ isForwarding, isOurs }) => isForwarding && !isOurs);
  if (apache === undefined) return undefined;
  return `Server ${apache.sid} runs Apache ZooKeeper. Stop it for the restore, and start it with an empty version-2`;
}

/**
 * Begins a restore and returns the member's new role, or undefined if it cannot begin. If the snapshot is from a later
 * zxid than the ensemble, the leader only raises its epoch, and the caller has to offer the database again. The restore
 * gets the leader's next zxid, which must not be lower than the zxids in the restored znodes.
 */
export function beginRestore(
  context: PeerContext,
  role: Role | null,
  database: Database,
  end: (reason: string) => void,
): Role | undefined {
  if (restoreBlocker(role, context.view) !== undefined) return undefined;
  if (!(role instanceof Leader) || role.isChangingEpoch) return undefined;
  if (database.lastProcessedZxid <= role.lastProposed)
    return new RestoringLeader(context, role, database, end);
  role.raiseEpochAbove(epochOf(database.lastProcessedZxid));
  return undefined;
}

/**
 * A leader that is replacing all data. For Zab, a restore is the last proposal of the epoch: the leader stores the new
 * data under its next zxid, and then steps down. That zxid is the highest, so the leader wins the election. It has no
 * log any more, so every other member receives the snapshot.
 *
 * If the others elect a leader without it, the restore is dropped like any proposal that was not committed. In neither
 * case can two members have different data under the same zxid.
 *
 * While the snapshot is written, this role ignores its learners. It only pings them, so that they do not start an
 * election.
 */
class RestoringLeader implements Role {
  readonly state = "leading";
  readonly isServing = false;
  readonly zabPhase = "synchronization";
  readonly leaderSid: number;
  nextDeadline: number;
  readonly #context: PeerContext;
  readonly #leader: Leader;
  readonly #end: (reason: string) => void;
  readonly #zxid: Zxid;
  readonly #giveUpAtMs: number;

  constructor(context: PeerContext, leader: Leader, database: Database, end: (reason: string) => void) {
    this.leaderSid = context.sid;
    this.nextDeadline = context.nowMs;
    this.#context = context;
    this.#leader = leader;
    this.#end = end;
    this.#zxid = nextZxid(leader.lastProposed);
    this.#giveUpAtMs = context.nowMs + context.initLimitMs + installTimeMs(database);
    // The log accepts no txn while the snapshot is installed.
    leader.sendProposals();
    context.stopServer();
    database.tree.lastProcessedZxid = database.lastChangeZxid = this.#zxid;
    context.database = database;
    // The snapshot may be from another ensemble. Its list of members must not become ours.
    context.showConfiguration();
    context.job({ kind: "installSnapshot", zxid: this.#zxid, database, isRestore: true });
  }

  tick(): void {
    const { nowMs, tickMs, initLimitMs, peerOutbox } = this.#context;
    if (nowMs >= this.#giveUpAtMs) {
      this.#end(
        `the restored snapshot was not written within initLimit (${initLimitMs} ms) and the time for its size`,
      );
      return;
    }
    this.nextDeadline = nowMs + Math.min(tickMs / 2, PING_MAX_MS);
    for (const { link, isForwarding } of this.#leader.learners.values())
      if (isForwarding) peerOutbox.send(link, BUSY_PING);
  }

  jobDone(): void {
    this.#end(`an operator restored a snapshot at zxid ${zxidText(this.#zxid)}`);
  }

  linkAccepted({ link }: LinkAccepted): void {
    this.#context.peerOutbox.close(link);
  }

  linkUp(): void {}
  linkDown(): void {}
  linkProgress(): void {}
  packet(): void {}
  epochsStored(): void {}
  persisted(): void {}

  /** The leader's outstanding proposals come before the restore, so they must not be applied to the new data. */
  stop(): readonly LogEntry[] {
    this.#leader.stop();
    return [];
  }
}
