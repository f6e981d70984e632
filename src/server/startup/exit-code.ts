import type { ProblemCode } from "../../config/config-error.ts";

/** The process exit codes. They match Apache's, because supervisors act on them (configuration 1.5). */
export const ExitCode = {
  /** A normal shutdown. */
  ok: 0,
  /** Anything unexpected: port in use, corrupt data, an I/O error of the log, a broken invariant. */
  unexpected: 1,
  /** Bad invocation or configuration. */
  invalidInvocation: 2,
  /** The data directory cannot be used: missing, not writable, in use. */
  dataDirInaccessible: 3,
  /** The admin server cannot start. */
  adminServer: 4,
  /** A snapshot could not be written. */
  snapshotFailed: 10,
  /** The election port of a member of an ensemble cannot be bound. */
  electionPort: 14,
} as const;
export type ExitCode = (typeof ExitCode)[keyof typeof ExitCode];

/**
 * The server failed to start or had to stop. `message` is a one-line explanation for the operator, and `exitCode` is
 * the code that the process should exit with.
 */
export class ServerFailure extends Error {
  override readonly name = "ServerFailure";
  readonly exitCode: ExitCode;
  /** The kind of problem, if tools tell it apart. */
  readonly code: ProblemCode | undefined;

  constructor(exitCode: ExitCode, message: string, cause?: unknown, code?: ProblemCode) {
    super(message, cause === undefined ? undefined : { cause });
    this.exitCode = exitCode;
    this.code = code;
  }
}
