// Never add a code: Java's client throws on unknown ones. `npm run docs` builds the manual's table from the comments.

/** The error codes of replies, numbered as in Java's `KeeperException.Code` (client-protocol 4.1). */
export const ErrorCode = {
  /** The request succeeded. */
  OK: 0,
  /** Menagerie never sends this code. It marks a range of codes, and the type of an error result in a multi. */
  SYSTEMERROR: -1,
  /**
   * An earlier operation of the same multi failed.
   * @remarks Find the first result whose code is neither 0 nor -2.
   */
  RUNTIMEINCONSISTENCY: -2,
  /** Menagerie never sends this code. */
  DATAINCONSISTENCY: -3,
  /**
   * The client lost its connection while the request was in flight.
   * @remarks A write may have been applied, so read the znode before you retry.
   */
  CONNECTIONLOSS: -4,
  /**
   * The server cannot decode the request, or a path is null.
   * @remarks Fix the client. The server's log identifies the connection.
   */
  MARSHALLINGERROR: -5,
  /**
   * The request creates a TTL znode while TTLs are disabled, or reconfigures a standalone server. Alternatively, its
   * type is unknown or not meant for clients, in which case the server also closes the connection.
   * @remarks Set `extendedTypesEnabled=true` for TTL znodes. Otherwise, use a supported request type.
   */
  UNIMPLEMENTED: -6,
  /**
   * The client stopped waiting for the operation.
   * @remarks Handle it like `CONNECTIONLOSS`.
   */
  OPERATIONTIMEOUT: -7,
  /**
   * A path, create flag or TTL is invalid, or the request is larger than `jute.maxbuffer`.
   * @remarks Fix the argument. A path begins with `/`, and has no control characters and no empty, `.` or `..`
   * component.
   */
  BADARGUMENTS: -8,
  /**
   * The session ended while the request was in flight. This is rare.
   * @remarks Open a new session.
   */
  UNKNOWNSESSION: -12,
  /**
   * A reconfiguration was rejected because no quorum of the new membership is connected and in sync.
   * @remarks Start the new members, and wait until they have caught up.
   */
  NEWCONFIGNOQUORUM: -13,
  /**
   * Another reconfiguration is in progress.
   * @remarks Retry later.
   */
  RECONFIGINPROGRESS: -14,
  /**
   * The write would grow a tree that has reached `treeMemoryLimit`. Other client libraries also get this code when a
   * limit rejects a request.
   * @remarks Delete znodes, or give the servers more memory.
   */
  APIERROR: -100,
  /**
   * The znode does not exist, or the parent of a new znode does not exist.
   * @remarks Check the path, and create parents before their children.
   */
  NONODE: -101,
  /**
   * The ACL does not grant the required permission to any identity of the session, or a rule denies the request.
   * @remarks Add an identity with `addauth`, or change the ACL from a session with the ADMIN permission. An
   * administrator sees the rules with `menagerie rule list`.
   */
  NOAUTH: -102,
  /**
   * The znode's version differs from the version that the request expects.
   * @remarks Read the znode again, recompute the change, and write with the new version.
   */
  BADVERSION: -103,
  /**
   * The parent of the new znode is ephemeral.
   * @remarks Create the znode under a persistent parent.
   */
  NOCHILDRENFOREPHEMERALS: -108,
  /**
   * The znode already exists.
   * @remarks Use the existing znode, or choose another name.
   */
  NODEEXISTS: -110,
  /**
   * The znode cannot be deleted because it has children.
   * @remarks Delete the children first, or use `deleteall`.
   */
  NOTEMPTY: -111,
  /**
   * The session has ended or is ending.
   * @remarks Open a new session, and recreate its ephemeral znodes and watches.
   */
  SESSIONEXPIRED: -112,
  /** Menagerie never sends this code. */
  INVALIDCALLBACK: -113,
  /**
   * The ACL is empty, has an invalid scheme or id, or uses the `auth` scheme in a session without an identity.
   * @remarks Fix the ACL. Call `addauth` before you use the `auth` scheme.
   */
  INVALIDACL: -114,
  /**
   * The server rejected the credentials and closed the connection.
   * @remarks Check the scheme and the credentials. The server's log gives the reason.
   */
  AUTHFAILED: -115,
  /**
   * The session has moved to another server. In practice, the server closes the connection instead.
   * @remarks Reconnect with the same session.
   */
  SESSIONMOVED: -118,
  /**
   * A server in read-only mode received a write.
   * @remarks Send the write to a server that has a quorum.
   */
  NOTREADONLY: -119,
  /**
   * A local session that cannot be upgraded tried to create an ephemeral znode. In a multi that is sent to a follower
   * or observer, that operation fails with `SESSIONEXPIRED` instead.
   * @remarks Set `localSessionsUpgradingEnabled=true`, or use a global session.
   */
  EPHEMERALONLOCALSESSION: -120,
  /**
   * The watch that the request checks or removes does not exist.
   * @remarks No action is needed, because the watch is already gone.
   */
  NOWATCHER: -121,
  /**
   * The client's request timeout (`zookeeper.request.timeout`) has elapsed.
   * @remarks Handle it like `CONNECTIONLOSS`.
   */
  REQUESTTIMEOUT: -122,
  /**
   * Dynamic reconfiguration is disabled.
   * @remarks Set `reconfigEnabled=true` on every member.
   */
  RECONFIGDISABLED: -123,
  /**
   * The server requires authentication, and closed the connection of a client that had not authenticated.
   * @remarks Authenticate before the first request. A retry without credentials fails again.
   */
  SESSIONCLOSEDREQUIRESASLAUTH: -124,
  /**
   * The write would exceed a hard quota, and `enforceQuota` is enabled.
   * @remarks Delete znodes in the subtree, or raise the quota with `setquota`.
   */
  QUOTAEXCEEDED: -125,
  /**
   * The request waited longer than `throttled_op_wait_time`, or a limit rejected it.
   * @remarks Retry later, with fewer concurrent requests.
   */
  THROTTLEDOP: -127,
} as const;

/** Names of {@link ErrorCode}: `NONODE`, `BADVERSION`, … */
export type ErrorName = keyof typeof ErrorCode;
export type ErrorCode = (typeof ErrorCode)[ErrorName];

const NAMES = new Map<number, ErrorName>(
  Object.entries(ErrorCode).map(([name, code]) => [code, name as ErrorName]),
);

export function errorName(code: number): ErrorName | undefined {
  return NAMES.get(code);
}
