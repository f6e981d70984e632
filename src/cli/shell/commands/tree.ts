import { checkPath } from "../../frame/path-check.ts";
import { READS } from "../../views/reads.ts";
import type { ShellCommand } from "../command.ts";
import { LEVELS_OPTION } from "../parsing/read-options.ts";

/** `tree [-L levels] [-s] path`: draws a subtree. `-s` adds each znode's size and version. */
export const tree: ShellCommand = {
  options: { rows: [LEVELS_OPTION, { name: "s", description: "sizes and versions" }] },
  argsMin: 0,
  argsMax: 1,
  run: async (args, context) =>
    READS.tree.show(
      checkPath(args.args[0] ?? "/"),
      { levels: args.value("L"), stat: args.has("s") },
      context,
    ),
};
