import { ErrorCode } from "../../../protocol/error-code.ts";
import type { CliError } from "../../frame/cli-error.ts";
import { cliErrorOf, PROPERTY_ADVICE, type Wording } from "../../session/failure.ts";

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

export const SHELL_WORDING: Wording = {
  // APIERROR stands for a limit that Apache lacks, so its name would tell nothing.
  headline: (code, path, hint) => errorText(code, path) + (hint && code === "APIERROR" ? `\n${hint}` : ""),
  settings: {
    ...PROPERTY_ADVICE,
    allowReadOnly: "allow it with -r",
    useTls: "set zookeeper.client.secure=true",
    logIn: "use addauth, or a JAAS file",
  },
  program: "",
};

/**
 * Words an error of a command as Apache's shell does. Returns undefined for an unexpected error, which is a bug. The
 * message shows `path`, or the error's own path if `path` is omitted.
 */
export function commandError(error: unknown, path?: string): CliError | undefined {
  return cliErrorOf(error, SHELL_WORDING, path);
}

/** Apache's notice about a command or a syntax of ZooKeeper 3.4. */
export function deprecation(old: string, current: string): string {
  return `'${old}' has been deprecated. Please use '${current}' instead.`;
}
