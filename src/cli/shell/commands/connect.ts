import { LITERAL_ARGS, type ShellCommand } from "../command.ts";

/** `connect [host:port]`: opens a new session, by default on the same servers, without waiting for the connection. */
export const connect: ShellCommand = {
  options: LITERAL_ARGS,
  argsMin: 0,
  argsMax: 1,
  async run(args, context) {
    await context.shell.connect(args.args[0]);
    return undefined;
  },
};
