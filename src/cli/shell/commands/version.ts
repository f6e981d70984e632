import { VERSION_TEXT } from "../../../base/version.ts";
import { CliError } from "../../frame/cli-error.ts";
import { NO_OPTIONS, type ShellCommand } from "../command.ts";

/** `version`: prints the version of this shell. */
export const version: ShellCommand = {
  options: NO_OPTIONS,
  argsMin: 0,
  argsMax: 0,
  async run(args, context) {
    if (args.args.length > 0) throw new CliError("version ");
    context.out(`ZooKeeper CLI version: ${VERSION_TEXT}`);
    return { version: VERSION_TEXT };
  },
};
