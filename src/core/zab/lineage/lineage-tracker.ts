import { counterOf, ZXID_NONE, ZXID_ZERO, type Zxid } from "../../../protocol/zxid.ts";
import {
  type EpochStart,
  hasEpoch,
  JOINED_MAX,
  type Lineage,
  NO_LINEAGE,
  type StoredHistory,
  skips,
  withEpoch,
} from "./lineage.ts";
import type { SafetyStatus } from "./safety-status.ts";

/** What a member has stored about its history. */
export interface StoredLineage {
  readonly lineage: Lineage;
  /** A txn that is known to be committed, or 0. */
  readonly committed: Zxid;
}

/** A member's rejection of a history that lacks txns which it holds. */
export interface HistoryConflict extends Pick<EpochStart, "epoch" | "id"> {
  /** A sentence for the log. */
  readonly reason: string;
}

/** Keeps a member's lineage and its last committed txn up to date, across its roles. */
export class LineageTracker {
  #lineage: Lineage;
  /** The lineage that becomes this member's when it has the history of the newest epoch in it. */
  #next: Lineage | undefined;
  #committed: Zxid;
  /** Set from the rejection of a leader until this member serves again. */
  conflict: HistoryConflict | undefined;
  status: SafetyStatus | undefined;

  constructor({ lineage, committed }: StoredLineage, lastZxid: Zxid) {
    // After a crash during a sync, the log can be ahead of the stored lineage.
    const epochs = lineage.epochs.filter((start) => !skips(start, lastZxid));
    this.#lineage = { ...lineage, epochs };
    this.#committed = committed;
  }

  get lineage(): Lineage {
    return this.#lineage;
  }

  /** The lineage that this member has, or is about to have. */
  get latest(): Lineage {
    return this.#next ?? this.#lineage;
  }

  get committed(): Zxid {
    return this.#committed;
  }

  storedHistory(sid: number, currentEpoch: number, lastZxid: Zxid): StoredHistory {
    return { sid, currentEpoch, lastZxid, lineage: this.#lineage, committed: this.#committed };
  }

  /** Called while the member serves. `zxid` is applied and on its disk. */
  served(zxid: Zxid): void {
    if (counterOf(zxid) !== 0 && zxid > ZXID_ZERO) this.#committed = zxid;
    this.conflict = undefined;
  }

  /** This member is about to lead an epoch. */
  propose(start: EpochStart): void {
    this.#next = withEpoch(this.#lineage, start);
  }

  /** The quorum of the proposed epoch needs a member that has lost its data. */
  markUnverified(): void {
    this.propose({ ...this.latest.epochs.at(-1)!, isUnverified: true });
  }

  /** The leader moves to another epoch without an election. Every member derives the same entry. */
  roll(epoch: number, base: Zxid): void {
    this.propose({ epoch, base, id: this.#lineage.epochs.at(-1)?.id ?? 0, isUnverified: false });
  }

  /** This member is about to follow a leader. Apache and earlier versions offer no lineage. */
  follow(epoch: number, offer: Lineage | undefined): void {
    const unknown = { epoch, base: ZXID_NONE, id: 0, isUnverified: false };
    this.#next = offer ? { epochs: offer.epochs, joined: offer.joined } : withEpoch(NO_LINEAGE, unknown);
  }

  /** Whether this member is joining or establishing that epoch, and has not stored it yet. */
  isEntering(start: Pick<EpochStart, "epoch" | "id">): boolean {
    return this.#next !== undefined && hasEpoch(this.#next, start) && !hasEpoch(this.#lineage, start);
  }

  /** The member has the history of the epoch that it was entering. Returns the lineage to store. */
  enter(): Lineage {
    this.#lineage = this.latest;
    this.#next = undefined;
    return this.#lineage;
  }

  /** The role has ended, perhaps before it entered its epoch. */
  abandon(): void {
    this.#next = undefined;
  }

  /** Adopts the leader's update within an epoch. Returns whether there is something to store. */
  update(lineage: Lineage): boolean {
    const newest = lineage.epochs.at(-1);
    if (newest === undefined || newest.epoch !== this.#lineage.epochs.at(-1)?.epoch) return false;
    const { epochs, joined } = this.#lineage;
    const isSame =
      newest.isUnverified === epochs.at(-1)!.isUnverified && lineage.joined.join() === joined.join();
    this.#lineage = lineage;
    return !isSame;
  }

  /** Notes on the leader that these servers have its history. Returns whether any of them is new. */
  addJoined(sids: readonly number[]): boolean {
    const { epochs, joined } = this.#lineage;
    const added = sids.filter((sid) => !joined.includes(sid));
    if (added.length > 0) this.#lineage = { epochs, joined: [...joined, ...added].slice(-JOINED_MAX) };
    return added.length > 0;
  }
}
