/** What the monitor reports. Times are milliseconds since 1970. Session ids and zxids are hexadecimal, with `0x`. */
import type { HistorySample } from "../admin/insights.ts";

/** `looking` answers but does not serve. `unknown` has not answered yet, or refuses to tell. */
export type MemberRole =
  | "leader"
  | "follower"
  | "observer"
  | "standalone"
  | "read-only"
  | "looking"
  | "unreachable"
  | "unknown";

/** One server as it describes itself. A field is missing if the server does not tell it. */
export interface MemberStatus {
  readonly name: string;
  readonly address: string;
  readonly role: MemberRole;
  /** Why the server could not be asked. */
  readonly problem?: string | undefined;
  readonly serverId?: number | undefined;
  readonly leaderId?: number | undefined;
  readonly version?: string | undefined;
  readonly zxid?: string | undefined;
  readonly epoch?: number | undefined;
  readonly lagTxns?: number | undefined;
  /** True if it has not reached the zxid that the leader had some seconds ago. */
  readonly isBehind?: boolean | undefined;
  readonly dataBytes?: number | undefined;
  /** The fullest of its file systems. */
  readonly disk?: { readonly freeBytes: number; readonly totalBytes: number } | undefined;
  /** The longest pause during the last five minutes. */
  readonly pauseMs?: number | undefined;
  /** Values of `mntr`, without the prefix `zk_`. */
  readonly numbers: Readonly<Record<string, number>>;
}

/** Something that an operator should know, and what to do about it. */
export interface HealthFinding {
  readonly level: "bad" | "warn" | "info";
  readonly title: string;
  readonly advice: string;
}

/** An entry of the time line. */
export interface EnsembleEvent {
  readonly time: number;
  readonly member: string;
  readonly kind: string;
  readonly level: "info" | "warn";
  readonly text: string;
}

/** The state of the ensemble. Findings are worst first, events newest first. */
export interface Overview {
  readonly time: number;
  readonly members: readonly MemberStatus[];
  readonly findings: readonly HealthFinding[];
  readonly events: readonly EnsembleEvent[];
}

/** The load of a server during one interval, as far as the server tells it. */
export type Sample = { readonly [K in keyof HistorySample]?: number | null } & { readonly time: number };

/** The samples of one server, oldest first. */
export interface MemberHistory {
  readonly name: string;
  /** True if the dashboard takes the samples, because the server keeps none. */
  readonly isSampled: boolean;
  readonly samples: readonly Sample[];
}

/** One option of one server. */
export interface ReportedSetting {
  readonly key: string;
  readonly value: string | null;
  /** Undefined if the default is not known. */
  readonly default?: string | null | undefined;
  /** Where the value came from; null if it was not set. */
  readonly origin: string | null;
  /** What is unusual about the value. */
  readonly remarks: readonly string[];
}

/** The configuration of one server. */
export interface MemberSettings {
  readonly name: string;
  readonly settings: readonly ReportedSetting[];
  readonly notes: readonly string[];
}

/** A client's connection to a server. */
export interface ConnectionSummary {
  readonly address: string;
  readonly member: string;
  readonly connectedMs: number;
  readonly timeoutMs: number;
  /** The least time since its last request. Pings do not count. */
  readonly idleMs: number;
  readonly packets: number;
  readonly outstanding: number;
}

/** A session. A count is null if the servers do not tell it. */
export interface SessionSummary {
  readonly id: string;
  readonly connection: ConnectionSummary | null;
  readonly isDashboard: boolean;
  readonly ephemerals: number | null;
  readonly watches: number | null;
  readonly waitsFor: number;
  readonly holdsUp: number;
}

/** The other session of a lock or election at which one of two sessions waits. */
export interface Wait {
  readonly path: string;
  readonly session: string;
  readonly address: string | null;
}

/** A session with those of its paths that the visitor may see. */
export interface SessionDetail {
  readonly summary: SessionSummary;
  readonly ephemerals: readonly string[];
  readonly watches: readonly string[];
  readonly waitsFor: readonly Wait[];
  readonly holdsUp: readonly Wait[];
}

/** The sessions that match a filter. */
export interface SessionList {
  readonly sessions: readonly SessionSummary[];
  readonly total: number;
  readonly notes: readonly string[];
}
