import { LITERAL_ARGS, type ShellCommand } from "../command.ts";

/** `quit` and `exit`: closes the session and exits the shell. */
export const quit: ShellCommand = {
  options: LITERAL_ARGS,
  argsMin: 0,
  argsMax: 0,
  async run(_args, context) {
    await context.shell.quit();
    return undefined;
  },
};
