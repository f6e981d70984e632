import { type CommandDefinition, flagNames } from "./definition.ts";

/** What people write for our flags, as in other programs. The parser finds only flags that look similar. */
const MEANT_FLAGS: ReadonlyMap<string, string> = new Map([
  ["-server", "--server"],
  ["--data", "--data-dir"],
  ["--dir", "--data-dir"],
  ["-r", "-R"],
  ["--from", "--since"],
]);

/**
 * Adds the next step to an error of the parser, unless it has one.
 * @param path the program, its command and any subcommand
 * @param own the arguments that the parser got
 * @param trailing the arguments after `--`, if the command takes them as a command of the user
 */
export function withUsageAdvice(
  message: string,
  path: readonly CommandDefinition[],
  own: readonly string[],
  trailing: readonly string[],
): string {
  const help = `${path.map(({ name }) => name).join(" ")} --help`;
  const line = /^error: .*/.exec(message)?.[0] ?? "";
  const advised = (advice: string): string => `${line}\n${advice}${message.endsWith("\n") ? "\n" : ""}`;
  if (line.startsWith("error: unknown option")) {
    const known = path.at(-1)!.flags?.flatMap(flagNames) ?? [];
    const meant = own
      .map((arg) => arg.split("=")[0]!)
      .filter((name) => !known.includes(name))
      .map((name) => MEANT_FLAGS.get(name))
      .find((name) => name !== undefined && known.includes(name));
    if (meant !== undefined) return advised(`(Did you mean ${meant}?)`);
    const takesData = path.at(-1)!.args?.some(({ syntax }) => syntax === "[data]");
    if (takesData && !message.includes("Did you mean"))
      return advised(`If it is the data, write -- before it, after all options. See ${help}.`);
    if (!message.includes("Did you mean")) return advised(`Remove it, or see ${help}.`);
  }
  if (line.startsWith("error: too many arguments"))
    return advised(`Remove the surplus ones, or quote an argument that has spaces. See ${help}.`);
  if (line.startsWith("error: missing required argument") && trailing.length > 0)
    return advised("Write it before --, which begins your command.");
  return message;
}
