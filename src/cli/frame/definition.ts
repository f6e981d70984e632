import type { Variables } from "../installation/script-environment.ts";
import type { Output } from "../print/output.ts";

/** The headings of `menagerie --help`, in order. */
export const GROUPS = {
  run: "Run servers",
  data: "Read and write znodes",
  coordination: "Coordinate shell scripts",
  history: "Inspect and undo changes",
  monitor: "Monitor servers",
  operate: "Operate an ensemble",
  security: "Secure an ensemble",
  files: "Work on data files",
  other: "Other",
} as const;

/** What shell completion offers for a value. Without one, it offers nothing. */
export type ValueKind = "znode" | "file" | "directory";

/** A positional argument. */
export interface ArgumentDefinition {
  /** `<required>`, `[optional]` or `[repeated...]`. */
  readonly syntax: string;
  readonly description: string;
  readonly default?: string;
  readonly choices?: readonly string[];
  readonly complete?: ValueKind;
}

/** A flag. The command receives its value under the long name in camel case. */
export interface FlagDefinition {
  /** `--dry-run`, `-y, --yes` or `--at <time>`. */
  readonly syntax: string;
  readonly description: string;
  readonly default?: string | number | readonly string[];
  readonly choices?: readonly string[];
  /** Converts the value, or throws an Error that says what is valid. `values.ts` has the common ones. */
  readonly parse?: (text: string, previous: never) => unknown;
  /** Other spellings. They work, but help and completion leave them out. */
  readonly aliases?: readonly string[];
  /** The flags that cannot be combined with this one, in camel case. */
  readonly conflicts?: readonly string[];
  readonly complete?: ValueKind;
  readonly isHidden?: boolean;
}

/** What a command gets from its process. Tests pass their own. */
export interface ProgramContext {
  readonly variables: Variables;
  readonly output: Output;
  /** Reads the answer to a confirmation. Undefined without a terminal. */
  prompt(): Promise<((text: string) => Promise<string>) | undefined>;
  /** Reads all of standard input. */
  readInput(): Promise<Uint8Array>;
  /** Whether input is redirected at a terminal. Elsewhere, as under cron or ssh, a pipe shows no intent. */
  isInputRedirected?(): boolean;
}

/** A parsed command line. */
export interface Invocation<Flags> extends ProgramContext {
  /** The positional arguments, including defaults. */
  readonly args: readonly string[];
  /** The arguments after `--`, for a command with `trailing`. */
  readonly trailing: readonly string[];
  readonly flags: Flags;
}

/** Everything about one command. Its parser, its help and its completion are derived from this. */
export interface CommandDefinition<Flags = never> {
  readonly name: string;
  /** Subcommands have none. */
  readonly group?: keyof typeof GROUPS;
  /** One line for lists of commands: lower case, without a full stop. */
  readonly summary: string;
  /** What other programs call this command. Such a name is not run, but the error suggests this one. */
  readonly suggestedFor?: readonly string[];
  /** Further sentences for the command's own help. */
  readonly details?: string;
  /** What `--version` prints. Only the program has one. */
  readonly version?: string;
  readonly args?: readonly ArgumentDefinition[];
  /** What follows `--`, such as the command of `lock`. It is never parsed. */
  readonly trailing?: ArgumentDefinition;
  readonly flags?: readonly FlagDefinition[];
  /** Whole command lines, each with an optional `  # comment`. A test parses them. */
  readonly examples: readonly string[];
  readonly subcommands?: readonly CommandDefinition[];
  /** The subcommand that runs if only flags follow, or nothing. */
  readonly defaultSubcommand?: string;
  /** The exit code for an invalid command line, if 1 has another meaning for this command. */
  readonly usageExitCode?: number;
  /** The command imitates a program of Apache's and parses `args` itself, so `flags` only describe it. */
  readonly emulatesApache?: boolean;
  /**
   * Resolves with the exit code, or throws a `CliError` or an error of the client or of an action. It must load its
   * code with `import()`, because every start of a server loads all definitions.
   */
  readonly run?: (invocation: Invocation<Flags>) => Promise<number>;
}

/** Declares a command whose flags have the type `Flags`. */
export function defineCommand<Flags = object>(definition: CommandDefinition<Flags>): CommandDefinition {
  return definition;
}

/** The short and long names of a flag, with their dashes. */
export function flagNames({ syntax }: FlagDefinition): string[] {
  return syntax.split(/[ ,]+/).filter((part) => part.startsWith("-"));
}

/** Whether a value must follow the flag. */
export function takesValue({ syntax }: FlagDefinition): boolean {
  return syntax.includes("<");
}
