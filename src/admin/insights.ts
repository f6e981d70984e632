/**
 * What a server knows about itself beyond Apache's admin commands. These types are the JSON responses of the commands
 * `timeline`, `load_samples`, `settings` and `members`, which is why their fields are in snake case.
 */

/** What a {@link TimelineEvent} is about. */
export type TimelineKind =
  | "start"
  | "election"
  | "role"
  | "serving"
  | "snapshot"
  | "restore"
  | "pause"
  | "slow_disk"
  | "reconnect_storm"
  | "disk_space";

/** Something that happened to this server. */
export type TimelineEvent = {
  /** Counts from 1 at each start of the server. */
  readonly id: number;
  /** Milliseconds since 1970. */
  readonly time: number;
  readonly kind: TimelineKind;
  readonly level: "info" | "warn";
  /** A sentence for an operator. For an election it includes the reason. */
  readonly text: string;
  /** For the kind `serving`: the epoch, and a state such as `leading`. */
  readonly epoch?: number;
  readonly state?: string;
};

/** The space on the file system that holds a data directory. */
export type DiskSpace = {
  readonly directory: string;
  readonly free_bytes: number;
  readonly total_bytes: number;
  /** What the server would delete before it ran out of space. */
  readonly reclaimable_bytes: number;
  /** The free and reclaimable space that the server's snapshots call for, at the least. */
  readonly needed_bytes: number;
};

/** The load during one interval. A duration is null if there was nothing to measure. */
export type LoadSample = {
  /** The end of the interval, in milliseconds since 1970. */
  readonly time: number;
  readonly reads_per_s: number;
  readonly writes_per_s: number;
  readonly errors_per_s: number;
  readonly read_p50_ms: number | null;
  readonly read_p95_ms: number | null;
  readonly read_p99_ms: number | null;
  readonly write_p50_ms: number | null;
  readonly write_p95_ms: number | null;
  readonly write_p99_ms: number | null;
  readonly fsync_avg_ms: number | null;
  readonly fsync_max_ms: number | null;
  /** From the leader's time stamp on a write until this server applied it. Includes any difference of their clocks. */
  readonly lag_p99_ms: number | null;
  /** The longest delay of a timer that is due twice a second. */
  readonly pause_max_ms: number;
  readonly rss_bytes: number;
  readonly heap_bytes: number;
  readonly connections: number;
  readonly outstanding_requests: number;
  readonly znodes: number;
  /** The approximate size of all paths and data. */
  readonly data_bytes: number;
  readonly watches: number;
};

/** One option of the configuration. */
export type SettingInfo = {
  /** The key in zoo.cfg. */
  readonly key: string;
  readonly section: string;
  /** The value in effect, as it would be written in zoo.cfg. It is `***` for a secret and null if there is none. */
  readonly value: string | null;
  readonly default: string | null;
  /** `flag` is a system property. `entry` is an argument of the command, or of the program that embeds the server. */
  readonly source: "default" | "file" | "flag" | "entry";
  /** `/conf/zoo.cfg:12` or `-Dzookeeper.snapCount`; otherwise null. */
  readonly origin: string | null;
  /** The unit or the allowed values; may be empty. */
  readonly range: string;
};

/** A server of the ensemble, and where to reach it. */
export type MemberLocation = {
  readonly server_id: number;
  readonly is_self: boolean;
  readonly is_observer: boolean;
  readonly host: string;
  /** Null if the configuration does not give one. */
  readonly client_port: number | null;
  /** Its command URL, such as `http://zk2:8080/commands`; null if that is unknown. */
  readonly admin_url: string | null;
};

/** The users and addresses of a session, as the member that served it has recorded them. */
export type Author = { readonly users: readonly string[]; readonly addresses: readonly string[] };

/** The time between two load samples. */
export const LOAD_SAMPLE_INTERVAL_MS = 5_000;

/**
 * Whether a disk has less than 20 % and less than 10 GiB of free space. The servers and all tools warn by this rule,
 * and count as free what the server can delete.
 *
 * @param neededBytes a further minimum for the server's log and the alert. Checks omit it, because they set exit codes.
 */
export function isNearlyFull(freeBytes: number, totalBytes: number, neededBytes = 0): boolean {
  return freeBytes < Math.max(Math.min(totalBytes / 5, 10 * 2 ** 30), neededBytes);
}

/** What a server has found about its own resources: sentences by the id of the condition. */
export type OwnProblems = Readonly<Record<string, readonly string[]>>;

/** Checksums of the CAs and revocations that a server has loaded, by keys such as `ssl.trustStore` and `ssl.crl`. */
export type LoadedTrust = Readonly<Record<string, string>>;

/** The free space of a disk, plus what its server can delete. */
export function availableBytes({ free_bytes, reclaimable_bytes }: DiskSpace): number {
  return free_bytes + reclaimable_bytes;
}
