import { shellWord } from "../../base/text.ts";
import type { ChangeLine, HistoryLine, HistoryQuery, StepLine } from "../../protocol/history.ts";
import { parentOf, pathAndAncestors } from "../../protocol/path.ts";
import { zxidBefore } from "./deletions.ts";
import type { SendQuery } from "./last-deletion.ts";
import type { SubtreeDeletion } from "./subtree-deletion.ts";
import { planWithAncestors } from "./with-ancestors.ts";

type Period = Pick<HistoryQuery, "from" | "to">;

/** The part of a period that an undo reverts. */
export interface UndoChoice extends Pick<SubtreeDeletion, "notes" | "paths"> {
  /** Corrects the period's plan for `paths`. */
  readonly revise?: (plan: AsyncIterable<HistoryLine>) => AsyncIterable<HistoryLine>;
  /** Replaces the period's plan. */
  readonly plan?: () => AsyncIterable<HistoryLine>;
}

/** The plan of an undo query, narrowed to a choice. */
export function chosenPlan(
  sendQuery: SendQuery,
  query: HistoryQuery,
  { paths, plan, revise = (lines) => lines }: UndoChoice,
): AsyncIterable<HistoryLine> {
  if (plan !== undefined) return plan();
  const all = planWithAncestors(sendQuery, query);
  return paths === undefined ? all : revise(restrictedTo(paths, all));
}

async function* restrictedTo(
  paths: ReadonlySet<string>,
  lines: AsyncIterable<HistoryLine>,
): AsyncIterable<HistoryLine> {
  for await (const line of lines)
    if ((line.type !== "step" && line.type !== "conflict") || paths.has(line.path)) yield line;
}

/** Finds what one session has deleted at or below `root` in a period, and the containers that were reaped as a result. */
export function sessionDeletion(
  sendQuery: SendQuery,
  root: string,
  session: bigint,
  period: Period,
): Promise<Period & UndoChoice> {
  return findDeletes(sendQuery, root, period, (line, ancestors) =>
    line.cause === undefined ? BigInt(line.session) === session : ancestors.has(line.path),
  );
}

/** Chooses some of a period's deletes. `isMeant` also gets the ancestors of the znodes that it has accepted so far. */
export async function findDeletes(
  sendQuery: SendQuery,
  root: string,
  period: Period,
  isMeant: (line: ChangeLine, ancestors: ReadonlySet<string>) => boolean,
): Promise<Period & Required<Omit<UndoChoice, "plan">>> {
  const deletions = new Map<string, ChangeLine>();
  const ancestors = new Set<string>();
  const notes = [] as string[];
  const query = { queryType: "changes", path: root, depth: -1 } as const;
  const skipped: HistoryLine[] = [];
  let { from, to } = period;
  for await (const line of sendQuery({ ...query, ...period, dataBytesMax: 0 })) {
    if (line.type === "note") notes.push(line.text);
    if (line.type !== "change" || line.kind !== "delete") continue;
    if (!isMeant(line, ancestors)) continue;
    if (deletions.size === 0) from = zxidBefore(line);
    to = line.zxid;
    if (!(Number(line.before?.stat.czxid) > Number(from))) deletions.set(line.path, line);
    else if (line.before!.mode !== "ephemeral") skipped.push(createdMeanwhile(line));
    for (const path of pathAndAncestors(line.path).slice(1)) ancestors.add(path);
  }
  // The plan has the values from the start of the period, so newer ones are fetched.
  const hasNewerValue = ({ before }: ChangeLine): boolean => Number(before?.stat.mzxid) > Number(from);
  const values = new Map<string, ChangeLine["before"]>();
  if ([...deletions.values()].some(hasNewerValue))
    for await (const line of sendQuery({ ...query, from, to }))
      if (line.type === "change" && line.zxid === deletions.get(line.path)?.zxid && hasNewerValue(line))
        values.set(line.path, line.before);
  const paths = new Set([...deletions.keys(), ...(deletions.has(root) ? pathAndAncestors(root) : [])]);

  async function* revise(plan: AsyncIterable<HistoryLine>): AsyncIterable<HistoryLine> {
    const rejected = new Map<string | undefined, StepLine["op"]>();
    for await (const line of plan) {
      if (line.type !== "step") yield line;
      else if (!rejected.has(line.path)) {
        const { path, op } = line;
        const step = { ...line, after: values.get(path) ?? line.after };
        // The server has planned the step for its parent's old ACL.
        const isOrphan = ["create", "setACL"].includes(rejected.get(parentOf(path))!);
        const reason = isOrphan ? "its parent is not restored" : conflictOf(line, step, deletions.get(path));
        if (reason !== undefined) rejected.set(path, op);
        yield reason === undefined ? step : { type: "conflict", path, reason };
      } else rejected.set(line.path, line.op);
    }
    yield* skipped;
  }
  return { from, to, paths, notes, revise };
}

/** Why a step would also revert another client's write, or undefined if it would not. */
function conflictOf(planned: StepLine, revised: StepLine, deletion?: ChangeLine): string | undefined {
  if (planned.op !== "create") return "it has been created again";
  if (!deletion?.before) return undefined;
  const { aversion, mzxid } = deletion.before.stat;
  return planned.after!.stat.aversion === aversion && revised.after!.stat.mzxid === mzxid
    ? undefined
    : `it was changed during the deletion. ${restoreAdvice(deletion)}`;
}

function createdMeanwhile(deletion: ChangeLine): HistoryLine {
  const reason = `it was created during the deletion. ${restoreAdvice(deletion)}`;
  return { type: "skipped", path: deletion.path, reason };
}

function restoreAdvice({ zxid, path }: ChangeLine): string {
  return `To restore it afterwards, run \`menagerie undo ${zxid} ${shellWord(path)} --txn\``;
}
