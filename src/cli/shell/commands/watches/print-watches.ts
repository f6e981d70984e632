import { LITERAL_ARGS, type ShellCommand } from "../../command.ts";

/** `printwatches [on|off]`: shows or sets whether events are printed. Any word but `on` means off. */
export const printWatches: ShellCommand = {
  options: LITERAL_ARGS,
  argsMin: 0,
  argsMax: 1,
  async run(args, { shell, out }) {
    const [arg] = args.args;
    if (arg === undefined) out(`printwatches is ${shell.printsEvents ? "on" : "off"}`);
    else shell.printsEvents = arg === "on";
    return { printwatches: shell.printsEvents };
  },
};
