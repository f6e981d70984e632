import { CommandError } from "../shell/command-error.ts";

/** Options with two dashes, and the remaining arguments. */
export interface LongOptions {
  readonly rest: readonly string[];
  has(name: string): boolean;
  /** The last value of an option. */
  value(name: string): string | undefined;
  values(name: string): readonly string[];
}

/**
 * Takes the named options out of a command line, and leaves all other arguments for the shell's own parser, which
 * follows Apache and knows no options with two dashes.
 */
export function takeLongOptions(
  args: readonly string[],
  valued: readonly string[],
  flags: readonly string[] = [],
): LongOptions {
  const given = new Map<string, string[]>();
  const rest: string[] = [];
  const waiting = [...args];
  while (waiting.length > 0 && waiting[0] !== "--") {
    const arg = waiting.shift()!;
    const [, name = "", attached] = /^--([\w-]+)(?:=(.*))?$/s.exec(arg) ?? [];
    if (valued.includes(name)) {
      const value = attached ?? waiting.shift();
      if (!value || value.startsWith("--")) throw new CommandError(`--${name} needs a value`);
      given.set(name, [...(given.get(name) ?? []), value]);
    } else if (flags.includes(name) && attached === undefined) given.set(name, []);
    else rest.push(arg);
  }
  return {
    rest: [...rest, ...waiting],
    has: (name) => given.has(name),
    value: (name) => given.get(name)?.at(-1),
    values: (name) => given.get(name) ?? [],
  };
}
