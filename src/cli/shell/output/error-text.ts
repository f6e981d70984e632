import {
  AbortedError,
  AuthFailedError,
  ClosedError,
  ConnectionError,
  DeadlineError,
  KeeperError,
  SessionExpiredError,
  ZooKeeperError,
} from "../../../client/errors.ts";
import { ErrorCode } from "../../../protocol/error-code.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";

/** Apache's messages for the codes that have their own. The path is appended (command-line 2.7). */
const SENTENCES: Readonly<Record<string, string>> = {
  NONODE: "Node does not exist: ",
  NOCHILDRENFOREPHEMERALS: "Ephemerals cannot have children: ",
  NODEEXISTS: "Node already exists: ",
  NOTEMPTY: "Node not empty: ",
  NOTREADONLY: "Not a read-only call: ",
  INVALIDACL: "Acl is not valid : ",
  NOAUTH: "Insufficient permission : ",
  BADARGUMENTS: "Arguments are not valid : ",
  BADVERSION: "version No is not valid : ",
  QUOTAEXCEEDED: "Quota has exceeded : ",
};

const WITHOUT_PATH: Readonly<Record<string, string>> = {
  RECONFIGINPROGRESS: "Another reconfiguration is in progress -- concurrent reconfigs not supported (yet)",
  NEWCONFIGNOQUORUM:
    "No quorum of new config is connected and up-to-date with the leader of last committed config - try invoking reconfiguration after new servers are connected and synced",
};

/** Apache's display names for the codes that are printed as `KeeperErrorCode = <name>`. */
const NAMES: Readonly<Record<string, string>> = {
  OK: "ok",
  SYSTEMERROR: "SystemError",
  RUNTIMEINCONSISTENCY: "RuntimeInconsistency",
  DATAINCONSISTENCY: "DataInconsistency",
  CONNECTIONLOSS: "ConnectionLoss",
  MARSHALLINGERROR: "MarshallingError",
  UNIMPLEMENTED: "Unimplemented",
  OPERATIONTIMEOUT: "OperationTimeout",
  NEWCONFIGNOQUORUM: "NewConfigNoQuorum",
  RECONFIGINPROGRESS: "ReconfigInProgress",
  BADARGUMENTS: "BadArguments",
  NONODE: "NoNode",
  NOAUTH: "NoAuth",
  BADVERSION: "BadVersion",
  NOCHILDRENFOREPHEMERALS: "NoChildrenForEphemerals",
  NODEEXISTS: "NodeExists",
  NOTEMPTY: "Directory not empty",
  NOTREADONLY: "Not a read-only call",
  QUOTAEXCEEDED: "Quota has exceeded",
  APIERROR: "APIError",
  AUTHFAILED: "AuthFailed",
  SESSIONEXPIRED: "Session expired",
  INVALIDCALLBACK: "Invalid callback",
  INVALIDACL: "InvalidACL",
  SESSIONMOVED: "Session moved",
  EPHEMERALONLOCALSESSION: "Ephemeral node on local session",
  NOWATCHER: "No such watcher",
  RECONFIGDISABLED: "Reconfig is disabled",
  SESSIONCLOSEDREQUIRESASLAUTH: "Session closed because client failed to authenticate",
  THROTTLEDOP: "Op throttled due to high load",
};

/** Formats Apache's generic error message: `KeeperErrorCode = <name>[ for <path>]`. */
export function keeperErrorCode(code: string, path?: string | null): string {
  const number = (ErrorCode as Readonly<Record<string, number>>)[code];
  const name = NAMES[code] ?? `Unknown error ${number ?? code.replace(/^CODE/, "")}`;
  return `KeeperErrorCode = ${name}${path ? ` for ${path}` : ""}`;
}

/**
 * Returns the message that Apache's shell prints for an error code. Pass "" or null as `path` where Apache shows none.
 */
export function errorText(code: string, path: string | null | undefined): string {
  const sentence = SENTENCES[code];
  if (sentence !== undefined) return `${sentence}${path ?? ""}`;
  return WITHOUT_PATH[code] ?? keeperErrorCode(code, path);
}

/** Maps a client error to ZooKeeper's error code. Returns undefined if there is none, as for invalid arguments. */
function codeOf(error: unknown): string | undefined {
  if (error instanceof KeeperError) return error.code;
  if (error instanceof ConnectionError || error instanceof ClosedError) return "CONNECTIONLOSS";
  if (error instanceof SessionExpiredError) return "SESSIONEXPIRED";
  if (error instanceof AuthFailedError) return "AUTHFAILED";
  if (error instanceof DeadlineError) return "CONNECTIONLOSS";
  return undefined;
}

/** Returns the error for a command that was interrupted with Ctrl-C. */
export function interrupted(): CliError {
  return new CliError("Interrupted", CliExit.failed, "INTERRUPTED");
}

/** Replaces advice about the client library's options with the shell's equivalent. */
export function inTheShell(message: string): string {
  return message
    .replace("leave the option `sasl` out", "go on without it: CLIENT_JVMFLAGS=-Dzookeeper.sasl.client=false")
    .replace("pass `auth` or `sasl`", "use addauth, or a JAAS file")
    .replace(
      /a frame of (\d+) bytes; the limit replyBytesMax is (\d+) bytes\. Raise it/,
      "a frame of $1 bytes; the limit is $2 bytes. Raise it with CLIENT_JVMFLAGS=-Djute.maxbuffer=$1",
    )
    .replace("(requestBytesMax; ", "(CLIENT_JVMFLAGS=-Djute.maxbuffer=BYTES; ")
    .replace("split it with `batches`", "change less at once")
    .replace('allow it with readOnly: "allowed"', "allow it with -r")
    .replace("pass the option `tls`", "set zookeeper.client.secure=true");
}

/**
 * Converts an error from a command into a printable CliError. Returns undefined for an unexpected error, which is a
 * bug. The message shows `path`, or the error's own path if `path` is omitted.
 */
export function commandError(error: unknown, path?: string | null): CliError | undefined {
  if (error instanceof CliError) return error;
  if (error instanceof AbortedError || (error instanceof Error && error.name === "AbortError"))
    return interrupted();
  const code = codeOf(error);
  if (code !== undefined) {
    const own = error instanceof KeeperError ? error.path : undefined;
    const text = errorText(code, path === undefined ? own : path);
    const reason = error instanceof AuthFailedError ? `\n${inTheShell(error.messageWithoutCall)}` : "";
    return new CliError(text + reason, CliExit.failed, code);
  }
  return error instanceof ZooKeeperError ? new CliError(inTheShell(error.messageWithoutCall)) : undefined;
}
