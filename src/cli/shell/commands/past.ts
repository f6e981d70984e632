import type { PastName } from "../../history/usage.ts";
import { LITERAL_WORDS, type ShellCommand } from "../command.ts";

/** `undo`, and the forms of `history`, `get`, `ls`, `tree`, `export` and `diff` that look at the past. */
export function pastCommand(name: PastName): ShellCommand {
  return {
    options: LITERAL_WORDS,
    wordsMin: 0,
    wordsMax: Number.POSITIVE_INFINITY,
    run: ({ words }, { shell, isJson }) => shell.past(name, words, isJson),
  };
}
