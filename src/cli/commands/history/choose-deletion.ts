// Settles which deletion `undo PATH` means: by the rule, by asking a person, or for a script by a guess that it announces.
import { listed } from "../../../actions/action-error.ts";
import {
  adviceFor,
  ambiguity,
  commandOf,
  type DeletionOption,
  notesAboutList,
  type OptionSummary,
  optionsOf,
  selectionOf,
  summaryOf,
} from "../../../actions/undo/deletion-options.ts";
import { pickedDeletions } from "../../../actions/undo/picked-deletions.ts";
import type { UndoChoice } from "../../../actions/undo/session-deletion.ts";
import {
  type DeletionSearch,
  findDeletions,
  refusalCode,
  type Suggestion,
  suggestionFor,
} from "../../../actions/undo/subtree-deletion.ts";
import { counted } from "../../../base/text.ts";
import { printableData } from "../../../tools/printable.ts";
import { CliError } from "../../frame/cli-error.ts";
import type { Prompt } from "../../frame/confirmation.ts";
import type { HistoricalContext, HistoricalOptions } from "./historical-context.ts";

/** What the result of an undo says about a choice that was not certain. */
export interface Guess {
  /** How many deletions it has chosen among. */
  readonly deletions: number;
  /** How many of them it reverts. */
  readonly chosen: number;
  /** The others, or the likeliest of many. */
  readonly others: readonly (OptionSummary & { readonly command: string })[];
  /** Sentences for the closing line. */
  readonly text: string;
}

export interface CommandChoice extends UndoChoice {
  readonly guess?: Guess;
  readonly finishedJobs?: number;
}

/** @throws ActionError if there is no deletion, or if the choice is uncertain and nobody makes it */
export async function chooseDeletion(
  root: string,
  { yes, noGuess }: HistoricalOptions,
  context: HistoricalContext,
): Promise<CommandChoice & { readonly from: string; readonly to: string }> {
  const { sendQuery, prompt, isJson, console } = context;
  const search = await findDeletions(sendQuery, root);
  const { certain } = search;
  const isScript = prompt === undefined || yes || isJson;
  // The finished jobs may be a first attempt, and scripts without --no-guess rely on the heuristics to refuse that.
  if (certain !== undefined && (noGuess || !isScript || !certain.finishedJobs)) return certain;
  if (noGuess) throw ambiguity(search);
  const suggestion = await suggestionFor(sendQuery, search);
  if (isScript) {
    if (suggestion === undefined) throw ambiguity(search, await refusalCode(sendQuery, search));
    return certain ?? guessed(search, suggestion);
  }
  const options = optionsOf(search, suggestion);
  console.err(`It is unclear which deletion in ${printableData(root)} you mean.`);
  for (const [at, { deletions, isSuggested }] of options.entries()) {
    const mark = isSuggested ? "(suggested) " : "";
    console.err(`${String(at + 1).padStart(3)}. ${mark}${printableData(summaryOf(deletions).text)}`);
  }
  for (const text of notesAboutList(search, options)) console.err(`Note: ${printableData(text)}.`);
  const picked = await pick(options, prompt);
  return pickedDeletions(
    sendQuery,
    search,
    picked.flatMap(({ deletions }) => deletions),
  );
}

async function pick(options: readonly DeletionOption[], prompt: Prompt): Promise<DeletionOption[]> {
  const answer = (await prompt("Which do you want to undo? Type one or more numbers, or q to quit: ")).trim();
  // Ctrl-C and the end of the input arrive as an empty answer, so the suggestion cannot be the default.
  if (/^(q|quit|n|no|)$/i.test(answer)) throw new CliError("Nothing was changed.");
  return answer.split(/[\s,]+/).map((word) => {
    const option = /^\d+$/.test(word) ? options[Number(word) - 1] : undefined;
    if (option !== undefined) return option;
    throw new CliError(`Nothing was changed, because "${word}" is not a number from 1 to ${options.length}.`);
  });
}

function guessed(search: DeletionSearch, suggestion: Suggestion): Suggestion & CommandChoice {
  const { root, candidates } = search;
  const reverted = new Set(suggestion.deletions);
  const rest = candidates.filter((each) => !reverted.has(each));
  const shown = selectionOf(search, rest);
  const deletions = reverted.size + rest.length;
  const leftOut = rest.length > 0 ? `, and left out ${listed(rest.map(({ last }) => last.path))}` : "";
  const choice =
    deletions > 1
      ? `it chose ${reverted.size} of ${deletions} deletions${leftOut}`
      : "the history does not show that this deletion is the mistake";
  const risk = suggestion.deletions.some(({ isJobs }) => isJobs) ? " A finished job may run again." : "";
  const others = shown.map((each) => ({ ...summaryOf([each]), command: commandOf(root, [each]) }));
  const unlisted = rest.length - shown.length;
  const notes = [
    ...suggestion.notes,
    ...shown.map((each) => `It leaves out the deletion at ${adviceFor(search, [each])}`),
    ...(unlisted > 0 ? [`It leaves out ${counted(unlisted, "more deletion")}`] : []),
    ...search.notes,
  ];
  const text = `This was a guess: ${choice}.${risk}`;
  return { ...suggestion, notes, guess: { deletions, chosen: reverted.size, others, text } };
}
