import { EPOCH_MAX, ZXID_ZERO, type Zxid } from "../../protocol/zxid.ts";
import { type QuorumSystem, quorumSystemOf } from "../quorum/quorum-system.ts";
import { type QuorumView, quorumSystemsOf } from "../quorum/quorum-view.ts";

/** What the oracle needs to know about the member that it belongs to. */
export interface OracleMember {
  readonly sid: number;
  readonly view: QuorumView;
  readonly nowMs: number;
  readonly tickMs: number;
  readonly syncLimitMs: number;
  readonly durable: Zxid;
  readonly peerOutbox: { queryOracle(): void };
  notice(level: "info" | "warn", message: string): void;
}

/** A request to the host to read the oracle's file. */
interface Query {
  /** Counts from 1. */
  readonly number: number;
  readonly queriedAtMs: number;
  /** How far this server's log was on disk at that time. */
  readonly durable: Zxid;
}

const QUERIES_PER_TICK = 4;
const NEVER = Number.POSITIVE_INFINITY;

/**
 * The failure detector of an ensemble with two voters (`oraclePath`, quorum-protocol 2.9). The *oracle* is a file by
 * which something outside the ensemble can *grant* this server the right to work alone. While the other voter, the
 * *partner*, is absent, a grant substitutes for its vote. The host reads the file; this class decides when to query it
 * and whether a result counts. `docs/guides/ensemble.md` explains the rules and the risks that remain.
 */
export class Oracle {
  readonly #member: OracleMember;
  #pending: Query | undefined;
  /** The last query, if its result was a grant. */
  #granted: Query | undefined;
  #queryAtMs = 0;
  #queries = 0;
  /** The followers that receive this leader's proposals. A reconfig can make any of them the partner. */
  readonly #followers = new Set<number>();
  /** From this time on a partner that does not follow counts as absent. */
  #absentFromMs = NEVER;

  constructor(member: OracleMember) {
    this.#member = member;
  }

  /** The other voter. Undefined unless this server is one of exactly two voters; otherwise the oracle is not used. */
  get partner(): number | undefined {
    const { sid, view } = this.#member;
    const { voters } = quorumSystemOf(view.committed);
    return voters.size === 2 && voters.has(sid) ? [...voters].find((voter) => voter !== sid) : undefined;
  }

  /** Whether the oracle's grant counts as the partner's vote right now. */
  get isSubstituting(): boolean {
    const { partner } = this;
    if (partner === undefined || this.#followers.has(partner)) return false;
    return this.#isGranted && this.#member.nowMs >= this.#absentFromMs;
  }

  /**
   * Whether the last reading of the file was a grant, and is recent. An old grant expires, because the file may be on a
   * device that has stopped responding.
   */
  get #isGranted(): boolean {
    const { nowMs, syncLimitMs } = this.#member;
    return this.#granted !== undefined && nowMs - this.#granted.queriedAtMs <= syncLimitMs;
  }

  get nextDeadline(): number {
    return this.#pending === undefined ? this.#queryAtMs : NEVER;
  }

  tick(): void {
    if (this.#member.nowMs >= this.#queryAtMs) this.#sendQuery();
  }

  /** The host has read the file. */
  checked(isGranted: boolean): void {
    const wasGranted = this.#granted !== undefined;
    this.#granted = isGranted ? this.#pending : undefined;
    this.#pending = undefined;
    if (isGranted === wasGranted) return;
    this.#member.notice(
      "info",
      `the oracle ${isGranted ? "allows" : "no longer allows"} this server to work alone`,
    );
  }

  /** Gives the partner time to appear, so that a short interruption leaves no write on one disk only. */
  awaitPartner(waitMs: number = this.#member.tickMs): void {
    this.#absentFromMs = this.#member.nowMs + waitMs;
  }

  /** A follower receives proposals from now on. If it is the partner, every commit needs its acknowledgement. */
  followerJoined(sid: number): void {
    this.#followers.add(sid);
  }

  followerLeft(sid: number): void {
    if (this.#followers.delete(sid) && sid === this.partner) this.awaitPartner();
  }

  leadershipEnded(): void {
    this.#followers.clear();
  }

  /** Whether `sids` together with the oracle are a quorum. */
  completes(sids: ReadonlySet<number>): boolean {
    return this.isSubstituting && this.#lacksOnlyPartner(quorumSystemsOf(this.#member.view), sids);
  }

  /**
   * Like {@link completes}, but also true while the partner is still being waited for. The leader uses it to keep
   * confirming sessions during that wait.
   */
  willComplete(sids: ReadonlySet<number>): boolean {
    return this.#isGranted && this.#lacksOnlyPartner(quorumSystemsOf(this.#member.view), sids);
  }

  /**
   * Whether a proposal may be committed without the partner. That takes a grant which was read after the proposal
   * reached this server's disk, so no write is acknowledged that began after the grant was withdrawn. If only such a
   * reading is missing, it is requested.
   */
  confirms(zxid: Zxid, systems: readonly QuorumSystem[], acked: ReadonlySet<number>): boolean {
    if (!this.isSubstituting || !this.#lacksOnlyPartner(systems, acked)) return false;
    if ((this.#granted?.durable ?? ZXID_ZERO) >= zxid) return true;
    this.#sendQuery();
    return false;
  }

  /** How often the host has been asked to read the file. */
  get queries(): number {
    return this.#queries;
  }

  /**
   * Like {@link completes}, but the grant must have been read by a query that came after the first `queries` ones. If
   * only such a query is missing, it is requested. A sync needs this, because an older grant may have been withdrawn
   * before the sync arrived.
   */
  confirmsAfter(queries: number, sids: ReadonlySet<number>): boolean {
    if (!this.completes(sids)) return false;
    if (this.#granted!.number > queries) return true;
    this.#sendQuery();
    return false;
  }

  /**
   * The first epoch from `epoch` on that this server may lead: the lower id takes the odd epochs, the higher id the
   * even ones. Two servers that each lead alone would otherwise give the same zxid to different txns, and no later
   * synchronisation could notice that their trees differ.
   */
  ownEpochFrom(epoch: number): number {
    const { partner } = this;
    if (partner === undefined || epoch >= EPOCH_MAX) return epoch;
    const remainder = this.#member.sid < partner ? 1 : 0;
    return epoch % 2 === remainder ? epoch : epoch + 1;
  }

  /**
   * Whether `sids` are a quorum of every configuration, apart from the missing partner. The oracle substitutes only in
   * the configuration of these two voters. One with other voters, which a reconfig proposes, needs its ordinary quorum.
   */
  #lacksOnlyPartner(systems: readonly QuorumSystem[], sids: ReadonlySet<number>): boolean {
    const { partner } = this;
    const { sid } = this.#member;
    if (partner === undefined || !sids.has(sid)) return false;
    const isPair = ({ voters }: QuorumSystem) => voters.size === 2 && voters.has(sid) && voters.has(partner);
    return systems.every((system) => isPair(system) || system.containsQuorum(sids));
  }

  #sendQuery(): void {
    if (this.#pending !== undefined) return;
    const { nowMs, tickMs, durable, peerOutbox } = this.#member;
    this.#queryAtMs = nowMs + tickMs / QUERIES_PER_TICK;
    if (this.partner === undefined) return;
    this.#pending = { number: ++this.#queries, queriedAtMs: nowMs, durable };
    peerOutbox.queryOracle();
  }
}
