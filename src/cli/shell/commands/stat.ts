import { checkPath } from "../../frame/path-check.ts";
import { showStat } from "../../views/data.ts";
import type { ShellCommand } from "../command.ts";
import { isWatchArg } from "../parsing/legacy-args.ts";
import { LINEARIZABLE, readOptions } from "../parsing/read-options.ts";

/** `stat [-w] [-l] path`: prints a znode's Stat. `-w` sets the watch even if the znode does not exist. */
export const stat: ShellCommand = {
  options: { rows: [{ name: "w", description: "watch" }, LINEARIZABLE] },
  argsMin: 1,
  argsMax: 1,
  isLegacyArg: isWatchArg,
  async run(args, context) {
    const [path = "", watchArg] = args.args;
    if (watchArg !== undefined)
      context.err("'stat path [watch]' has been deprecated. Please use 'stat [-w] path' instead.");
    const isWatching = args.has("w") || watchArg !== undefined;
    const watch = isWatching ? context.watcher("data", path) : undefined;
    return showStat(checkPath(path), { ...readOptions(args), watch }, context);
  },
};
