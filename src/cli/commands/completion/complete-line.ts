import {
  type CommandDefinition,
  type FlagDefinition,
  flagNames,
  takesValue,
  type ValueKind,
} from "../../frame/definition.ts";
import { commandPath } from "../../frame/run-command-line.ts";
import type { Variables } from "../../installation/script-environment.ts";
import { type SplitLine, splitLine } from "./split-line.ts";

/** The candidates at the cursor. */
interface Expected {
  readonly choices?: readonly string[] | undefined;
  readonly complete?: ValueKind | undefined;
}

/** The output for a completion script: the kind of the candidates, and then one on each line. */
export async function completeLine(
  program: CommandDefinition,
  shell: string,
  variables: Variables,
): Promise<string> {
  const line = splitLine(variables.MENAGERIE_LINE ?? "", shell);
  const before = line.words.slice(1, -1);
  const word = line.words.at(-1)!;
  const path = commandPath(program, before[0] === "help" ? before.slice(1) : before);
  const { expected, values } = expectedAfter(
    path.at(-1)!,
    before.slice(path.length - 1),
    word,
    before[0] === "help",
  );
  const { choices = [], complete } = expected;
  let candidates = choices.filter((choice) => choice.startsWith(word));
  if (complete === "znode")
    candidates = await (await import("./znode-paths.ts")).znodePaths(word, values, variables);
  else if (complete !== undefined && (candidates.length === 0 || word === "")) return `${complete}\n`;
  const texts =
    shell === "bash" ? candidates.map((each) => forBash(each, line, variables.MENAGERIE_WORD)) : candidates;
  return `${["words", ...texts].join("\n")}\n`;
}

/** Also returns the values of the flags so far, by their names in camel case, because they name the server. */
function expectedAfter(
  { flags = [], args = [], subcommands = [], trailing }: CommandDefinition,
  before: readonly string[],
  word: string,
  isHelp: boolean,
): { expected: Expected; values: Record<string, unknown> } {
  const values: Record<string, unknown> = {};
  const names = subcommands.map(({ name }) => name);
  if (isHelp) return { expected: { choices: names }, values };
  let position = 0;
  let hasEnded = false;
  let open: FlagDefinition | undefined;
  const record = (flag: FlagDefinition, value: string | true): void => {
    const key = flagNames(flag)
      .at(-1)!
      .replace(/^-+/, "")
      .replace(/-(.)/g, (_, letter) => letter.toUpperCase());
    values[key] = key === "auth" ? [value] : value;
  };
  for (const arg of before) {
    const [, name = "", value] = /^([^=]*)(?:=(.*))?$/s.exec(arg)!;
    const flag = flags.find((each) => [...flagNames(each), ...(each.aliases ?? [])].includes(name));
    if (open !== undefined) {
      record(open, arg);
      open = undefined;
    } else if (arg === "--") hasEnded = true;
    else if (hasEnded || !arg.startsWith("-")) position++;
    else if (flag !== undefined && takesValue(flag) && value === undefined) open = flag;
    else if (flag !== undefined) record(flag, value ?? true);
  }
  if (open !== undefined) return { expected: open, values };
  if (hasEnded && trailing !== undefined) return { expected: trailing, values };
  if (!hasEnded && word.startsWith("-"))
    return {
      expected: { choices: [...flags.filter((flag) => !flag.isHidden).flatMap(flagNames), "--help"] },
      values,
    };
  const argument = args[position] ?? (args.at(-1)?.syntax.includes("...") ? args.at(-1) : undefined);
  const choices = [...(before.length === 0 ? names : []), ...(argument?.choices ?? [])];
  return { expected: { choices, complete: argument?.complete }, values };
}

/**
 * bash inserts a candidate as it is, and replaces only `replaced`: the part of the word after a colon, an equals sign or
 * an open quote. The other shells quote and replace the whole word themselves.
 */
function forBash(candidate: string, { words, openQuote }: SplitLine, replaced: string | undefined): string {
  const word = words.at(-1)!;
  const tail = replaced === undefined ? word : splitLine((openQuote ?? "") + replaced, "bash").words.at(-1)!;
  const text = candidate.slice(word.endsWith(tail) ? word.length - tail.length : 0);
  if (openQuote === "'") return text.replaceAll("'", "'\\''");
  if (openQuote === '"') return text.replace(/["$`\\]/g, "\\$&").replaceAll("!", '"\\!"');
  return text.replace(/[^\w/.%+,\u0080-\uffff-]/g, "\\$&");
}
