import { NO_OPTIONS, type ShellCommand } from "../command.ts";
import { checkPath } from "../parsing/path-check.ts";

/** `getAllChildrenNumber path`: prints the number of descendants of a znode. */
export const getAllChildrenNumber: ShellCommand = {
  options: NO_OPTIONS,
  argsMin: 1,
  argsMax: 1,
  async run(args, context) {
    const path = checkPath(args.args[0]!);
    const count = await context.client.countDescendants(path);
    context.out(String(count));
    return { path, count };
  },
};
