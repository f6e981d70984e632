import { checkPath } from "../../frame/path-check.ts";
import { showData } from "../../views/data.ts";
import type { ShellCommand } from "../command.ts";
import { isWatchArg } from "../parsing/legacy-args.ts";
import { LINEARIZABLE, readOptions } from "../parsing/read-options.ts";

/** `get [-s] [-w] [-b] [-x] [-l] path`: prints a znode's data as text, base64 or a hex dump. */
export const get: ShellCommand = {
  options: {
    rows: [
      { name: "s", description: "Print znode stats additionally" },
      { name: "w", description: "Watch for changes on the znode" },
      { name: "b", description: "Output data in base64 format" },
      { name: "x", description: "Output data in hexdump format" },
      LINEARIZABLE,
    ],
  },
  argsMin: 1,
  argsMax: 1,
  isLegacyArg: isWatchArg,
  async run(args, context) {
    const [path = "", watchArg] = args.args;
    if (watchArg !== undefined)
      context.err("'get path [watch]' has been deprecated. Please use 'get [-s] [-w] path' instead.");
    const isWatching = args.has("w") || watchArg !== undefined;
    const watch = isWatching ? context.watcher("data", path) : undefined;
    const formats = { stat: args.has("s"), base64: args.has("b"), hex: args.has("x") };
    return showData(checkPath(path), { ...formats, ...readOptions(args), watch }, context);
  },
};
