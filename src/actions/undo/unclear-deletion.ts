// The refusal of an uncertain `undo PATH`, with a command for each deletion that it may mean.
import { shellWord } from "../../base/text.ts";
import { parentOf } from "../../protocol/path.ts";
import { ActionError } from "../action-error.ts";
import {
  earliestOf,
  notesAboutList,
  optionsOf,
  REPEATS_JOB,
  SIMILAR_MAX,
  summaryOf,
} from "./deletion-options.ts";
import { type Deletion, zxidBefore } from "./deletions.ts";
import type { SendQuery } from "./last-deletion.ts";
import { type DeletionSearch, findDeletions } from "./subtree-deletion.ts";

/** @param commandOf makes a whole command from arguments of `undo` */
export async function unclearDeletion(
  sendQuery: SendQuery,
  search: DeletionSearch,
  commandOf: (args: string) => string,
): Promise<ActionError> {
  let jobs = 0;
  const options = optionsOf(search).filter(
    ({ deletions }) => deletions.length > 1 || !deletions[0]!.isJobs || ++jobs <= SIMILAR_MAX,
  );
  const lines = [`Nothing was changed, because it is unclear which deletion in ${search.root} you mean.`];
  for (const { deletions } of options)
    lines.push(
      descriptionOf(search, deletions),
      `  ${commandOf(await argumentsOf(sendQuery, search, deletions))}`,
    );
  lines.push(...notesAboutList(search, options).map((text) => `${text}.`));
  return new ActionError(lines.join("\n"), "CONFLICT");
}

function descriptionOf({ all }: DeletionSearch, deletions: readonly Deletion[]): string {
  const { text, repeatsJobs } = summaryOf(deletions);
  if (deletions.length === 1) return text;
  // The command of a run also reverts what other sessions have done in its period.
  const [from, to] = [Number(earliestOf(deletions).first.zxid), Number(deletions[0]!.last.zxid)];
  const hasJobInPeriod = ({ isJobs, paths }: Deletion): boolean =>
    isJobs && [...paths.values()].some((zxid) => zxid >= from && zxid <= to);
  const risk = !repeatsJobs && all.some(hasJobInPeriod) ? ` ${REPEATS_JOB}` : "";
  return `${text}${risk} This command reverts all changes of that period:`;
}

/** Names the deleted znode if that is certain to mean this deletion, and otherwise the period. */
async function argumentsOf(
  sendQuery: SendQuery,
  { root }: DeletionSearch,
  deletions: readonly Deletion[],
): Promise<string> {
  const { first, last, paths } = earliestOf(deletions);
  const [from, to] = [zxidBefore(first), deletions[0]!.last.zxid];
  const period = `--from ${from} --to ${to}`;
  if (deletions.length > 1) return `${period} ${shellWord(root)}`;
  const isOneSubtree = [...paths.keys()].every((path) => path === last.path || paths.has(parentOf(path)!));
  if (isOneSubtree && last.path !== root) {
    const { certain } = await findDeletions(sendQuery, last.path);
    if (certain?.from === from && certain.to === to) return shellWord(last.path);
  }
  return `${period} --deleted-by ${first.session} ${shellWord(root)}`;
}
