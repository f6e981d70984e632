import { invariant } from "../../base/invariant.ts";
import type { Instant } from "../../base/ports.ts";
import { decodeTxn, type LoggedTxn } from "../../protocol/txn.ts";
import { ZXID_ZERO, type Zxid } from "../../protocol/zxid.ts";
import { HeldClients } from "../pipeline/hold/held-clients.ts";
import type { MachineOptions } from "../pipeline/machine-options.ts";
import type { Outbox } from "../pipeline/replies/outbox.ts";
import type { ServerMachine } from "../pipeline/server-machine.ts";
import type { Input, LogEntry } from "../ready.ts";
import { changesZnodes } from "../tree/changes-znodes.ts";
import type { Database } from "../tree/database.ts";
import type { WatchManager } from "../watch/watch-manager.ts";
import type { RoundTrips } from "./failure-detection/round-trips.ts";
import type { PeerOptions } from "./peer-options.ts";
import type { PeerStats } from "./peer-stats.ts";

/** What the hold needs to know about the member that it belongs to. */
export interface HoldingMember {
  readonly options: Omit<PeerOptions, "database">;
  readonly database: Database;
  readonly outbox: Outbox;
  readonly peerStats: PeerStats;
  readonly now: Instant;
  readonly roundTrips: Pick<RoundTrips, "typicalMs">;
  machineOptions(): MachineOptions;
  notice(level: "info" | "warn", message: string): void;
}

/** One leader's term. It can span several epochs, because a leader can begin one without an election. */
export interface Term {
  readonly leaderSid: number;
  readonly epoch: number;
  /**
   * The id of the epoch in the lineage (`lineage/lineage.ts`), which changes only with an election. It is 0 if the
   * leader keeps no lineage.
   */
  readonly id: number;
  /** Whether the epoch certainly began with an election: this member leads it, or follows Apache directly. */
  readonly isElected: boolean;
}

/** Connecting with TLS, agreeing on the epoch and synchronising take up to this many round trips. */
const JOIN_ROUND_TRIPS = 9;
const NEVER = Number.POSITIVE_INFINITY;

/**
 * Carries a member's clients from one role to the next, so that they do not notice an election. This is called a
 * *hold*: the connections, sessions and watches stay, but the clients get no output. `pipeline/hold/` keeps the
 * clients; this class decides whether their state can still be trusted.
 *
 * A held client must see nothing but a delay. Its output is withheld until the member serves again, because until then
 * a leader may still truncate the txns from which that output was made. And every txn must be applied through the held
 * clients, so that it fires their watches and answers their writes. If either cannot be ensured, {@link release} closes
 * the connections. docs/internals/leader-changes.md#why-the-client-pause-is-safe has the argument (decision 45).
 */
export class ClientHold {
  readonly #member: HoldingMember;
  /** The server of the role that has just ended. It may be in the middle of a step, so {@link settle} takes it over. */
  #retired: ServerMachine | undefined;
  #clients: HeldClients | undefined;
  /** The last txn that was applied through the held clients. */
  #zxid: Zxid = ZXID_ZERO;
  /** Txns that are logged and not applied, because the next leader may truncate them. Oldest first. */
  #undecided: readonly LogEntry[] = [];
  /** The term in which this member served last. */
  #term: Term | undefined;
  #startedMs = 0;
  /** When the hold began, or was last renewed. */
  #renewedMs = 0;

  constructor(member: HoldingMember) {
    this.#member = member;
  }

  get isActive(): boolean {
    return this.#clients !== undefined || this.#retired !== undefined;
  }

  /** The zxid of the last txn that is logged but kept out of the tree, or undefined if there is none. */
  get lastUndecided(): Zxid | undefined {
    return this.#undecided.at(-1)?.zxid;
  }

  /** The zxid of the last txn that is kept out of the tree and changes a znode. */
  get lastUndecidedChange(): Zxid | undefined {
    return this.#undecided.findLast(({ bytes }) => changesZnodes(decodeTxn(bytes, bytes.length)))?.zxid;
  }

  /** The watches that the next server must be created with. */
  get watches(): WatchManager | undefined {
    return this.#clients?.watches;
  }

  get nextDeadline(): number {
    return this.#clients === undefined ? NEVER : Math.min(this.#endMs, this.#clients.nextDeadline);
  }

  get #endMs(): number {
    return this.#renewedMs + this.#lengthMs;
  }

  /**
   * How long a hold lasts unless it is renewed: `holdTime` for the election, and the round trips to join its winner.
   */
  get #lengthMs(): number {
    const { options, roundTrips } = this.#member;
    return options.ensemble.holdTimeMs + Math.ceil(JOIN_ROUND_TRIPS * roundTrips.typicalMs);
  }

  /** Begins to hold the clients of a server whose role has ended. */
  begin(server: ServerMachine): void {
    this.release("the role has ended before it took over the clients");
    this.#retired = server;
    this.#startedMs = this.#renewedMs = this.#member.now.elapsedMs;
  }

  /**
   * Restarts the time limits of the hold, but not the sessions' leases, which limit how long a client stays connected
   * without the leader's confirmation (docs/internals/session-leases.md). It is called while a quorum is connected to a
   * new leader that does not serve yet. No other member could serve the clients then, so closing them would gain
   * nothing.
   */
  renew(): void {
    this.#renewedMs = this.#member.now.elapsedMs;
    this.#clients?.renew(this.#startedMs + this.#lengthMs);
  }

  /**
   * Takes the clients over from the server whose role has ended. If the member has replaced its database, the clients
   * move to the new one, so that the memory of the old one is freed. Call it after each input.
   */
  settle(): void {
    const member = this.#member;
    const retired = this.#retired;
    if (retired !== undefined) {
      this.#retired = undefined;
      this.#zxid = retired.database.lastProcessedZxid;
      member.outbox.withhold();
      const { holdTimeMs } = member.options.ensemble;
      this.#clients = new HeldClients(member.machineOptions(), retired.detachClients(), holdTimeMs);
    }
    if (this.#clients !== undefined && this.#clients.database !== member.database)
      this.#clients.moveTo(member.machineOptions());
  }

  /** Sets the current time. */
  at(now: Instant): void {
    this.#clients?.at(now);
  }

  /** Takes an input that concerns clients. */
  step(input: Input): void {
    const { now, options } = this.#member;
    if (this.#clients === undefined) return;
    if (input.kind !== "tick" || now.elapsedMs < this.#endMs) this.#clients.step(input);
    else this.release(`there is no leader within leaderChange.holdTime (${options.ensemble.holdTimeMs} ms)`);
  }

  /** Takes the txns that the previous role logged but did not apply. Returns false if the caller must apply them. */
  defer(tail: readonly LogEntry[]): boolean {
    if (!this.isActive) return false;
    this.#undecided = this.#undecided.concat(tail);
    return true;
  }

  /**
   * Called once the next leader's history is known to contain this member's log up to `zxid`. It applies the undecided
   * txns up to there, and drops the later ones.
   */
  keepUpTo(zxid: Zxid): void {
    if (!this.#isConsistent()) return;
    if (zxid < this.#zxid) {
      this.release("the leader truncates txns that this server has applied");
      return;
    }
    const { fieldBytesMax } = this.#member.options.server;
    const kept = this.#undecided.filter((entry) => entry.zxid <= zxid);
    this.#undecided = [];
    for (const entry of kept) this.apply(decodeTxn(entry.bytes, fieldBytesMax), entry);
  }

  /** Applies the next txn through the held clients. Returns false if there are none, so that the caller must. */
  apply(txn: LoggedTxn, entry: LogEntry): boolean {
    if (!this.#isConsistent()) return false;
    this.#zxid = entry.zxid;
    this.#clients!.apply(txn, entry);
    return true;
  }

  /**
   * Whether clients are held, and every txn in the tree was applied through them. If they have missed one, it closes
   * them.
   */
  #isConsistent(): boolean {
    if (!this.isActive) return false;
    this.settle();
    if (this.#member.database.lastProcessedZxid === this.#zxid) return true;
    this.release("this server has reloaded its data");
    return false;
  }

  /** Gives the clients to `server`, which has just begun to serve in `term`. Its whole tree is committed. */
  resume(server: ServerMachine, term: Term): void {
    const before = this.#term;
    this.#term = term;
    if (!this.#isConsistent()) return;
    const member = this.#member;
    // Unless an election lies between the two terms, a write that is submitted again could be applied twice.
    if (before === undefined || !isLaterTerm(term, before))
      this.release("this server has rejoined its leader, which may still process its earlier requests");
    else if (server.role === "leader" && !member.options.ensemble.leaderServes)
      this.release("this server leads, and leaderServes is off");
    if (this.#clients === undefined) return;
    const state = this.#clients.detachClients();
    this.#clients = undefined;
    member.outbox.release();
    const writes = server.adopt(state, member.now);
    const heldMs = member.now.elapsedMs - this.#startedMs;
    const { length } = state.connections;
    const { holds } = member.peerStats;
    holds.keptConnections += length;
    holds.resubmittedWrites += writes;
    holds.durationMs.add(heldMs);
    if (length > 0)
      member.notice(
        "info",
        `kept ${length} client connections for ${heldMs} ms, resubmitted ${writes} writes`,
      );
  }

  /** Ends the hold, if there is one, by closing the connections. `reason` is a sentence for the log. */
  release(reason: string): void {
    const member = this.#member;
    this.#retired?.closeConnections();
    this.#retired = undefined;
    if (this.#clients === undefined) return;
    const count = this.#clients.closeAll();
    this.#clients = undefined;
    member.outbox.discard();
    member.peerStats.holds.abandoned++;
    if (count > 0) member.notice("info", `closing ${count} client connections: ${reason}`);
    for (const { bytes } of this.#undecided) member.database.replay(bytes);
    this.#undecided = [];
  }

  checkInvariants(): void {
    invariant(this.#retired === undefined || this.#clients === undefined, "two sets of clients are held");
    invariant(this.isActive || this.#undecided.length === 0, "txns are undecided without a hold");
    if (this.#clients === undefined) return;
    let previous = this.#zxid;
    for (const { zxid } of this.#undecided) {
      invariant(zxid > previous, "the undecided txns do not follow the applied ones in order");
      previous = zxid;
    }
    this.#clients.checkInvariants();
  }
}

/**
 * Whether an election separates `term` from `before`, so that no request sent to the earlier leader can be committed
 * any more. Only then may the unanswered writes of held clients be submitted again, or a write could be applied twice.
 * A higher epoch alone does not show an election
 * (docs/internals/leader-changes.md#a-write-that-is-missing-from-the-history-can-never-commit).
 */
export function isLaterTerm(term: Term, before: Term): boolean {
  if (term.epoch <= before.epoch) return false;
  if (term.isElected) return true;
  return term.id !== 0 && before.id !== 0 ? term.id !== before.id : term.leaderSid !== before.leaderSid;
}
