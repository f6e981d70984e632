import { LITERAL_ARGS, type ShellCommand } from "../command.ts";

/** `history`: prints the last eleven commands with their numbers. */
export const history: ShellCommand = {
  options: LITERAL_ARGS,
  argsMin: 0,
  argsMax: 0,
  async run(_args, context) {
    const lines = context.shell.recentLines();
    for (const { number, text } of lines) context.out(`${number} - ${text ?? "null"}`);
    return lines.map(({ number, text }) => ({ number, text: text ?? null }));
  },
};
