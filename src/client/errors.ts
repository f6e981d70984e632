import { MisuseError, type Outcome, ZooKeeperError } from "../base/misuse-error.ts";
import { shareIdentity } from "../base/share-identity.ts";
import { shortened } from "../base/shortened.ts";
import type { ErrorName } from "../protocol/error-code.ts";
import type { Zxid } from "../protocol/zxid.ts";

export { MisuseError, type Outcome, ZooKeeperError };

/** Codes of temporary conditions: throttling, a reconfig in progress, or a new membership that has no quorum yet. */
const RETRYABLE_CODES = new Set<string>(["THROTTLEDOP", "RECONFIGINPROGRESS", "NEWCONFIGNOQUORUM"]);

/**
 * Codes that report a failure inside the server, which may have happened before or after the transaction was applied.
 * For example, the final request processor of 3.8 returns MARSHALLINGERROR for any failure after applying it.
 */
const FAILURE_CODES = new Set<string>([
  "SYSTEMERROR",
  "RUNTIMEINCONSISTENCY",
  "DATAINCONSISTENCY",
  "CONNECTIONLOSS",
  "MARSHALLINGERROR",
  "OPERATIONTIMEOUT",
  "REQUESTTIMEOUT",
]);

/** Whether a write that failed with this code may still have been executed. True for unknown codes. @internal */
export function leavesOutcomeOpen(code: string): boolean {
  return FAILURE_CODES.has(code) || code.startsWith("CODE");
}

const PARENT_MISSING = "the parent does not exist: use createAll, or the option parents";

const HINTS: Partial<Record<string, string>> = {
  NONODE: "the znode does not exist",
  NODEEXISTS: "the znode already exists",
  BADVERSION: "the znode has a different version: read it again",
  NOTEMPTY: "the znode has children: delete them first, or use deleteAll",
  NOAUTH:
    "the ACL or a rule does not permit it: use addAuth with an identity that has the permission, or ask an administrator",
  NOCHILDRENFOREPHEMERALS: "an ephemeral znode cannot have children",
  INVALIDACL:
    "the ACL is empty, has an unknown scheme or an id that its scheme does not take, or uses `auth` on a connection without an identity",
  NOTREADONLY: "the server is in read-only mode: wait for the state `connected`",
  UNIMPLEMENTED: "the server does not know or has not enabled this (TTL znodes need extendedTypesEnabled)",
  QUOTAEXCEEDED: "the quota of this subtree is used up: delete data, or raise it with setquota",
  APIERROR: "the tree has reached the memory limit of the servers (treeMemoryLimit): delete znodes",
  RECONFIGDISABLED: "set reconfigEnabled=true on the servers",
  NOWATCHER: "there is no such watch on this path",
  THROTTLEDOP: "the server is overloaded: try again later",
  MARSHALLINGERROR:
    "the reply would exceed the size limit (replyBytesMax, at most 64 MiB), or the server is too old to read the request",
  BADARGUMENTS:
    "the server refused an argument (path, flags, TTL or members), or a request above its jute.maxbuffer",
};

/**
 * The server replied with an error code. Usually this means that it rejected the request and changed nothing. If the
 * code reports a failure inside the server (`SYSTEMERROR`, `MARSHALLINGERROR`, `OPERATIONTIMEOUT`, …), the outcome of a
 * write is `unknown`.
 */
export class KeeperError extends ZooKeeperError {
  static {
    shareIdentity(KeeperError, "KeeperError");
  }

  override readonly name = "KeeperError";
  /** ZooKeeper's name of the code (`NONODE`, `BADVERSION`, …), or `CODE-<n>` for one we do not know. */
  readonly code: ErrorName | `CODE${number}`;
  /** The number on the wire, see `ErrorCode`. */
  readonly codeNumber: number;
  /** The path that the caller passed, or undefined if the call has no path. */
  readonly path: string | undefined;
  /** Name of the operation: `create2`, `getData`, … */
  readonly op: string;
  /** zxid of the reply; -1 or 0 where the server sends none. */
  readonly zxid: Zxid;
  /** For a multi: which operation failed, counted from 0. */
  readonly index: number | undefined;
  readonly #details: string;
  readonly #hint: string | undefined;

  constructor(fields: {
    readonly code: ErrorName | `CODE${number}`;
    readonly codeNumber: number;
    readonly path: string | undefined;
    readonly op: string;
    readonly zxid: Zxid;
    readonly index?: number;
    /** Replaces the standard hint for this code in the message. */
    readonly hint?: string | undefined;
    /** Default: not-applied. */
    readonly outcome?: Outcome | undefined;
  }) {
    const { code, codeNumber, path, op, zxid, index } = fields;
    const where = path === undefined ? "" : ` ${path}`;
    const place = index === undefined ? "" : ` (operation ${index} of the multi)`;
    const isParentMissing = code === "NONODE" && op.startsWith("create");
    const text = fields.hint ?? (isParentMissing ? PARENT_MISSING : HINTS[code]);
    const details = `${where}${place}${text === undefined ? "" : `: ${text}`}`;
    super(`${code} (${codeNumber}) from ${op}${details}`, {
      retryable: RETRYABLE_CODES.has(code),
      outcome: fields.outcome ?? "not-applied",
    });
    this.code = code;
    this.codeNumber = codeNumber;
    this.path = path;
    this.op = op;
    this.zxid = zxid;
    this.index = index;
    this.#details = details;
    this.#hint = text;
  }

  /** @internal What the code means here, for programs that have no text of their own for it. */
  get hint(): string | undefined {
    return this.#hint;
  }

  /** @internal The path stays that of the request, which can differ in a call of several requests. */
  override nameCall(method: string): void {
    this.message = shortened(`${this.code} (${this.codeNumber}) from ${method}${this.#details}`);
  }
}

/**
 * Why a connection failed:
 *
 * - `unresolved`: the host name could not be resolved.
 * - `refused`: nothing is listening on the port.
 * - `unreachable`: the host could not be reached.
 * - `timeout`: the server did not respond in time.
 * - `tls`: the TLS connection could not be established.
 * - `protocol`: the peer does not speak ZooKeeper's protocol.
 * - `lost`: an established connection broke.
 * - `rejected`: the peer closed the connection before replying to the handshake.
 */
export type ConnectionFailure =
  "unresolved" | "refused" | "unreachable" | "timeout" | "tls" | "protocol" | "lost" | "rejected";

/**
 * A connection could not be established or was lost. Calls that have not been sent yet do not fail with this error;
 * they wait for the next connection.
 */
export class ConnectionError extends ZooKeeperError {
  static {
    shareIdentity(ConnectionError, "ConnectionError");
  }

  override readonly name = "ConnectionError";
  /** What went wrong. */
  readonly kind: ConnectionFailure;
  /** The `host:port` of the server involved. */
  readonly server: string | undefined;

  constructor(
    kind: ConnectionFailure,
    message: string,
    fields: {
      readonly server?: string | undefined;
      readonly outcome?: Outcome;
      readonly cause?: unknown;
    } = {},
  ) {
    super(message, { retryable: true, outcome: fields.outcome ?? "not-applied", cause: fields.cause });
    this.kind = kind;
    this.server = fields.server;
  }
}

/** Whether the connection broke while the call was in flight. @internal */
export function isConnectionLost(error: unknown): boolean {
  return error instanceof ConnectionError && error.kind === "lost";
}

/** The same, unless the reply to this very read was too large, and would break the next connection too. @internal */
export function isWorthRereading(error: unknown): boolean {
  return isConnectionLost(error) && (error as ConnectionError).retryable;
}

/** The session has expired and its ephemeral znodes are gone. Calls waiting for a connection reject with this. */
export class SessionExpiredError extends ZooKeeperError {
  static {
    shareIdentity(SessionExpiredError, "SessionExpiredError");
  }

  override readonly name = "SessionExpiredError";

  constructor(message: string, outcome: Outcome = "not-applied") {
    super(message, { retryable: false, outcome });
  }
}

/** The client was closed. */
export class ClosedError extends ZooKeeperError {
  static {
    shareIdentity(ClosedError, "ClosedError");
  }

  override readonly name = "ClosedError";

  constructor(message: string, outcome: Outcome = "not-applied") {
    super(message, { retryable: false, outcome });
  }
}

/** The call's deadline passed before its reply arrived. */
export class DeadlineError extends ZooKeeperError {
  static {
    shareIdentity(DeadlineError, "DeadlineError");
  }

  override readonly name = "DeadlineError";

  constructor(message: string, outcome: Outcome, cause?: unknown) {
    super(message, { retryable: true, outcome, cause });
  }
}

/** The call's AbortSignal was aborted. `cause` is the signal's reason; `name` and `code` match Node's AbortError. */
export class AbortedError extends ZooKeeperError {
  static {
    shareIdentity(AbortedError, "AbortedError");
  }

  override readonly name = "AbortError";
  /** The code that Node uses for aborted operations. */
  readonly code = "ABORT_ERR";

  constructor(message: string, outcome: Outcome, cause?: unknown) {
    super(message, { retryable: false, outcome, cause });
  }
}

/** The server rejected the credentials. The client does not retry. */
export class AuthFailedError extends ZooKeeperError {
  static {
    shareIdentity(AuthFailedError, "AuthFailedError");
  }

  override readonly name = "AuthFailedError";

  constructor(message: string, outcome: Outcome = "not-applied") {
    super(message, { retryable: false, outcome });
  }
}
