import { LITERAL_ARGS, type ShellCommand } from "../command.ts";

/** `redo cmdno`: runs a command from the history again. Without a number it does nothing. */
export const redo: ShellCommand = {
  options: LITERAL_ARGS,
  argsMin: 0,
  argsMax: 1,
  async run(args, context) {
    const [number] = args.args;
    if (number !== undefined) await context.shell.redo(number);
    return undefined;
  },
};
