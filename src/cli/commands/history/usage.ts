import { CliError } from "../../frame/cli-error.ts";

/** The commands that can query history: their synopses and descriptions. */
export const HISTORY_COMMANDS = {
  history: ["path [-R] [--from time] [--to time] [--last count]", "list who changed a znode, when and how"],
  get: ["[-s] [-b] [-x] path [--at time]", "print the data of a znode, now or in the past"],
  ls: ["[-s] [-R] path [--at time]", "list the children of a znode, now or in the past"],
  tree: ["[-L levels] [-s] [path] [--at time]", "draw a subtree, now or in the past"],
  export: ["path [file] [--at time]", "write a subtree as JSON, now or in the past"],
  diff: ["--from time [--to time] [path]", "show how a subtree differs between two points in time"],
  undo: [
    "path [--no-guess] | zxid [path] [--txn] | --from time [--to time] [--deleted-by session] path [--yes] [--partial] [--keep-acls] [--widen-acls] [--dry-run]",
    "bring back a deleted subtree, or revert one operation or the changes of a period; recreated znodes start at version 0",
  ],
} as const;

/** The name of one of those commands. */
export type HistoryCommandName = keyof typeof HISTORY_COMMANDS;

/** Whether a line of the shell queries history. Otherwise the command keeps its usual meaning. */
export function isHistorical(name: string, args: readonly string[]): name is HistoryCommandName {
  if (!Object.hasOwn(HISTORY_COMMANDS, name)) return false;
  const mark = name === "history" ? /^(\/|--)/ : name === "diff" ? /^--(from|to)(=|$)/ : /^--at(=|$)/;
  return args.some((arg) => mark.test(arg));
}

/** Rejects a value that is missing, empty, or really the next option. */
export function requireValue(name: string, value: string | undefined): void {
  if (!value || value.startsWith("--")) throw new CliError(`--${name} needs a value`);
}

/** The error for wrong arguments, with the command's synopsis. */
export function misuse(name: HistoryCommandName, problem: string): CliError {
  return new CliError(`${problem}\nUsage: ${name} ${HISTORY_COMMANDS[name][0]}`);
}
