/** The exit codes that all commands share. docs/guides/command-line.md lists them, with those of single commands. */
export const CliExit = {
  ok: 0,
  /** The command failed, or its command line is invalid. */
  failed: 1,
  /** A configuration, certificate or credentials file cannot be used. */
  badConfiguration: 2,
  /** Only the shell has it, as Apache's does (command-line 2.6). */
  unknownCommand: 127,
} as const;

/** An expected failure. It is printed without a stack trace, and as JSON with `--json`. */
export class CliError extends Error {
  readonly exitCode: number;
  /** A stable name for scripts, such as `NONODE`. */
  readonly code: string | undefined;

  constructor(message: string, exitCode: number = CliExit.failed, code?: string) {
    super(message);
    this.exitCode = exitCode;
    this.code = code;
  }
}

/** The command line has an invalid option or argument. */
export class UsageError extends CliError {
  /** The offending argument, if a single one caused the error. */
  readonly wrong: string | undefined;
  /** The suggested replacement for that argument. */
  readonly right: string | undefined;

  constructor(message: string, wrong?: string, right?: string) {
    super(message);
    this.wrong = wrong;
    this.right = right;
  }
}
