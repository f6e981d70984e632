import { checkPath } from "../../frame/path-check.ts";
import { NO_OPTIONS, type ShellCommand } from "../command.ts";

/** `getEphemerals [path]`: prints this session's ephemeral znodes, optionally only those that start with `path`. */
export const getEphemerals: ShellCommand = {
  options: NO_OPTIONS,
  argsMin: 0,
  argsMax: 1,
  async run(args, context) {
    const [prefix] = args.args;
    const paths = await context.client.ephemerals(prefix === undefined ? "/" : checkPath(prefix));
    context.out(`[${paths.join(", ")}]`);
    return { paths };
  },
};
