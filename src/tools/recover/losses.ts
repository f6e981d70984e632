import { Buffer } from "node:buffer";
import { type EpochStart, skips } from "../../core/zab/lineage/lineage.ts";
import { epochOf, follows, makeZxid, ZXID_ZERO, type Zxid } from "../../protocol/zxid.ts";
import { FINGERPRINT_BYTES, type MemberReport } from "./member-report.ts";

/** What one member can read and the tree of another lacks. */
export interface Loss {
  /** The id of the member that can read it. */
  readonly holder: number;
  readonly txns: number;
  readonly ranges: readonly { readonly first: Zxid; readonly last: Zxid }[];
  /** Set if the holder's snapshot at this zxid has further txns, which are in no log and cannot be counted. */
  readonly snapshotZxid: Zxid | null;
  /** Whether both have different txns under one zxid. */
  readonly isDiverged: boolean;
  /** Txns that are older than the other's snapshot and absent from its log, so that it probably has them. */
  readonly uncompared: number;
  /** Whether there are such txns, in the holder's log or only in its snapshot. */
  readonly isUncertain: boolean;
}

type Verdict = "has" | "lacks" | "differs" | "uncompared";

/** Compares what `holder` can read with the tree of `kept`. If they are the same, it finds the txns after damage. */
export function lossOf(kept: MemberReport, holder: MemberReport): Loss {
  const history = new MemberLog(kept, holder);
  const ranges: { first: Zxid; last: Zxid }[] = [];
  const counts: Record<Verdict, number> = { has: 0, lacks: 0, differs: 0, uncompared: 0 };
  for (const { first, last, fingerprints } of holder.txns) {
    const hashes = Buffer.from(fingerprints, "base64");
    for (let zxid = first; zxid <= last; zxid++) {
      const verdict = history.compare(zxid, hashes.readInt32BE((zxid - first) * FINGERPRINT_BYTES));
      counts[verdict]++;
      if (verdict !== "lacks" && verdict !== "differs") continue;
      const open = ranges.at(-1);
      if (open?.last === zxid - 1) open.last = zxid;
      else ranges.push({ first: zxid, last: zxid });
    }
  }
  return {
    holder: holder.id,
    txns: counts.lacks + counts.differs,
    ranges,
    snapshotZxid: lostSnapshot(kept, history, holder),
    isDiverged: counts.differs > 0,
    uncompared: counts.uncompared,
    isUncertain: counts.uncompared > 0 || isSnapshotUncompared(kept, history, holder),
  };
}

/** Whether a loss is known to contain anything. */
export function isLoss({ txns, snapshotZxid }: Loss): boolean {
  return txns > 0 || snapshotZxid !== null;
}

function isSnapshotUncompared(kept: MemberReport, history: MemberLog, { tree }: MemberReport): boolean {
  if (tree === null || tree.snapshotZxid === ZXID_ZERO || tree.snapshotZxid === kept.tree?.snapshotZxid)
    return false;
  return history.compare(tree.snapshotZxid) === "uncompared";
}

function lostSnapshot(kept: MemberReport, history: MemberLog, { tree, txns }: MemberReport): Zxid | null {
  if (tree === null || tree.snapshotZxid === ZXID_ZERO) return null;
  const { snapshotZxid } = tree;
  const isLacking = (zxid: Zxid): boolean => ["lacks", "differs"].includes(history.compare(zxid));
  if (!isLacking(snapshotZxid)) return null;
  const keptZxid = kept.tree?.lastZxid ?? ZXID_ZERO;
  const isLogged = txns.some(({ first, last }) => first <= snapshotZxid && snapshotZxid <= last);
  if (!isLogged) return snapshotZxid;
  const { first } = txns[0]!;
  const isVeryFirst = first === makeZxid(0, 1) || first === makeZxid(1, 1);
  const isCounted = isVeryFirst || !isLacking(first) || follows(keptZxid, first);
  return isCounted ? null : snapshotZxid;
}

/** The txns that make up a member's tree. */
class MemberLog {
  readonly #tree: MemberReport["tree"];
  readonly #ranges: readonly { readonly first: Zxid; readonly last: Zxid; readonly hashes: Buffer }[];
  readonly #lineage: readonly EpochStart[];
  /** Epoch numbers that different leaders have used in the two histories. */
  readonly #reused: ReadonlySet<number>;
  /** The index of the first range that does not end before the last zxid that was looked up. */
  #at = 0;

  constructor({ tree, txns, lineage }: MemberReport, other: MemberReport) {
    const isReused = ({ epoch, id }: EpochStart): boolean =>
      id !== 0 && other.lineage.some((start) => start.epoch === epoch && start.id !== 0 && start.id !== id);
    this.#lineage = lineage;
    this.#reused = new Set(lineage.filter(isReused).map(({ epoch }) => epoch));
    this.#tree = tree;
    this.#ranges = txns.map((range) => ({ ...range, hashes: Buffer.from(range.fingerprints, "base64") }));
  }

  compare(zxid: Zxid, hash?: number): Verdict {
    if (this.#tree === null || zxid > this.#tree.lastZxid) return "lacks";
    if (this.#reused.has(epochOf(zxid))) return "differs";
    const next = this.#rangeFrom(zxid);
    if (next !== undefined && next.first <= zxid) {
      const own = next.hashes.readInt32BE((zxid - next.first) * FINGERPRINT_BYTES);
      return hash === undefined || hash === own ? "has" : "differs";
    }
    const { snapshotZxid } = this.#tree;
    if (zxid > snapshotZxid || this.#lineage.some((start) => skips(start, zxid))) return "lacks";
    // A log that goes from an earlier txn to a later epoch shows that this txn was not part of the history.
    const isSkipped =
      this.#at > 0 && epochOf(Math.min(next?.first ?? snapshotZxid, snapshotZxid) as Zxid) > epochOf(zxid);
    return isSkipped ? "lacks" : "uncompared";
  }

  #rangeFrom(zxid: Zxid) {
    if (this.#at > 0 && this.#ranges[this.#at - 1]!.last >= zxid) this.#at = 0;
    while (this.#at < this.#ranges.length && this.#ranges[this.#at]!.last < zxid) this.#at++;
    return this.#ranges[this.#at];
  }
}
