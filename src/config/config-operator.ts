import type { Origin } from "./config-error.ts";
import type { ValuesOf } from "./option.ts";
import type { metricsOptions, pathStatsOptions } from "./schema/metrics-options.ts";
import type { adminOptions, auditOptions, LogLevel, logOptions } from "./schema/operator-options.ts";

/** Four-letter words and the HTTP admin server. */
export interface AdminConfig extends ValuesOf<typeof adminOptions> {
  /**
   * `4lw.commands.whitelist`: the words that may run; `*` stands for all. `srvr` is always in it, `isro` when read-only
   * mode is on (operations 1.2).
   */
  readonly fourLetterWords: readonly string[];
  /** Where each option was set, for the command `settings`. Absent if there is no AdminServer. */
  readonly givenSettings?: Readonly<Record<string, GivenSetting>>;
}

/** How metrics are exported, apart from `mntr` and the admin commands. */
export interface MetricsConfig extends ValuesOf<typeof metricsOptions> {
  /** The top paths by operation. */
  readonly pathStats: PathStatsConfig;
}

/** Statistics of the most requested paths (`pathStats.*`). */
export interface PathStatsConfig extends ValuesOf<typeof pathStatsOptions> {}

/** The audit log: a line for each change, and for each rejected one (operations 4.1). */
export interface AuditConfig extends ValuesOf<typeof auditOptions> {}

/** The settings for logging and for the pause monitor. */
export interface LogConfig extends ValuesOf<typeof logOptions> {
  /** `zookeeper.log.threshold`, `zookeeper.console.threshold`: the lower of the two. */
  readonly level: LogLevel;
}

/** The text that the operator wrote for an option, and where. */
export interface GivenSetting {
  /** The key or system property as it was written. */
  readonly key: string;
  /** Null for a secret. */
  readonly text: string | null;
  readonly origin: Origin;
}
