import { type ConnectionFlags, repeatedFlags } from "./flags.ts";

/** A command between backticks, or after "run: " up to the end of its line. Its arguments may be quoted for a shell. */
const SUGGESTED = /(?<=`|\brun: )menagerie ((?:'[^'\n]*'|\\'|[^'`\n])+)(?=`|$)/gm;

/**
 * Completes the commands in a message of an action or a server, which knows no flags.
 *
 * @param acceptedBy the names of the flags that the command with these arguments has
 */
export function withRepeatedFlags(
  message: string,
  flags: ConnectionFlags,
  acceptedBy: (args: readonly string[]) => readonly string[],
): string {
  return message.replace(SUGGESTED, (command, text: string) => {
    const args = text.split(" ");
    const accepted = acceptedBy(args);
    if (!accepted.includes("--server") || args.includes("--server") || args.includes("--data-dir"))
      return command;
    const missing = repeatedFlags(flags).filter((flag) => {
      const name = flag.split(" ")[0]!;
      return accepted.includes(name) && !args.includes(name);
    });
    return [command, ...missing].join(" ");
  });
}
