import { CliError } from "../../../frame/cli-error.ts";
import { checkPath } from "../../../frame/path-check.ts";
import { showChanges } from "../../../views/changes.ts";
import type { ShellCommand } from "../../command.ts";

/**
 * `watch [-1] [-d] [-n count] path`: prints every change of a subtree as it happens, until Ctrl-C or `count` changes.
 */
export const watch: ShellCommand = {
  options: {
    rows: [
      { name: "1", description: "this znode only, not what is below it" },
      { name: "d", description: "print the new data too" },
      { name: "n", description: "stop after this many changes", hasValue: true },
    ],
  },
  argsMin: 1,
  argsMax: 1,
  async run(args, context) {
    const path = checkPath(args.args[0]!);
    const count = readCount(args.value("n"));
    return showChanges(path, { recursive: !args.has("1"), data: args.has("d"), count }, context);
  },
};

function readCount(text: string | undefined): number {
  if (text === undefined) return Number.POSITIVE_INFINITY;
  if (!/^[1-9]\d{0,8}$/.test(text)) throw new CliError(`-n must be a number of changes, not "${text}"`);
  return Number(text);
}
