// The deletions that `undo PATH` may mean, and the error with which it leaves the choice to the user.
import { counted, shellWord } from "../../base/text.ts";
import { trailingSequence } from "../../protocol/counter-marker.ts";
import { pathAndAncestors } from "../../protocol/path.ts";
import { type Zxid, zxidText } from "../../protocol/zxid.ts";
import { ActionError, listed } from "../action-error.ts";
import type { SubtreeChange } from "./deletion-start.ts";

const LISTED_MAX = 10;

/** What one session has deleted below a root. */
export interface Candidate {
  /** Oldest first. */
  readonly deletions: readonly SubtreeChange[];
  /** It has removed sequential znodes, each in a txn of its own. The log does not tell finished jobs from a mistake. */
  readonly mayBeFinishedJobs: boolean;
}

/** Groups the deletions among `changes` by session. */
export function candidatesOf(root: string, changes: readonly SubtreeChange[]): Candidate[] {
  const bySession = new Map<string, SubtreeChange[]>();
  for (const change of changes) {
    if (change.kind !== "delete") continue;
    if (!bySession.has(change.session)) bySession.set(change.session, []);
    bySession.get(change.session)!.push(change);
  }
  return [...bySession.values()].map((deletions) => ({
    deletions,
    mayBeFinishedJobs:
      deletions.some(({ path }) => trailingSequence(path) !== undefined) &&
      deletions.every(({ path, zxid }, at) => {
        const job = jobOf(root, path);
        const previous = deletions[at - 1];
        return job !== undefined && (previous?.zxid !== zxid || jobOf(root, previous.path) === job);
      }),
  }));
}

/** The sequential znode below `root` that a path belongs to. */
function jobOf(root: string, path: string): string | undefined {
  return pathAndAncestors(path).findLast(
    (each) => each.length > root.length && trailingSequence(each) !== undefined,
  );
}

/** Offers to restore the whole subtree as it was before `first`. */
export function periodChoice(root: string, first: SubtreeChange, last: SubtreeChange, what: string): string {
  return `${timeOf(first)}: ${what}. To undo that, run ${undoCommand(root, first, last)}`;
}

/** Offers to restore the znodes of each candidate, the likeliest first. */
export function sessionChoices(root: string, candidates: readonly Candidate[]): string[] {
  const choices = candidates
    .toSorted(
      (a, b) =>
        Number(a.mayBeFinishedJobs) - Number(b.mayBeFinishedJobs) ||
        b.deletions.at(-1)!.zxid - a.deletions.at(-1)!.zxid,
    )
    .slice(0, LISTED_MAX)
    .map(({ deletions, mayBeFinishedJobs }) => {
      const [first, last] = [deletions[0]!, deletions.at(-1)!];
      const paths = listed(deletions.map(({ path }) => path).reverse());
      const risk = mayBeFinishedJobs ? " A finished job would run again." : "";
      const command = undoCommand(root, first, last, `--deleted-by ${first.session} `);
      return `${timeOf(first)}: session ${first.session} deleted ${paths}.${risk} To undo that, run ${command}`;
    });
  const rest = candidates.length - choices.length;
  if (rest === 0) return choices;
  const history = `\`menagerie history ${shellWord(root)} -R\``;
  return [...choices, `For the deletions of ${counted(rest, "more session")}, run ${history}`];
}

export function ambiguity(root: string, choices: readonly string[]): ActionError {
  const reason = `Nothing was changed, because it is unclear which deletion in ${root} you mean.`;
  return new ActionError([reason, ...choices].join("\n"), "CONFLICT");
}

export function undoCommand(root: string, first: SubtreeChange, last: SubtreeChange, flags = ""): string {
  return `\`menagerie undo --from ${before(first)} --to ${zxidText(last.zxid as Zxid)} ${flags}${shellWord(root)}\``;
}

export function before({ zxid }: SubtreeChange): string {
  return zxidText((zxid - 1) as Zxid);
}

export function timeOf({ timeMs }: SubtreeChange): string {
  return new Date(timeMs).toISOString();
}
