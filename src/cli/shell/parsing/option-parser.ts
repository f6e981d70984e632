import { UsageError } from "../../frame/cli-error.ts";

/** An option of a command: one dash, any number of letters. The name of one of our long options begins with a dash. */
export interface OptionRow {
  readonly name: string;
  /** Apache's description of the option, shown in help and in errors about option groups. */
  readonly description: string;
  readonly hasValue?: true;
  /** Apache lacks this option, so the usage texts that equal Apache's leave it out. */
  readonly isOurs?: true;
}

/** The options of a command. */
export interface OptionTable {
  readonly rows: readonly OptionRow[];
  /** Makes the options mutually exclusive: "optional" allows at most one, and "required" needs exactly one. */
  readonly group?: "optional" | "required";
  /** Disables option parsing, so that arguments starting with a dash are positional. */
  readonly isLiteral?: true;
}

/** A command's parsed options and arguments. */
export interface ParsedArgs {
  /** The positional arguments, without the command's name. */
  readonly args: readonly string[];
  has(name: string): boolean;
  /** The value of an option; undefined when it was not given. */
  value(name: string): string | undefined;
}

/** An error of the parser. Its message is Apache's, which begins with the name of a Java class. */
export class OptionError extends UsageError {
  /** The message without that name. */
  readonly problem: string;

  constructor(className: string, problem: string, wrong?: string, right?: string) {
    super(`org.apache.commons.cli.${className}: ${problem}`, wrong, right);
    this.problem = problem;
  }
}

/**
 * Separates options from arguments like Commons CLI, the parser of Apache's shell (command-line 2.2):
 *
 * - Options may appear anywhere before `--`, and flags may be combined (`-sw`).
 * - A value may be attached (`-v1`, `-v=1`) or be the next argument, which may be a negative number.
 * - If an option is repeated, its first value is used.
 *
 * @throws {@link OptionError} with Apache's message, including the Java class name
 */
export function parseOptions(args: readonly string[], table: OptionTable = { rows: [] }): ParsedArgs {
  if (table.isLiteral === true) return { args, has: () => false, value: () => undefined };
  return new Parsing(table).parse(args);
}

class Parsing {
  readonly #table: OptionTable;
  readonly #provided = new Map<string, string | undefined>();
  readonly #rest: string[] = [];
  /** The option whose value is expected next. */
  #open: OptionRow | undefined;
  #selected: OptionRow | undefined;

  constructor(table: OptionTable) {
    this.#table = table;
  }

  parse(args: readonly string[]): ParsedArgs {
    let hasEnded = false;
    for (const arg of args) {
      if (hasEnded) this.#rest.push(arg);
      else if (arg === "--") hasEnded = true;
      else if (this.#open !== undefined && this.#isValue(arg)) this.#giveValue(unquote(arg));
      else if (arg.startsWith("--") && this.#row(arg.slice(1)) === undefined) throw this.#unrecognized(arg);
      else if (arg.startsWith("-") && arg.length > 1) this.#option(arg);
      else this.#rest.push(arg);
    }
    this.#requireValue();
    this.#requireGroup();
    const provided = this.#provided;
    return { args: this.#rest, has: (name) => provided.has(name), value: (name) => provided.get(name) };
  }

  #row(name: string): OptionRow | undefined {
    return this.#table.rows.find((row) => row.name === name);
  }

  /** Whether an argument can be a value: negative numbers can, options cannot. */
  #isValue(arg: string): boolean {
    if (!arg.startsWith("-") || arg.length === 1) return true;
    if (/^-(\d+\.?\d*|\.\d+)([eE][+-]?\d+)?[dDfF]?$/.test(arg)) return true;
    const name = arg.slice(1).split("=", 1)[0] ?? "";
    return this.#row(name) === undefined && this.#row(name.slice(0, 1)) === undefined;
  }

  #option(arg: string): void {
    const text = arg.slice(1);
    const exact = this.#row(text);
    if (exact !== undefined) {
      this.#take(exact);
      return;
    }
    const equals = text.indexOf("=");
    if (equals >= 0) this.#withEquals(arg, text.slice(0, equals), text.slice(equals + 1));
    else this.#joined(arg);
  }

  #withEquals(arg: string, name: string, value: string): void {
    const row = name.length === 1 ? this.#row(name) : undefined;
    if (row?.hasValue !== true) throw this.#unrecognized(arg);
    this.#take(row);
    this.#giveValue(value);
  }

  /** Parses combined flags and attached values, such as `-sw`, `-v1` and `-sv1`. */
  #joined(arg: string): void {
    for (let at = 1; at < arg.length; at++) {
      const row = this.#row(arg[at]!);
      if (row === undefined) throw this.#unrecognized(arg);
      this.#take(row);
      if (row.hasValue !== true || at + 1 === arg.length) continue;
      this.#giveValue(unquote(arg.slice(at + 1)));
      return;
    }
  }

  /** Builds the error for an unknown option. The first letter is usually right, so it suggests that option. */
  #unrecognized(arg: string): OptionError {
    const letter = /^--?(\w)/.exec(arg)?.[1]?.toLowerCase();
    const meant = this.#table.rows.find(({ name }) => name.toLowerCase() === letter);
    const right = meant === undefined ? undefined : `-${meant.name}`;
    return new OptionError("UnrecognizedOptionException", `Unrecognized option: ${arg}`, arg, right);
  }

  #take(row: OptionRow): void {
    this.#requireValue();
    if (this.#table.group !== undefined) {
      const selected = this.#selected?.name ?? row.name;
      if (selected !== row.name) {
        const what = `The option '${row.name}' was specified but an option from this group has already been selected: '${selected}'`;
        throw new OptionError("AlreadySelectedException", what);
      }
      this.#selected = row;
    }
    if (!this.#provided.has(row.name)) this.#provided.set(row.name, undefined);
    this.#open = row.hasValue === true ? row : undefined;
  }

  #giveValue(value: string): void {
    const { name } = this.#open!;
    if (this.#provided.get(name) === undefined) this.#provided.set(name, value);
    this.#open = undefined;
  }

  #requireValue(): void {
    if (this.#open === undefined) return;
    throw new OptionError("MissingArgumentException", `Missing argument for option: ${this.#open.name}`);
  }

  #requireGroup(): void {
    if (this.#table.group !== "required" || this.#selected !== undefined) return;
    const members = this.#table.rows.map(({ name, description }) => `-${name} ${description}`).join(", ");
    throw new OptionError("MissingOptionException", `Missing required option: [${members}]`);
  }
}

function unquote(arg: string): string {
  return /^"[^"]*"$/.test(arg) ? arg.slice(1, -1) : arg;
}
