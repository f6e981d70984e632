import { checkPath } from "../../frame/path-check.ts";
import { showChildren } from "../../views/children.ts";
import type { CommandContext, ShellCommand } from "../command.ts";
import { isWatchArg } from "../parsing/legacy-args.ts";
import type { ParsedArgs } from "../parsing/option-parser.ts";
import { LINEARIZABLE, readOptions } from "../parsing/read-options.ts";

const HELP = ["usage: ls [options] path", " -?   help", " -R   recurse", " -s   stat", " -w   watch"];

/** `ls [-s] [-w] [-R] path`: prints a znode's children, sorted. `-R` prints the whole subtree, one path per line. */
export const ls: ShellCommand = {
  options: {
    rows: [
      { name: "?", description: "help" },
      { name: "s", description: "stat" },
      { name: "w", description: "watch" },
      { name: "R", description: "recurse" },
      LINEARIZABLE,
    ],
  },
  argsMin: 1,
  argsMax: 1,
  isLegacyArg: isWatchArg,
  async run(args, context) {
    if (args.has("?")) for (const line of HELP) context.out(line);
    if (args.args.length > 1) {
      context.err("'ls path [watch]' has been deprecated. Please use 'ls [-w] path' instead.");
    }
    const isWatching = args.has("w") || args.args.length > 1;
    return list(args, context, isWatching, args.has("s"));
  },
};

/** Implements `ls` and `ls2`. */
export async function list(
  args: ParsedArgs,
  context: CommandContext,
  isWatching: boolean,
  withStat: boolean,
): Promise<unknown> {
  const options = {
    stat: withStat,
    recursive: args.has("R"),
    watcher: isWatching ? context.watcher : undefined,
  };
  return showChildren(checkPath(args.args[0]!), { ...options, ...readOptions(args) }, context);
}
