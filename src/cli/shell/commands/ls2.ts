import type { ShellCommand } from "../command.ts";
import { isWatchArg } from "../parsing/legacy-args.ts";
import { list } from "./ls.ts";

/** `ls2 path [watch]`: the ZooKeeper 3.4 equivalent of `ls -s`. */
export const ls2: ShellCommand = {
  options: { rows: [{ name: "w", description: "watch" }] },
  argsMin: 1,
  argsMax: 1,
  isLegacyArg: isWatchArg,
  run(args, context) {
    context.err("'ls2' has been deprecated. Please use 'ls [-s] path' instead.");
    return list(args, context, args.has("w") || args.args.length > 1, true);
  },
};
