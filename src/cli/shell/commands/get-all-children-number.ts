import { checkPath } from "../../frame/path-check.ts";
import type { ShellCommand } from "../command.ts";
import { LINEARIZABLE, readOptions } from "../parsing/read-options.ts";

/** `getAllChildrenNumber [-l] path`: prints the number of descendants of a znode. */
export const getAllChildrenNumber: ShellCommand = {
  options: { rows: [LINEARIZABLE] },
  argsMin: 1,
  argsMax: 1,
  async run(args, context) {
    const path = checkPath(args.args[0]!);
    const count = await context.client.countDescendants(path, readOptions(args));
    context.out(String(count));
    return { path, count };
  },
};
