// A command that a message suggests repeats the caller's connection flags. Without them, the pasted command would reach
// the default server, which may be another ensemble.
import { shellWord } from "../../base/text.ts";
import type { ConnectionFlags } from "./flags.ts";

/** A command between backticks, or after "run: " up to the end of its line. Its arguments may be quoted for a shell. */
const SUGGESTED = /(?<=`|\brun: )menagerie ((?:'[^'\n]*'|\\'|[^'`\n])+)(?=`|$)/gm;

/** The connection flags as text for a shell, one string for each. A password is replaced by a placeholder. */
export function repeatedFlags(flags: ConnectionFlags): string[] {
  return flagTexts({
    server: flags.server,
    tls: flags.tls,
    ca: flags.ca,
    cert: flags.cert,
    key: flags.key,
    "client-configuration": flags.clientConfiguration,
    auth: flags.auth?.map(() => "USER:PASSWORD"),
    "auth-file": flags.authFile,
  });
}

/** Writes the flags that have a value, as in `--name VALUE`. */
export function flagTexts(
  values: Readonly<Record<string, boolean | string | readonly string[] | undefined>>,
): string[] {
  return Object.entries(values).flatMap(([name, given]) =>
    [given || []].flat().map((value) => (value === true ? `--${name}` : `--${name} ${shellWord(value)}`)),
  );
}

/** A command line with the caller's connection flags. `args` must be quoted for a shell already. */
export function commandLine(args: string, flags: ConnectionFlags): string {
  return ["menagerie", args, ...repeatedFlags(flags)].join(" ");
}

/** A sentence that suggests another command. */
export function commandHint(purpose: string, words: readonly string[], flags: ConnectionFlags): string {
  return `${purpose}, run: ${commandLine(words.map(shellWord).join(" "), flags)}`;
}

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
