import type { AlternativeNameRule } from "../auth/x509-identity.ts";

/**
 * All options of a server machine, as plain data. The machine reads options from nowhere else. The configuration
 * supplies every value, so there are no defaults here. A field that is one option has the name of its row in
 * `config/schema/`.
 */
export interface ServerOptions {
  /** Length of a tick in ms: the unit of session timeouts and of the expiry buckets. */
  readonly tickTimeMs: number;
  /** Lower bound of negotiated session timeouts; -1 = 2 ticks. */
  readonly timeoutMinMs: number;
  /** Upper bound of negotiated session timeouts; -1 = 20 ticks. */
  readonly timeoutMaxMs: number;
  /** The top byte of this server's session ids: `myid`, or 1 for a standalone server (client-protocol 2.3). */
  readonly serverId: number;
  /** `jute.maxbuffer`: the largest request, and the largest page of children. */
  readonly frameBytesMax: number;
  /** `keeperDiscovery.enabled`: announces the bulk operations to ClickHouse, at the paths below `/keeper`. */
  readonly hasKeeperDiscovery: boolean;
  /** `jute.maxbuffer` + `jute.maxbuffer.extrasize`: limit of one string or buffer inside a frame, in bytes. */
  readonly fieldBytesMax: number;
  /**
   * `nio.sessionlessCnxnTimeout`: the idle timeout before the handshake, and the width of connection expiry buckets.
   */
  readonly sessionlessCnxnTimeoutMs: number;
  /** `extendedTypesEnabled`: allows TTL znodes. */
  readonly hasExtendedTypes: boolean;
  /** `digest.enabled`: each txn carries the digest of the tree after it. */
  readonly hasDigest: boolean;
  /** `closeSessionTxn.enabled`: closeSession txns list the ephemerals to delete. */
  readonly listsEphemeralsInCloseSession: boolean;
  /**
   * `enforceQuota`: a write that exceeds a hard quota fails with QUOTAEXCEEDED. If off, hard quotas are not checked.
   */
  readonly enforcesQuota: boolean;
  /** `reconfigEnabled`: allows changing the ensemble's membership at run time. */
  readonly allowsReconfig: boolean;
  readonly hasLocalSessions: boolean;
  readonly upgradesLocalSessions: boolean;
  /** `audit.enable`: the machine emits audit events. */
  readonly auditEnabled: boolean;
  /** `history.recordClients`: without `auditEnabled`, it emits one audit event for each successful write, with no path. */
  readonly recordsClients?: boolean;
  /**
   * `admin.initialAdministrator`: the certificate subject that the first txn adds to the ACL of `/`. It also reserves
   * the quotas for administrators.
   */
  readonly initialAdministrator?: string | undefined;
  readonly auth: AuthOptions;
  readonly limits: LimitOptions;
  readonly connectionThrottle: ConnectionThrottleOptions;
  readonly containers: ContainerOptions;
}

/** Options for client authentication and super users (configuration 5.1). */
export interface AuthOptions {
  /** `skipACL`: no ACL is checked at all. */
  readonly skipsAcl: boolean;
  /** `DigestAuthenticationProvider.enabled`: enables the `digest` scheme. */
  readonly digestEnabled: boolean;
  /** `DigestAuthenticationProvider.digestAlg` in Java's spelling: `SHA1`, `SHA-512/256`, … */
  readonly digestAlgorithm: string;
  /** `DigestAuthenticationProvider.superDigest`: `super:<base64>`; undefined = no super user. */
  readonly superDigest: string | undefined;
  /** Enables the `x509` scheme. True when a secure port is configured. */
  readonly x509Enabled: boolean;
  readonly x509SuperUser: string | undefined;
  /** The rule that takes a client's identity from a subject alternative name. If undefined, the subject is used. */
  readonly x509AlternativeName: AlternativeNameRule | undefined;
  /** A SASL provider is configured, so ACLs of scheme sasl are valid. */
  readonly saslEnabled: boolean;
  /** `superUser`, `superUser.<suffix>`: SASL names that are super users. */
  readonly saslSuperUsers: readonly string[];
  /** `allowSaslFailedClients`: a client whose login fails continues unauthenticated, unless SASL is enforced. */
  readonly keepsSaslFailedClients: boolean;
  readonly letAnySaslUserDoX: string | undefined;
  /** Enables the `ensemble` scheme. True when its provider is configured. */
  readonly ensembleAuthEnabled: boolean;
  /** `ensembleAuthName`: accepted names. Empty = every name. */
  readonly ensembleNames: readonly string[];
  /** Enables the `key` scheme. True when its provider is configured. */
  readonly keyAuthEnabled: boolean;
  /** `enforce.auth.schemes` when `enforce.auth.enabled` (or `sasl` for sessionRequireClientSASLAuth); empty = off. */
  readonly requiredSchemes: readonly string[];
}

/** Limits on requests in flight, above which clients have to wait (client-protocol 7.7). */
export interface LimitOptions {
  /** `globalOutstandingLimit`: above it, the server stops reading from connections that have outstanding requests. */
  readonly outstandingMax: number;
  /** `fairness.sliceMicros`: the cost that one connection may cause before the others get their turn; 0 = off. */
  readonly sliceMicros: number;
  /** `multiRead.maxOps`: the most reads in one multiRead; 0 or less = off. */
  readonly multiReadOpsMax: number;
  /** `multiRead.maxResponseBytes`: the most data and names that one multiRead returns; 0 or less = off. */
  readonly multiReadBytesMax: number;
  /** `largeRequestMaxBytes`: the maximum total size of the large requests in flight. */
  readonly largeRequestsMaxBytes: number;
  /** `largeRequestThreshold`: a request whose frame exceeds this size counts as large; -1 = off. */
  readonly largeRequestThresholdBytes: number;
  /** `request_throttle_max_requests`: how many requests may be in flight before further ones are queued; 0 = off. */
  readonly throttleMax: number;
  /**
   * `request_throttle_stall_time`: the longest that Apache's throttler sleeps between checks. It has no effect here,
   * because our throttler is notified as soon as a request finishes.
   */
  readonly throttleStallTimeMs: number;
  /** `request_throttle_drop_stale`: the throttler drops stale requests. */
  readonly throttleDropsStale: boolean;
  /** `request_stale_latency_check`: a request is stale if it has waited longer than its session timeout. */
  readonly isStaleByLatency: boolean;
  /** `request_stale_connection_check`: a request is stale if its connection is closed. */
  readonly isStaleByConnection: boolean;
  /** `throttled_op_wait_time`: a request that is throttled for longer fails with THROTTLEDOP; 0 = off. */
  readonly throttledOpWaitTimeMs: number;
}

/** The token bucket of new sessions, `connection_throttle_*` (client-protocol 7.6). */
export interface ConnectionThrottleOptions {
  /** The capacity of the bucket; 0 turns throttling off. */
  readonly tokensMax: number;
  readonly fillTimeMs: number;
  readonly fillCount: number;
  /** The minimum time between changes of the drop probability; -1 turns random dropping off. */
  readonly freezeTimeMs: number;
  readonly dropIncrease: number;
  readonly dropDecrease: number;
  readonly decreaseRatio: number;
  readonly isWeighted: boolean;
  readonly globalSessionWeight: number;
  readonly renewSessionWeight: number;
  readonly localSessionWeight: number;
}

/** When containers and TTL znodes that are no longer used are deleted: `znode.container.*` (client-protocol 4.5). */
export interface ContainerOptions {
  readonly containerCheckIntervalMs: number;
  readonly containersPerMinuteMax: number;
  /** The age at which a container that never had a child is deleted; 0 = never. */
  readonly containerNeverUsedMaxMs: number;
}
