import { parseArgs } from "node:util";

/** The standard streams of a toolkit. */
export interface Terminal {
  /** Writes to standard output. No newline is added. */
  out(text: string): void;
  /** Writes to standard error. */
  err(text: string): void;
  /** Reads a line of standard input. Resolves with undefined at its end. */
  readLine(): Promise<string | undefined>;
}

/** One of Apache's toolkits. It takes the arguments of its script and resolves with the exit code. */
export type Toolkit = (args: readonly string[], terminal: Terminal) => Promise<number>;

/** Ends a toolkit with a message on standard error. */
export class ToolkitError extends Error {
  override readonly name = "ToolkitError";
  readonly exitCode: number;

  constructor(message: string, exitCode = 1) {
    super(message);
    this.exitCode = exitCode;
  }
}

/** A toolkit's arguments. Options are stored under their long names, and a flag has an empty value. */
export interface ToolkitCall {
  readonly options: ReadonlyMap<string, string>;
  readonly files: readonly string[];
}

/**
 * Parses options that have a long name and, as their short name, its first letter. As in Commons CLI, a long name may
 * be abbreviated or follow a single dash, and the first value of a repeated option counts. Returns Apache's message if
 * the arguments are wrong.
 */
export function parseToolkitCall(
  args: readonly string[],
  flags: readonly string[],
  valued: readonly string[],
): ToolkitCall | string {
  const names = [...flags, ...valued];
  const spelledOut = (arg: string): string =>
    arg.replace(/^--?([a-z]+)(?==|$)/, (provided, start) => {
      const name = names.find((each) => each.startsWith(start));
      return name === undefined ? provided : `--${name}`;
    });
  const { tokens, positionals } = parseArgs({
    args: args.map(spelledOut),
    options: Object.fromEntries(
      names.map((name) => [
        name,
        { type: valued.includes(name) ? "string" : "boolean", short: name[0]! } as const,
      ]),
    ),
    strict: false,
    tokens: true,
  });
  const options = new Map<string, string>();
  for (const token of tokens) {
    if (token.kind !== "option") continue;
    const { name, value, index } = token;
    if (!names.includes(name) || (flags.includes(name) && value !== undefined))
      return `Unrecognized option: ${args[index]}`;
    if (valued.includes(name) && (value === undefined || value.startsWith("--")))
      return `Missing argument for option: ${name[0]}`;
    if (!options.has(name)) options.set(name, value ?? "");
  }
  return { options, files: positionals };
}

/** Parses a decimal 32-bit integer. Returns undefined for any other text. */
export function int32Of(text: string): number | undefined {
  return /^[+-]?\d+$/.test(text) && Number(text) === (Number(text) | 0) ? Number(text) : undefined;
}
