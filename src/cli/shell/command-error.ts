/** The shell's exit codes, which scripts use to distinguish failures (command-line 2.6). */
export const ShellExit = { ok: 0, failed: 1, badConfiguration: 2, unknownCommand: 127 } as const;

/** A command could not be carried out: its message goes to standard error, its code becomes the exit code. */
export class CommandError extends Error {
  override readonly name = "CommandError";
  readonly exitCode: number;
  /** ZooKeeper's error code (`NONODE`, …), if there is one. It appears in `--json` output. */
  readonly code: string | undefined;

  constructor(message: string, exitCode: number = ShellExit.failed, code?: string) {
    super(message);
    this.exitCode = exitCode;
    this.code = code;
  }
}

/** The command line has an invalid option or argument. */
export class UsageError extends CommandError {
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
