import type { CertificateNames } from "../base/certificate-names.ts";
import type { Instant } from "../base/ports.ts";
import type { Rule } from "../core/access/rules/rule.ts";
import type { TransferResult } from "../core/zab/transfer/transfer-result.ts";
import type { Int64 } from "../protocol/int64.ts";
import type { SessionId } from "../protocol/session-id.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { AuditOperation } from "./audit-log.ts";
import type { HttpCaller } from "./dashboard-host.ts";
import type { PasswordLogin } from "./password-login.ts";
import type { BufferSizes, QuorumStatus } from "./quorum-view.ts";

/** The role of a server, as `srvr`, `mntr` and the admin commands print it. */
export type ServerState = "standalone" | "leader" | "follower" | "observer" | "read-only";

/** The counters behind `srvr`, `stat` and `/commands/server_stats`. */
export interface ServerStatistics {
  /** Packets since the start or the last reset; a four-letter word counts as one received packet. */
  readonly packetsReceived: number;
  readonly packetsSent: number;
  /** Milliseconds from a request's arrival to its reply since the last reset; all zero before the first reply. */
  readonly minLatencyMs: number;
  /** Unrounded mean; the admin side rounds it to four digits like Apache. */
  readonly avgLatencyMs: number;
  readonly maxLatencyMs: number;
  /** Requests accepted and not completed yet. */
  readonly outstandingRequests: number;
  /** Open client connections on all client ports, including those that only sent a four-letter word. */
  readonly aliveConnections: number;
  readonly lastProcessedZxid: Zxid;
  /** Milliseconds since this server began to serve. */
  readonly uptimeMs: number;
  readonly fsyncThresholdExceededCount: number;
  readonly authFailedCount: number;
  readonly nonMtlsRemoteConnectionCount: number;
  readonly nonMtlsLocalConnectionCount: number;
  readonly clientResponseSizes: BufferSizes;
}

/** One client connection, as `cons` and `/commands/connections` show it. */
export interface ConnectionInfo {
  /** Address in Java's text form: IPv4 dotted, IPv6 uncompressed and without brackets (`0:0:0:0:0:0:0:1`). */
  readonly remoteHost: string;
  readonly remotePort: number;
  /** The name that the client has given itself. Anybody can claim any name. */
  readonly clientName?: string;
  /** The subtrees that the rules let it read, and hide from others. Absent if there are none. */
  readonly privateSubtrees?: readonly string[];
  /** True for a connection of the TLS client port. */
  readonly isSecure: boolean;
  /**
   * How the connection is encrypted, and the client's x509 identity if it presented a certificate. Absent when plain.
   */
  readonly tls?: {
    readonly protocol: string;
    readonly cipher: string;
    readonly identity: string | undefined;
    readonly issuer?: string | undefined;
  };
  /** Bit 1 is set while the connection is read, and bit 4 while responses are waiting for its socket. */
  readonly interestOps: number;
  /** Requests accepted and not completed, plus replies not yet written to the socket. */
  readonly outstandingRequests: number;
  readonly packetsReceived: number;
  readonly packetsSent: number;
  /** `NO_SESSION` before the handshake is complete. */
  readonly sessionId: SessionId;
  /** Opcode of the last completed request since the last reset; null before the first. */
  readonly lastOperation: number | null;
  /** Wall clock, ms since 1970, when the connection was accepted. */
  readonly establishedWallMs: number;
  /** Negotiated timeout; 0 without a session. */
  readonly sessionTimeoutMs: number;
  /** xid of the last completed request; -1 if none since the last reset or if it was a special negative one. */
  readonly lastCxid: number;
  /** zxid of the last reply; -1 if none since the last reset. */
  readonly lastZxid: Zxid;
  /** Monotonic milliseconds of the last reply; 0 if none since the last reset. */
  readonly lastResponseElapsedMs: number;
  readonly lastLatencyMs: number;
  readonly minLatencyMs: number;
  /** Mean; shown with its fraction cut off. */
  readonly avgLatencyMs: number;
  readonly maxLatencyMs: number;
}

/** The elements that expire together, at the end of one tick of an expiry queue. */
export interface ExpiryBucket<E> {
  /** Monotonic milliseconds when the bucket expires: the origin of {@link AdminView.now}. */
  readonly expiresAtElapsedMs: number;
  readonly size: number;
  readonly elements: Iterable<E>;
}

/** An expiry queue: its buckets, earliest first, empty ones included. */
export interface ExpiryListing<E> {
  readonly bucketCount: number;
  readonly elementCount: number;
  readonly buckets: Iterable<ExpiryBucket<E>>;
}

/** A session known to a follower or observer: only the leader knows when it expires. */
export interface LearnerSession {
  readonly id: SessionId;
  readonly timeoutMs: number;
}

/** The sessions behind `dump`: local ones if `localSessionsEnabled`, then the global ones. */
export interface SessionListing {
  /** Null unless local sessions are enabled. */
  readonly local: ExpiryListing<SessionId> | null;
  /** Standalone and leader: the expiry queue. Follower and observer: id and timeout, sorted by id. */
  readonly global:
    | ({ readonly kind: "expiry" } & ExpiryListing<SessionId>)
    | { readonly kind: "learner"; readonly count: number; readonly sessions: Iterable<LearnerSession> };
}

/** A connection that is closed if it stays silent until its bucket expires. */
export interface ExpiringConnection {
  readonly remoteHost: string;
  readonly remotePort: number;
  readonly sessionId: SessionId;
}

export interface SessionPaths {
  readonly sessionId: SessionId;
  readonly paths: Iterable<string>;
}

export interface PathSessions {
  readonly path: string;
  readonly sessionIds: Iterable<SessionId>;
}

export interface EphemeralListing {
  readonly sessionCount: number;
  readonly sessions: Iterable<SessionPaths>;
}

/** Counts over the data watches (exists and getData, persistent ones included; child watches are not counted). */
export interface WatchSummary {
  readonly connectionCount: number;
  readonly pathCount: number;
  readonly watchCount: number;
}

/** The tree's digest after the transaction `zxid`; the log keeps the newest 1024, one per zxid divisible by 128. */
export interface DigestEntry {
  readonly zxid: Zxid;
  readonly digestVersion: number;
  readonly digest: Int64;
}

/** The settings that `conf` and `/commands/configuration` show. */
export interface ServerConfiguration {
  /** The bound port, or -1 if there is no plain client port. */
  readonly clientPort: number;
  /** The bound port, or -1 if there is no TLS client port. */
  readonly secureClientPort: number;
  /** Absolute path including `version-2`. */
  readonly dataDir: string;
  /** Absolute path including `version-2`. */
  readonly dataLogDir: string;
  readonly tickTimeMs: number;
  /** Connections per client address; 0 = no limit. */
  readonly maxClientCnxns: number;
  readonly minSessionTimeoutMs: number;
  readonly maxSessionTimeoutMs: number;
  /** -1 = the operating system's default. */
  readonly clientPortListenBacklog: number;
  /** `myid`; 0 when standalone. */
  readonly serverId: number;
}

/** Bytes of all files below the two directories; equal if they are the same directory. */
export interface DirectorySizes {
  readonly dataDirBytes: number;
  readonly dataLogDirBytes: number;
}

/** One number of `mntr` and `/commands/monitor`, as the metrics registry gives it. */
export interface MonitorValue {
  /** Without the `zk_` prefix. */
  readonly name: string;
  readonly value: number;
  /** True if Apache keeps it as a double, so that it is printed with a fraction even when it has none (`0.0`). */
  readonly isDecimal: boolean;
}

export interface LastSnapshot {
  readonly zxid: Zxid;
  /** Seconds since 1970 when the file was finished or, for the one loaded at start, last changed. */
  readonly timestampS: number;
}

/** The credential of a caller whose admin command needs permission (operations 2.1). */
export interface AdminCredential {
  /** First word of the Authorization header: `digest`, `ip`, `x509`, … */
  readonly scheme: string;
  /** Second word (`user:password` for digest), or null if there was only one. */
  readonly credential: string | null;
  /** Set for `Basic` and `sasl`, which may name a SASL user. */
  readonly login?: PasswordLogin;
  /** Address of the TCP peer; behind a proxy its `X-Forwarded-For` if `IPAuthenticationProvider.usexforwardedfor`. */
  readonly remoteHost: string;
  /** The verified certificate of an HTTPS caller. */
  readonly certificate?: CertificateNames | undefined;
}

/** The caller of a command whose lists depend on who asks. */
export interface ListingCaller {
  readonly credentials: readonly AdminCredential[];
  /** How it has reached the AdminServer. Undefined for a four-letter word, which has arrived at a client port. */
  readonly arrival?: HttpCaller;
}

/** `unauthenticated`: unknown scheme or rejected credential. `unauthorized`: known, but lacks a permission. */
export type AuthorizationResult = "authorized" | "unauthenticated" | "unauthorized";

/**
 * The server as the four-letter words and the AdminServer see it. `server/` implements it.
 *
 * Each method returns the current values. Listings are consumed over several event-loop turns, and at most once. An
 * entry that is added or removed in the meantime may or may not appear. Iterating must not throw, return an entry
 * twice, or copy the whole listing first.
 */
export interface AdminView {
  /** `<x.y.z[-QUALIFIER]>-<revision>, built on <yyyy-MM-dd HH:mm> UTC`; tools match the beginning. */
  version(): string;
  /** True while requests are served: false during start, without a quorum, and once shutdown has begun. */
  isServing(): boolean;
  serverState(): ServerState;
  now(): Instant;

  statistics(): ServerStatistics;
  configuration(): ServerConfiguration;
  /** The configuration file as it was at startup, with secrets hidden. Null without a file, and in an ensemble. */
  initialConfiguration(): string | null;
  /** `envi`: see `nodeEnvironment`, which makes the list. */
  environment(): Iterable<readonly [key: string, value: string]>;
  /** The system properties (`zookeeper.*`, `jute.*`, …) in effect, with secrets hidden. */
  systemProperties(): Iterable<readonly [key: string, value: string]>;
  directorySizes(): Promise<DirectorySizes>;
  lastSnapshot(): LastSnapshot | null;
  /** All metrics in the order in which they are printed. Sets that were never used are omitted. */
  monitorValues(): Iterable<MonitorValue>;

  nodeCount(): number;
  digestLog(): Iterable<DigestEntry>;
  /**
   * With a `caller`, this listing and those of the watches leave out the paths that it could not find as a client,
   * and call `onHidden` for each.
   */
  ephemerals(caller?: ListingCaller, onHidden?: () => void): EphemeralListing;
  sessions(): SessionListing;

  connections(): Iterable<ConnectionInfo>;
  /** Tests whether a caller would be admitted as a client whom the rules let read a path. Without one, it is true. */
  rulesFor(caller: ListingCaller | undefined): (path: string) => boolean;
  connectionExpiry(): ExpiryListing<ExpiringConnection>;

  /** This method and the next two cover data watches only. */
  watchSummary(): WatchSummary;
  /** One entry per connection that has watches; the session id names it. */
  watchesBySession(caller?: ListingCaller, onHidden?: () => void): Iterable<SessionPaths>;
  watchesByPath(caller?: ListingCaller): Iterable<PathSessions>;
  /** The sessions that watch one znode in any way, each with what it watches: `data`, `children` or `subtree`. */
  watchersOf?(
    path: string,
    caller?: ListingCaller,
    onHidden?: () => void,
  ): ReadonlyMap<SessionId, readonly string[]>;

  /** Signed 64-bit trace mask; 306 at start. */
  traceMask(): Int64;
  setTraceMask(mask: Int64): void;

  /** `srst`: resets latencies, packet counts, response and proposal sizes, and all counters and summaries. */
  resetServerStatistics(): void;
  /** `crst`: counters, last operation and latencies of every connection. */
  resetConnectionStatistics(): void;

  /** Authenticates the caller, then checks all of `permissions` (bits of `Perms`) on the ACL of `path`. */
  authorize(caller: AdminCredential, permissions: number, path: string): AuthorizationResult;
  clientLimits(): readonly Rule[];
  /** Replaces the rules of `clientLimits` until the server restarts. */
  setClientLimits(rules: readonly Rule[]): void;
  /** Closes about `percentage` (0 … 100) of the client connections, chosen at random; returns how many. */
  shedConnections(percentage: number): number;
  /** Moves the leadership to `successor`, or to any follower that is ready. It never rejects. */
  transferLeadership(successor: number | undefined): Promise<TransferResult>;
  /** Writes a line to the audit log, if that is on. `credential` is null if the caller has sent none. */
  audit(
    operation: AuditOperation,
    caller: HttpCaller,
    credential: AdminCredential | null,
    isSuccess: boolean,
    session?: string,
  ): void;

  /** Null on a standalone server. */
  quorum(): QuorumStatus | null;
}
