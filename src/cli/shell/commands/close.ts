import { NO_OPTIONS, type ShellCommand } from "../command.ts";

/** `close`: closes the session; the shell continues without one. */
export const close: ShellCommand = {
  options: NO_OPTIONS,
  argsMin: 0,
  argsMax: 0,
  async run(_args, context) {
    await context.shell.close();
    return { closed: true };
  },
};
