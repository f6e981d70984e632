import { NO_OPTIONS, type ShellCommand } from "../command.ts";

/** `close`: ends the session; the shell goes on without one. */
export const close: ShellCommand = {
  options: NO_OPTIONS,
  argsMin: 0,
  argsMax: 0,
  async run(_args, context) {
    await context.shell.close();
    return { closed: true };
  },
};
