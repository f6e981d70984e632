// A command that a message suggests repeats the caller's connection flags. Without them, the pasted command would reach
// the default server, which may be another ensemble.
import { shellWord } from "../../base/text.ts";
import { type ConnectionFlags, repeatedFlags } from "./flags.ts";

/** A command line with the caller's connection flags. `args` must be quoted for a shell already. */
export function commandLine(args: string, flags: ConnectionFlags): string {
  return ["menagerie", args, ...repeatedFlags(flags)].join(" ");
}

/** A sentence that suggests another command. */
export function commandHint(purpose: string, words: readonly string[], flags: ConnectionFlags): string {
  return `${purpose}, run: ${commandLine(words.map(shellWord).join(" "), flags)}`;
}
