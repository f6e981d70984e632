import { Buffer } from "node:buffer";
import type { EpochStart } from "../../core/zab/lineage/lineage.ts";
import { EPOCH_MAX, epochOf, ZXID_ZERO, type Zxid } from "../../protocol/zxid.ts";
import type { SetState } from "../../storage/set-aside/set-names.ts";
import { ToolkitError } from "../toolkits/toolkit.ts";

/** The size of one txn's entry in {@link TxnRange.fingerprints}. */
export const FINGERPRINT_BYTES = 4;

/** Consecutive txns that a member can read in its log. */
export interface TxnRange {
  readonly first: Zxid;
  readonly last: Zxid;
  /** A hash of each txn's header, in base64. Diverged histories use the same zxids for different txns. */
  readonly fingerprints: string;
}

/** What one member holds. It contains no paths or data of znodes, and travels between machines as JSON. */
export interface MemberReport {
  /** The number in `myid`, or 0 without one. */
  readonly id: number;
  readonly location: string;
  readonly isRunning: boolean;
  /** The ids of all servers in its configuration, or null if only its directory was named. */
  readonly serverIds: readonly number[] | null;
  readonly acceptedEpoch: number | null;
  readonly currentEpoch: number | null;
  /** The highest epoch in any of its files, including damaged ones. */
  readonly highestEpoch: number;
  /** The last txn that it knew to be committed, or 0. That txn may be missing from its files. */
  readonly committedZxid: Zxid;
  /** Where its recent epochs branched off. This outlasts the logs. */
  readonly lineage: readonly EpochStart[];
  /** The tree that its files can rebuild, or null if there is none. */
  readonly tree: { readonly snapshotZxid: Zxid; readonly lastZxid: Zxid; readonly znodes: number } | null;
  /** In ascending order. Ranges above `tree.lastZxid` follow damage, and cannot be applied. */
  readonly txns: readonly TxnRange[];
  readonly damage: readonly string[];
  readonly notes: readonly string[];
  /** Its earlier histories, oldest first. Reports of earlier releases have none. */
  readonly setAside?: readonly SetReport[];
}

/** What a set of set-aside files holds. */
export interface SetReport extends Pick<MemberReport, "tree" | "txns" | "damage"> {
  readonly name: string;
  readonly state: SetState | null;
  /** The txns up to here remained in the member's history when the set was made. */
  readonly after: Zxid;
}

/** Describes a member as if the set were its data. */
export function withHistory(member: MemberReport, { tree, txns, damage }: SetReport): MemberReport {
  const last = Math.max(tree?.lastZxid ?? 0, txns.at(-1)?.last ?? 0) as Zxid;
  const highestEpoch = Math.max(member.highestEpoch, epochOf(last));
  return { ...member, tree, txns, damage, highestEpoch, committedZxid: ZXID_ZERO, lineage: [], setAside: [] };
}

const FORMAT = "menagerie-recover-1";

/** Formats reports as the JSON that {@link parseReports} reads. */
export function formatReports(members: readonly MemberReport[], choices: unknown): string {
  return `${JSON.stringify({ format: FORMAT, members, choices })}\n`;
}

/** @throws ToolkitError unless `text` is the complete output of `menagerie recover --json` */
export function parseReports(text: string, file: string): MemberReport[] {
  try {
    const { format, members } = JSON.parse(text) as { format: unknown; members: MemberReport[] };
    if (format === FORMAT && members.length > 0 && members.every(isReport)) return members;
  } catch (error) {
    if (!(error instanceof SyntaxError || error instanceof TypeError)) throw error;
  }
  throw new ToolkitError(`${file} is not a complete report of menagerie recover --json. Create it again.`);
}

function isReport(report: MemberReport): boolean {
  const { id, serverIds, acceptedEpoch, currentEpoch, highestEpoch, tree, txns } = report;
  const treeNumbers = tree === null ? [] : [tree.snapshotZxid, tree.lastZxid, tree.znodes];
  const numbers = [
    id,
    highestEpoch,
    report.committedZxid,
    acceptedEpoch ?? 0,
    currentEpoch ?? 0,
    ...(serverIds ?? []),
  ];
  return (
    [...numbers, ...treeNumbers].every(isCount) &&
    highestEpoch <= EPOCH_MAX &&
    report.lineage.every((start) => [start.epoch, start.base, start.id].every(Number.isSafeInteger)) &&
    serverIds !== undefined &&
    (report.setAside ?? []).every(
      (set) => typeof set.name === "string" && isCount(set.after) && isReport(withHistory(report, set)),
    ) &&
    typeof report.isRunning === "boolean" &&
    [report.location, ...report.damage, ...report.notes].every((text) => typeof text === "string") &&
    txns.every(
      ({ first, last, fingerprints }) =>
        isCount(first) &&
        isCount(last) &&
        Buffer.from(fingerprints, "base64").length === (last - first + 1) * FINGERPRINT_BYTES,
    )
  );
}

function isCount(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0;
}
