import { LITERAL_ARGS, type ShellCommand } from "../command.ts";

/** `help [command]`: prints the usage on standard output. */
export const help: ShellCommand = {
  options: LITERAL_ARGS,
  argsMin: 0,
  argsMax: 1,
  async run(args, context) {
    const lines = await context.shell.help(args.args[0]);
    for (const line of lines) context.out(line);
    return { usage: lines };
  },
};
