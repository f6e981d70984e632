import { counted } from "../../base/text.ts";
import { epochOf, type Zxid, zxidText } from "../../protocol/zxid.ts";
import type { SetState } from "../../storage/set-aside/set-names.ts";
import { isLoss, type Loss, lossOf } from "./losses.ts";
import { type MemberReport, type SetReport, withHistory } from "./member-report.ts";

/** What keeping one member would lose. */
export interface Choice {
  readonly keep: number;
  readonly losses: readonly Loss[];
}

const RANGES_SHOWN = 8;

const STATE_TEXTS: Readonly<Record<SetState, string>> = {
  doubtful: "DOUBTFUL: the ensemble lacks txns that may have been acknowledged to clients",
  acknowledged: "doubtful, and acknowledged by an operator",
  uncommitted: "the ensemble lacks no committed write of it",
  unknown: "replaced by a snapshot that may or may not contain its txns",
};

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
    ...(member.setAside ?? []).flatMap(setLines),
  ];
}

function setLines({ name, state, after, tree, txns, damage }: SetReport): string[] {
  const dropped = txns
    .filter(({ last }) => last > after)
    .map(({ first, last }) => ({ first: Math.max(first, after + 1) as Zxid, last }));
  return [
    `  set aside as ${name}${state === null ? "" : ` (${STATE_TEXTS[state]})`}`,
    `    ${tree === null ? "no complete tree" : `${tree.znodes} znodes at ${zxidText(tree.lastZxid)}`}` +
      (dropped.length === 0 ? "" : `, txns ${rangesText(dropped)}`),
    ...(tree === null ? damage.slice(0, 1) : damage).map((text) => `    damaged: ${text}`),
  ];
}

/** Compares the histories that an operator may want to return to with the members' present data. */
export function setChoiceLines(members: readonly MemberReport[]): string[] {
  return members.flatMap((member) =>
    (member.setAside ?? []).flatMap((set) => {
      if (set.state !== "doubtful" && set.state !== "unknown") return [];
      const history = withHistory(member, set);
      const subject = `Returning to ${set.name} of server ${member.id} (--keep ${member.id} --from ${set.name})`;
      const gain = lossOf(member, history);
      if (set.state === "unknown" && !isLoss(gain)) return [];
      const losses = members.map((holder) => lossOf(history, holder));
      return [
        `Apart from that, server ${member.id} has set aside txns that its present data lacks${gain.txns > 0 ? `: ${rangesText(gain.ranges)}` : ""}.`,
        ...(set.tree === null ? [] : lossLines(subject, losses)),
      ];
    }),
  );
}

/** Describes what a choice loses. `subject` is the start of the sentence, such as "Keeping server 1". */
export function lossLines(subject: string, losses: readonly Loss[]): string[] {
  const lost = losses.filter(isLoss);
  const uncompared = Math.max(0, ...losses.map((loss) => loss.uncompared));
  const isUncertain = losses.some((loss) => loss.isUncertain);
  if (lost.length === 0 && !isUncertain) return [`${subject} loses no txn that was found in these files.`];
  const caveat = `  ${uncompared > 0 ? counted(uncompared, "txn") : "Txns"} older than its snapshot could not be compared, because its log lacks them.`;
  return [
    lost.length === 0 ? `${subject} MAY LOSE txns:` : `${subject} LOSES:`,
    ...lost.flatMap(describeLoss),
    ...(isUncertain ? [caveat] : []),
  ];
}

function describeLoss({ holder, txns, ranges, snapshotZxid, isDiverged }: Loss): string[] {
  const lines = [
    txns > 0 && `  ${counted(txns, "txn")} that server ${holder} can read: ${rangesText(ranges)}`,
    isDiverged && `    The lineages have diverged: server ${holder} has other txns under the same zxids.`,
    snapshotZxid !== null &&
      `  an unknown number of txns that only the snapshot ${zxidText(snapshotZxid)} of server ${holder} holds`,
  ];
  return lines.filter((line) => line !== false);
}

function rangesText(ranges: Loss["ranges"]): string {
  const more = ranges.length > RANGES_SHOWN ? ` and ${ranges.length - RANGES_SHOWN} more ranges` : "";
  return ranges.slice(0, RANGES_SHOWN).map(rangeText).join(", ") + more;
}

function rangeText({ first, last }: { readonly first: Zxid; readonly last: Zxid }): string {
  return first === last ? zxidText(first) : `${zxidText(first)} to ${zxidText(last)}`;
}
