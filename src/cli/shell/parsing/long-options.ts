/** Our options on a command line that otherwise has Apache's syntax. Names are written without their two dashes. */
export interface LongOptionTable {
  /** The options that take a value, as `--name value` or `--name=value`. */
  readonly valued?: readonly string[];
  readonly flags?: readonly string[];
  /** Sees each value, and may throw. If it does not, an option without a value is left for the shell's parser. */
  readonly checkValue?: (name: string, value: string | undefined) => void;
  /** Whether our options end at this argument. By default they end at `--`. */
  readonly isEnd?: (arg: string) => boolean;
  /** Matches those options of the shell whose next argument is a value, whatever it looks like. */
  readonly shellValued?: RegExp;
}

/** Options with two dashes, and the remaining arguments. */
export interface LongOptions {
  readonly rest: readonly string[];
  has(name: string): boolean;
  /** The last value of an option. */
  value(name: string): string | undefined;
  values(name: string): readonly string[];
}

/**
 * Takes our options out of a command line, and leaves all other arguments in their order for the shell's own parser,
 * which follows Apache. Commander cannot do this, because it does not know which of the other arguments are values.
 */
export function takeLongOptions(args: readonly string[], table: LongOptionTable): LongOptions {
  const { valued = [], flags = [], checkValue, isEnd = (arg) => arg === "--", shellValued } = table;
  const provided = new Map<string, string[]>();
  const rest: string[] = [];
  const waiting = [...args];
  while (waiting.length > 0 && !isEnd(waiting[0]!)) {
    const arg = waiting.shift()!;
    const [, name = "", attached] = /^--([\w-]+)(?:=(.*))?$/s.exec(arg) ?? [];
    if (valued.includes(name)) {
      const value = attached ?? waiting.shift();
      checkValue?.(name, value);
      if (value) provided.getOrInsert(name, []).push(value);
      else rest.push(arg);
    } else if (flags.includes(name) && attached === undefined) provided.set(name, []);
    else rest.push(arg, ...waiting.splice(0, shellValued?.test(arg) ? 1 : 0));
  }
  return {
    rest: [...rest, ...waiting],
    has: (name) => provided.has(name),
    value: (name) => provided.get(name)?.at(-1),
    values: (name) => provided.get(name) ?? [],
  };
}
