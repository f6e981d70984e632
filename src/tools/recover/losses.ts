import { Buffer } from "node:buffer";
import { epochOf, follows, ZXID_ZERO, type Zxid } from "../../protocol/zxid.ts";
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
}

type Verdict = "has" | "lacks" | "differs" | "uncompared";

/** Compares what `holder` can read with the tree of `kept`. If they are the same, it finds the txns after damage. */
export function lossOf(kept: MemberReport, holder: MemberReport): Loss {
  const history = new History(kept);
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
  };
}

/** Whether a loss is known to contain anything. */
export function isLoss({ txns, snapshotZxid }: Loss): boolean {
  return txns > 0 || snapshotZxid !== null;
}

function lostSnapshot(kept: MemberReport, history: History, { tree, txns }: MemberReport): Zxid | null {
  if (tree === null || tree.snapshotZxid === ZXID_ZERO) return null;
  const { snapshotZxid } = tree;
  if (history.compare(snapshotZxid) !== "lacks") return null;
  const keptZxid = kept.tree?.lastZxid ?? ZXID_ZERO;
  const isLogged = txns.some(({ first, last }) => first <= snapshotZxid && snapshotZxid <= last);
  const isCounted = isLogged && (txns[0]!.first <= keptZxid || follows(keptZxid, txns[0]!.first));
  return isCounted ? null : snapshotZxid;
}

/** The txns that make up a member's tree. */
class History {
  readonly #tree: MemberReport["tree"];
  readonly #ranges: readonly { readonly first: Zxid; readonly last: Zxid; readonly hashes: Buffer }[];
  /** The index of the first range that does not end before the last zxid that was looked up. */
  #at = 0;

  constructor({ tree, txns }: MemberReport) {
    this.#tree = tree;
    this.#ranges = txns.map((range) => ({ ...range, hashes: Buffer.from(range.fingerprints, "base64") }));
  }

  compare(zxid: Zxid, hash?: number): Verdict {
    if (this.#tree === null || zxid > this.#tree.lastZxid) return "lacks";
    const next = this.#rangeFrom(zxid);
    if (next !== undefined && next.first <= zxid) {
      const own = next.hashes.readInt32BE((zxid - next.first) * FINGERPRINT_BYTES);
      return hash === undefined || hash === own ? "has" : "differs";
    }
    const { snapshotZxid } = this.#tree;
    if (zxid > snapshotZxid) return "lacks";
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
