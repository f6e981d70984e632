import type { WatchMode } from "../../../../client/call-options.ts";
import { CliError } from "../../../frame/cli-error.ts";
import { checkPath } from "../../../frame/path-check.ts";
import type { ShellCommand } from "../../command.ts";

const MODES: Readonly<Record<string, WatchMode>> = {
  PERSISTENT: "persistent",
  PERSISTENT_RECURSIVE: "persistent-recursive",
};

/** `addWatch [-m mode] path`: adds a persistent watch. The znode need not exist. */
export const addWatch: ShellCommand = {
  options: { rows: [{ name: "m", description: "mode", hasValue: true }] },
  argsMin: 1,
  argsMax: 1,
  async run(args, context) {
    const modeText = args.value("m")?.toUpperCase() ?? "PERSISTENT_RECURSIVE";
    const mode = Object.hasOwn(MODES, modeText) ? MODES[modeText] : undefined;
    if (mode === undefined) throw new CliError(context.synopsis);
    const path = checkPath(args.args[0]!);
    await context.shell.addWatch(path, mode);
    return { path, mode };
  },
};
