import { ActionError, IncompleteError, undoArguments } from "../../actions/action-error.ts";
import { problemText, type Reason, type SettingAdvice } from "../../base/setting-problem.ts";
import { shellWord } from "../../base/text.ts";
import {
  AuthFailedError,
  ClosedError,
  ConnectionError,
  DeadlineError,
  KeeperError,
  SessionExpiredError,
  ZooKeeperError,
} from "../../client/errors.ts";
import { HistoryError } from "../../protocol/history.ts";
import { CliError, CliExit } from "../frame/cli-error.ts";

/** The reason for a failure, with the server that it concerns. */
export type ServerReason = Reason & { readonly server?: string | undefined };

/** A failed call, as data. Each front end has its own words for it. */
export class CallFailure extends Error {
  override readonly name = "CallFailure";
  /** ZooKeeper's error code. */
  readonly code: string;
  readonly path: string | undefined;
  readonly reasons: readonly ServerReason[];
  readonly outcome: string;

  constructor(code: string, path?: string, reasons: readonly ServerReason[] = [], outcome = "not-applied") {
    super([code, path, ...reasons.map(({ message }) => message)].filter(Boolean).join(" "));
    this.code = code;
    this.path = path;
    this.reasons = reasons;
    this.outcome = outcome;
  }
}

/** How a front end words failures. */
export interface Wording {
  /** The first line for one of ZooKeeper's codes. `hint` is the client's explanation of that code. */
  headline(code: string, path: string | undefined, hint: string | undefined): string;
  readonly settings: SettingAdvice;
  /** What comes before the name of a command in advice. */
  readonly program: string;
}

/** The advice that both front ends share, mostly for settings that they take from client properties. */
export const PROPERTY_ADVICE = {
  acceptRollback: "restart this command",
  omitSasl: "go on without it: CLIENT_JVMFLAGS=-Dzookeeper.sasl.client=false",
  requestLimit: "CLIENT_JVMFLAGS=-Djute.maxbuffer=BYTES",
  splitMulti: "change less at once",
  raiseReplyLimit: (bytes: number, limitBytes: number) =>
    `the limit is ${limitBytes} bytes. Raise it with CLIENT_JVMFLAGS=-Djute.maxbuffer=${bytes}`,
} satisfies Partial<SettingAdvice>;

/** The failure of a client's call. Undefined if ZooKeeper has no code for it, as for invalid arguments. */
export function callFailure(error: unknown, path?: string): CallFailure | undefined {
  if (error instanceof CallFailure) return error;
  if (!(error instanceof ZooKeeperError)) return undefined;
  const { outcome } = error;
  const reason = reasonOf(error);
  if (error instanceof KeeperError) return new CallFailure(error.code, error.path, [], outcome);
  if (error instanceof AuthFailedError) return new CallFailure("AUTHFAILED", path, [reason], outcome);
  if (error instanceof SessionExpiredError) return new CallFailure("SESSIONEXPIRED", undefined, [], outcome);
  if (error instanceof ClosedError) return new CallFailure("CONNECTIONLOSS", undefined, [], outcome);
  if (!(error instanceof ConnectionError || error instanceof DeadlineError)) return undefined;
  const server = error instanceof ConnectionError ? error.server : undefined;
  return new CallFailure("CONNECTIONLOSS", path, [{ ...reason, server }], outcome);
}

/** The error for a command that was interrupted by Ctrl-C or SIGTERM. */
export function interrupted(): CliError {
  return new CliError("Interrupted", CliExit.failed, "INTERRUPTED");
}

/**
 * Words an error of a command. Returns undefined for an unexpected error, which is a bug.
 * @param path replaces the path of a failed call
 */
export function cliErrorOf(error: unknown, wording: Wording, path?: string): CliError | undefined {
  if (error instanceof CliError) return error;
  if (error instanceof Error && error.name === "AbortError") return interrupted();
  if (error instanceof ActionError && error.code === "NOAUTH") {
    const next = `To log in as a user who may, ${wording.settings.logIn}.`;
    return new CliError(`${error.message}\n${next}`, CliExit.failed, error.code);
  }
  if (error instanceof ActionError || error instanceof HistoryError)
    return new CliError(error.message, CliExit.failed, error.code);
  if (error instanceof IncompleteError) {
    const cause = cliErrorOf(error.cause, wording);
    const next = nextSteps(error, wording);
    return cause && new CliError(`${cause.message}\n${error.message} ${next}`, cause.exitCode, cause.code);
  }
  const failure = callFailure(error);
  if (failure === undefined)
    return error instanceof ZooKeeperError ? new CliError(reasonText(reasonOf(error), wording)) : undefined;
  const hint = error instanceof KeeperError ? error.hint : undefined;
  const lines = new Set(failure.reasons.map((reason) => reasonText(reason, wording)));
  const headline = wording.headline(failure.code, path ?? failure.path, hint);
  return new CliError([headline, ...lines].join("\n"), CliExit.failed, failure.code);
}

/** How to finish or revert an action that has made only some of its writes. */
export function nextSteps(
  {
    since,
    undo,
    finish = "Run the command again to finish.",
  }: Pick<IncompleteError, "since" | "undo"> & { readonly finish?: string | undefined },
  { program }: Wording,
): string {
  const command = undoArguments(undo);
  return command === undefined
    ? `${finish} No write was confirmed. To see whether one was made, and its zxid for an undo, run: ${program}history ${shellWord(undo.path)} -R --from ${since}`
    : `${finish} To revert these writes on a Menagerie server, run: ${program}${command}`;
}

function reasonOf({ messageWithoutCall: message, settingProblem: problem }: ZooKeeperError): Reason {
  return { message, problem };
}

function reasonText({ message, problem, server }: ServerReason, { settings }: Wording): string {
  if (problem === undefined) return message;
  return `${server === undefined ? "" : `${server} `}${problemText(problem, settings)}`;
}
