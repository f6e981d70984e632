import type { EnsembleSettings } from "./config-ensemble.ts";
import type { NoticeCode } from "./config-error.ts";
import type { JoiningConfig } from "./config-joining.ts";
import type { AdminConfig, AuditConfig, LogConfig, MetricsConfig } from "./config-operator.ts";
import type { AuthConfig, TlsConfig } from "./config-security.ts";
import type { ValuesOf } from "./option.ts";
import type { backupOptions } from "./schema/backup-options.ts";
import type { clientsOptions, throttleOptions } from "./schema/clients-options.ts";
import type { filesOptions } from "./schema/files-options.ts";
import type { requestsOptions } from "./schema/requests-options.ts";
import type { sessionsOptions } from "./schema/sessions-options.ts";
import type { storageOptions } from "./schema/storage-options.ts";
import type { treeOptions } from "./schema/tree-options.ts";

/**
 * The configuration of a server. `load.ts` reads it once at startup, validates it, fills in the defaults and freezes
 * it. The types are derived from the rows in `schema/`, which also give the zoo.cfg key of each field.
 */
export interface Config {
  readonly files: FilesConfig;
  readonly clients: ClientsConfig;
  readonly sessions: SessionsConfig;
  readonly requests: RequestsConfig;
  readonly storage: StorageConfig;
  readonly backup: ValuesOf<typeof backupOptions>;
  readonly tree: TreeConfig;
  readonly auth: AuthConfig;
  readonly tls: TlsConfig;
  readonly admin: AdminConfig;
  readonly metrics: MetricsConfig;
  readonly audit: AuditConfig;
  readonly log: LogConfig;
  readonly ensemble: EnsembleSettings;
  /** Present if the server joins its ensemble by itself (`member.seeds`). */
  readonly joining?: JoiningConfig;
  /**
   * What Apache would hold as Java system properties: `-D` flags, then every pass-through key of the file as
   * `zookeeper.<key>`, values as written. Passwords and digests are replaced by `***`. Shown by the admin command
   * `system_properties`.
   */
  readonly systemProperties: Readonly<Record<string, string>>;
  /** Notices for the operator, in file order: unknown keys, corrected values and options without effect. */
  readonly notices: readonly ConfigNotice[];
}

/** One line for the log, written once logging is up. */
export interface ConfigNotice {
  readonly level: "info" | "warn" | "error";
  /** The key as the operator wrote it; undefined when the notice is about no single key. */
  readonly key: string | undefined;
  readonly message: string;
  /** The kind of notice, if tools tell it apart. */
  readonly code?: NoticeCode;
}

/** The locations of the server's files. All paths are absolute. */
export interface FilesConfig extends ValuesOf<typeof filesOptions> {
  /** The static configuration file; null for `port datadir` starts and in tests. */
  readonly configFile: string | null;
  /** `dataDir`: snapshots and epoch files live in `<dataDir>/version-2`, `myid` and `initialize` directly here. */
  readonly dataDir: string;
  /** `dataLogDir`, by default `dataDir`: transaction logs live in `<dataLogDir>/version-2`. */
  readonly dataLogDir: string;
  /** The number in `<dataDir>/myid`; 0 when there is none, as a standalone Apache server has it. */
  readonly serverId: number;
}

/** The client ports and the limits on connections. */
export interface ClientsConfig extends ValuesOf<typeof clientsOptions> {
  /** The token bucket that limits the rate of new sessions. */
  readonly throttle: ConnectionThrottleConfig;
}

/** BlueThrottle of Apache: a token bucket with a drop probability (`connection_throttle_*`). */
export interface ConnectionThrottleConfig extends ValuesOf<typeof throttleOptions> {}

/** The tick and the limits of session timeouts. */
export interface SessionsConfig extends ValuesOf<typeof sessionsOptions> {}

/** Limits of what clients may send, and what happens before a request reaches the pipeline. */
export interface RequestsConfig extends ValuesOf<typeof requestsOptions> {}

/** Transaction logs and snapshots. */
export interface StorageConfig extends ValuesOf<typeof storageOptions> {
  /** The older name of `snapshotMinIntervalMs`, with the same value. A program that changes the value sets this one. */
  readonly snapshotRestMs: number;
}

/** The data tree. */
export interface TreeConfig extends ValuesOf<typeof treeOptions> {}
