import { epochOf, type Zxid, zxidText } from "../../protocol/zxid.ts";
import { isLoss, type Loss, lossOf } from "./losses.ts";
import type { MemberReport } from "./member-report.ts";

/** What keeping one member would lose. */
export interface Choice {
  readonly keep: number;
  readonly losses: readonly Loss[];
}

const RANGES_SHOWN = 8;

/** Lists the members that can be kept, each compared with all members. */
export function choicesOf(members: readonly MemberReport[]): Choice[] {
  return members
    .filter(({ tree }) => tree !== null)
    .map((kept) => ({ keep: kept.id, losses: members.map((holder) => lossOf(kept, holder)) }));
}

/** Returns the ids that a configuration lists and no report covers. */
export function missingIds(members: readonly MemberReport[]): number[] {
  const listed = new Set(members.flatMap(({ serverIds }) => serverIds ?? []));
  return [...listed].filter((id) => !members.some((member) => member.id === id)).sort((a, b) => a - b);
}

/** Describes what a member holds. */
export function memberLines(member: MemberReport): string[] {
  const { id, location, isRunning, acceptedEpoch, currentEpoch, tree, txns, damage, notes } = member;
  const row = (label: string, text: string): string => `  ${label.padEnd(8)} ${text}`;
  const data =
    tree === null
      ? "none"
      : `${tree.znodes} znodes, readable up to ${zxidText(tree.lastZxid)}, snapshot ${zxidText(tree.snapshotZxid)}`;
  return [
    `Server ${id} (${isRunning ? "running" : "stopped"}): ${location}`,
    row("data", data),
    row("epochs", `accepted ${acceptedEpoch ?? "none"}, current ${currentEpoch ?? "none"}`),
    ...(member.committedZxid > (tree?.lastZxid ?? 0)
      ? [row("missing", `it knew txns up to ${zxidText(member.committedZxid)} to be committed`)]
      : []),
    ...txns.map((range) => {
      const remark = range.last > (tree?.lastZxid ?? 0) ? ", unusable because of the damage" : "";
      return row("log", `epoch ${epochOf(range.first)}: ${rangeText(range)}${remark}`);
    }),
    ...(damage.length === 0 ? ["none found"] : damage).map((text) => row("damage", text)),
    ...notes.map((text) => row("note", text)),
  ];
}

/** Describes what a choice loses. `subject` is the start of the sentence, such as "Keeping server 1". */
export function lossLines(subject: string, losses: readonly Loss[]): string[] {
  const lost = losses.filter(isLoss);
  const uncompared = Math.max(0, ...losses.map((loss) => loss.uncompared));
  const isUncertain = losses.some((loss) => loss.isUncertain);
  if (lost.length === 0 && !isUncertain) return [`${subject} loses no txn that was found in these files.`];
  const caveat = `  ${uncompared > 0 ? count(uncompared) : "Txns"} older than its snapshot could not be compared, because its log lacks them.`;
  return [
    lost.length === 0 ? `${subject} MAY LOSE txns:` : `${subject} LOSES:`,
    ...lost.flatMap(describeLoss),
    ...(isUncertain ? [caveat] : []),
  ];
}

function describeLoss({ holder, txns, ranges, snapshotZxid, isDiverged }: Loss): string[] {
  const shown = ranges.slice(0, RANGES_SHOWN).map(rangeText).join(", ");
  const more = ranges.length > RANGES_SHOWN ? ` and ${ranges.length - RANGES_SHOWN} more ranges` : "";
  const lines = [
    txns > 0 && `  ${count(txns)} that server ${holder} can read: ${shown}${more}`,
    isDiverged && `    The histories have diverged: server ${holder} has other txns under the same zxids.`,
    snapshotZxid !== null &&
      `  an unknown number of txns that only the snapshot ${zxidText(snapshotZxid)} of server ${holder} holds`,
  ];
  return lines.filter((line) => line !== false);
}

function count(txns: number): string {
  return txns === 1 ? "1 txn" : `${txns} txns`;
}

function rangeText({ first, last }: { readonly first: Zxid; readonly last: Zxid }): string {
  return first === last ? zxidText(first) : `${zxidText(first)} to ${zxidText(last)}`;
}
