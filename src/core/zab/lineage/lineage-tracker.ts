import { counterOf, ZXID_ZERO, type Zxid } from "../../../protocol/zxid.ts";
import { areRelated } from "./compare-histories.ts";
import {
  type EpochStart,
  type History,
  JOINED_MAX,
  type Lineage,
  NO_LINEAGE,
  skips,
  withEpoch,
} from "./lineage.ts";
import type { SafetyStatus } from "./safety-status.ts";
import type { HistoryRejection } from "./verdict.ts";

/** What a member has stored about its history. */
export type StoredLineage = Pick<History, "lineage" | "committed"> & Partial<Authorship>;

/** Who wrote the data. */
type Authorship = Pick<History, "provenance" | "standaloneAfter" | "isNative">;

/** Keeps a member's lineage, its last committed txn and its standing in the ensemble up to date, across its roles. */
export class LineageTracker {
  lineage: Lineage;
  committed: Zxid;
  authorship: Authorship;
  /** Set from the rejection of a history until this member serves again. */
  rejection: HistoryRejection | undefined;
  /** Set while the ensemble is halted. */
  halt: SafetyStatus | undefined;
  /** The lower epoch with which this member votes to let more data win, until its next role ends. */
  yieldedEpoch: number | undefined;
  /** The lineage that becomes this member's when it has the history of the newest epoch in it. */
  #next: Lineage | undefined;
  #stored: Lineage;

  /** @param newestTxn dates the data, and is called only if that has no lineage */
  constructor(
    { lineage, committed, ...authorship }: StoredLineage,
    lastZxid: Zxid,
    newestTxn?: () => Lineage["inherited"],
  ) {
    // After a crash during a sync, the log can be ahead of the stored lineage.
    const epochs = lineage.epochs.filter((start) => !skips(start, lastZxid));
    this.lineage = epochs.length > 0 ? { ...lineage, epochs } : { ...NO_LINEAGE, inherited: newestTxn?.() };
    this.#stored = this.lineage;
    this.committed = committed;
    this.authorship = { provenance: "unknown", ...authorship };
  }

  /** The lineage that this member has, or is about to have. */
  get latest(): Lineage {
    return this.#next ?? this.lineage;
  }

  /** Why this member does not serve, if that is to protect data. */
  status(sid: number): SafetyStatus | undefined {
    if (this.halt !== undefined || this.rejection === undefined) return this.halt;
    const { reason, detail } = this.rejection;
    return { state: "staying-out", reason, server: sid, detail };
  }

  /** Called while the member serves. `zxid` is applied and on its disk. */
  served(zxid: Zxid): void {
    if (counterOf(zxid) !== 0 && zxid > ZXID_ZERO) this.committed = zxid;
    this.rejection = this.halt = undefined;
  }

  /** This member is about to lead an epoch. @param founders given if the history begins with it */
  propose(start: EpochStart, founders = this.lineage.founders): void {
    this.#next = { ...withEpoch(this.lineage, start), founders };
  }

  /** Notes on the leader whether its epoch rests on a member that has lost data. */
  setUnverified(isUnverified: boolean): void {
    const changed = withEpoch(this.latest, { ...this.latest.epochs.at(-1)!, isUnverified });
    if (this.#next !== undefined) this.#next = changed;
    else this.lineage = changed;
  }

  /** The leader moves to another epoch without an election. Every member derives the same entry. */
  roll(epoch: number, base: Zxid): void {
    this.propose({ epoch, base, id: this.lineage.epochs.at(-1)?.id ?? 0, isUnverified: false });
  }

  /**
   * This member is about to follow a leader. If it has no txns, it drops an unrelated lineage, which a crash could
   * otherwise leave beside the leader's data. Returns whether there is something to store.
   */
  follow(leader: Lineage, hasTxns: boolean): boolean {
    this.#next = leader;
    const isDropped = !hasTxns && this.lineage.epochs.length > 0 && !areRelated(this.lineage, leader);
    if (isDropped) this.lineage = NO_LINEAGE;
    return isDropped;
  }

  /** The member has the history of the epoch that it was entering. Returns the lineage to store. */
  enter(): Lineage {
    this.#stored = this.lineage = this.latest;
    this.#next = undefined;
    this.authorship = { provenance: "member", isNative: true };
    return this.lineage;
  }

  /** The role has ended, perhaps before it entered its epoch. */
  abandon(): void {
    this.#next = this.yieldedEpoch = undefined;
  }

  /** Adopts a change within the current epoch. Returns whether there is something to store. */
  update(lineage: Lineage): boolean {
    const newest = lineage.epochs.at(-1);
    if (newest === undefined || newest.epoch !== this.lineage.epochs.at(-1)?.epoch) return false;
    const { epochs, joined } = this.#stored;
    this.#stored = this.lineage = lineage;
    return newest.isUnverified !== epochs.at(-1)?.isUnverified || lineage.joined.join() !== joined.join();
  }

  /** Notes on the leader that these servers have its history. Returns whether there is something to store. */
  addJoined(sids: readonly number[]): boolean {
    const joined = [...new Set([...this.lineage.joined, ...sids])].slice(-JOINED_MAX);
    return this.update({ ...this.lineage, joined });
  }
}
