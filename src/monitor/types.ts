/** What the monitor reports. Times are milliseconds since 1970. Session ids and zxids are hexadecimal, with `0x`. */
import type { LoadedTrust, LoadSample, OwnProblems } from "../admin/insights.ts";
import type { ReportedSafety } from "../admin/safety-report.ts";
import type {
  ClientTraffic,
  PathTraffic,
  SessionTraffic,
  TrafficProblems,
  TrafficUsage,
} from "../admin/top-traffic.ts";

/** `looking` responds but does not serve. `unknown` has not responded yet, or does not disclose its role. */
export type MemberRole =
  "leader" | "follower" | "observer" | "standalone" | "read-only" | "looking" | "unreachable" | "unknown";

/** The least and the most by which a server's clock can be ahead of the reader's. */
export interface ClockOffset {
  readonly minMs: number;
  readonly maxMs: number;
}

/** One server as it describes itself. A field is missing if the server does not report it. */
export interface MemberStatus {
  readonly name: string;
  readonly address: string;
  /** For a dashboard inside another member: the address of this one's dashboard, if that is known. */
  readonly dashboardUrl?: string | undefined;
  /** For a dashboard: the flags with which a command reaches this member, such as `--server zk1:2281 --tls`. */
  readonly commandFlags?: string | undefined;
  readonly role: MemberRole;
  /** Set while it is halted or stays out. */
  readonly safety?: ReportedSafety | undefined;
  /** Why the server could not be queried. */
  readonly problem?: string | undefined;
  /** The query had no response in time, so the process may still exist. */
  readonly hasTimedOut?: boolean | undefined;
  /** No port of the unreachable server is known, so nothing was sent to it, and it may well serve. */
  readonly isUnqueried?: true | undefined;
  /** For an unreachable server: its role according to the other members, if they report it as serving. */
  readonly reportedRole?: "leader" | "follower" | undefined;
  /** Its latest sample, if that is recent. */
  readonly load?: Sample | undefined;
  readonly serverId?: number | undefined;
  readonly leaderId?: number | undefined;
  readonly version?: string | undefined;
  readonly zxid?: string | undefined;
  readonly epoch?: number | undefined;
  readonly lagTxns?: number | undefined;
  /** The round trip from its leader in whole milliseconds, if that leader was read and has measured it. */
  readonly roundTripMs?: number | undefined;
  /** True if it has not reached the zxid that the leader had some seconds ago. */
  readonly isBehind?: boolean | undefined;
  /** True if an Apache server has applied a txn since it last counted a digest mismatch. */
  readonly hasDigestRecovered?: true | undefined;
  /** The default charset of an Apache server that has counted digest mismatches, if it reports one. */
  readonly charset?: string | undefined;
  /** True if the digest mismatches of an Apache server say nothing about its data, because of its charset. */
  readonly hasIncomparableDigests?: true | undefined;
  readonly dataBytes?: number | undefined;
  /** The fullest of its file systems. */
  readonly disk?:
    | {
        readonly freeBytes: number;
        readonly totalBytes: number;
        readonly reclaimableBytes?: number | undefined;
      }
    | undefined;
  /** The longest pause during the last five minutes. */
  readonly pauseMs?: number | undefined;
  /** Values of `mntr`, without the prefix `zk_`. */
  readonly numbers: Readonly<Record<string, number>>;
}

/** A status with all values of `mntr`. */
export interface MemberFacts extends MemberStatus {
  /** Set if its address comes from another member. */
  readonly isDiscovered?: true;
  /** When it was read. */
  readonly time: number;
  /** When its query was sent. A server that hangs after it has told its role makes this much earlier than `time`. */
  readonly queryTime?: number | undefined;
  /** Undefined for Apache. */
  readonly ownProblems?: OwnProblems | undefined;
  /** Undefined for Apache. */
  readonly trust?: LoadedTrust | undefined;
  /** Undefined for Apache. */
  readonly clockOffset?: ClockOffset | undefined;
  /** The text of a timeline event about a slow sync in the last minute. */
  readonly slowSync?: string | undefined;
}

/** Something that an operator should know, and what to do about it. */
export interface HealthFinding {
  /** The id of the condition, as `doctor --list` shows it. */
  readonly id?: string;
  readonly level: "bad" | "warn" | "info";
  /** Set if this is the state of the whole ensemble, such as "No quorum". */
  readonly status?: string;
  readonly title: string;
  readonly advice: string;
  /** The parts of `advice`, for a page that shows them apart. */
  readonly parts?: { readonly details: string; readonly meaning: string; readonly fix: string };
}

/** A period in which a server had one role. */
export interface RoleSpan {
  readonly member: string;
  readonly role: MemberRole;
  readonly from: number;
  readonly to: number;
}

/** An entry of the timeline. */
export interface EnsembleEvent {
  readonly time: number;
  readonly member: string;
  readonly kind: string;
  readonly level: "info" | "warn";
  readonly text: string;
  /** Set if a clock that was ahead has dated it. It happened at `time` or earlier. */
  readonly isTimeBound?: true | undefined;
  /** The role that the server has from this event on, if the event changes it. */
  readonly role?: MemberRole | undefined;
  /** The epoch in which a Menagerie server has begun to serve. */
  readonly epoch?: number | undefined;
}

/** The state of the ensemble. Findings are worst first, events newest first. */
export interface Overview {
  readonly time: number;
  readonly members: readonly MemberStatus[];
  readonly findings: readonly HealthFinding[];
  /** What could not be examined, and why. */
  readonly gaps: readonly string[];
  readonly events: readonly EnsembleEvent[];
  /** Oldest first for each member. Periods in which the role is not known are left out. */
  readonly roles: readonly RoleSpan[];
}

/** The load of a server during one interval, as far as the server reports it. */
export type Sample = { readonly [K in keyof LoadSample]?: number | null } & { readonly time: number };

/** The samples of one server, oldest first. */
export interface MemberSamples {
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
  /** The subtrees that the rules let the client read, and hide from others. */
  readonly privateSubtrees?: readonly string[] | undefined;
  readonly address: string;
  readonly member: string;
  readonly clientName?: string | undefined;
  readonly connectedMs: number;
  readonly timeoutMs: number;
  /** The least time since its last request. Pings do not count. */
  readonly idleMs: number;
  /** Set if the monitor did not see that request happen, so that the connection may have been idle for much longer. */
  readonly isIdleBound?: true | undefined;
  readonly packets: number;
  /** Packets per second, or 0 if all were pings. Null until the connection has been read twice. */
  readonly requestsPerS: number | null;
  readonly outstanding: number;
}

/** A session. A count is null if the servers do not report it. */
export interface SessionSummary {
  readonly id: string;
  /** The name that the client gave itself, else one such as "Kafka broker 2" from its ephemerals, else its identity. */
  readonly name: string | null;
  readonly connection: ConnectionSummary | null;
  /** True if it has no connection although all servers have listed theirs. */
  readonly isDisconnected: boolean;
  /** For a session without a connection: the last one that the monitor saw, if any. */
  readonly lastConnection?: Pick<ConnectionSummary, "address" | "member" | "timeoutMs"> | undefined;
  readonly isDashboard: boolean;
  readonly ephemerals: number | null;
  readonly watches: number | null;
  /** The holders of the locks that it waits for. */
  readonly waitsFor: number;
  /** The waiters of the locks that it holds. */
  readonly holdsUp: number;
  /** The elections that it leads, and those in which it is a standby. */
  readonly leads: number;
  readonly standsBy: number;
}

/** The columns by which a list of sessions can be sorted. */
export const SESSION_ORDERS = [
  "state",
  "name",
  "address",
  "server",
  "rate",
  "connected",
  "idle",
  "ephemerals",
  "watches",
] as const;
export type SessionColumn = (typeof SESSION_ORDERS)[number];

/** The other session of a lock at which one of two sessions waits. */
export interface Wait {
  readonly path: string;
  readonly session: string;
  /** As in its {@link SessionSummary}. */
  readonly name?: string | undefined;
  readonly address: string | null;
}

/** A session with those of its paths that the visitor may see. */
export interface SessionDetail {
  readonly summary: SessionSummary;
  readonly ephemerals: readonly string[];
  readonly watches: readonly string[];
  readonly waitsFor: readonly Wait[];
  readonly holdsUp: readonly Wait[];
  readonly elections: readonly { readonly path: string; readonly isLeader: boolean }[];
}

/** What a watch covers. `subtree` is a recursive watch on the znode or on an ancestor. */
export type WatchScope = "data" | "children" | "subtree";

/** The sessions that watch one znode. */
export interface WatcherList {
  readonly watchers: readonly {
    readonly session: string;
    /** The client's name and address, if they are known. */
    readonly label: string | undefined;
    readonly member: string;
    readonly scopes: readonly WatchScope[];
  }[];
  readonly total: number;
  /** What is missing from the list, and why. */
  readonly notes: readonly string[];
}

/** The sessions that match a filter. */
export interface SessionList {
  readonly sessions: readonly SessionSummary[];
  readonly total: number;
  /** Whether any member has listed its connections. */
  readonly isListed: boolean;
  readonly notes: readonly string[];
}

/** Who and what causes the load on all members together. Every number is per second, over the last minute. */
export interface EnsembleTraffic extends TrafficProblems {
  readonly total: TrafficUsage;
  readonly clients: readonly ClientTraffic[];
  readonly sessions: readonly (SessionTraffic & { readonly member: string })[];
  readonly paths: readonly PathTraffic[];
  /** The members that are not included: Apache's, and those whose AdminServer does not answer. */
  readonly missing: readonly string[];
}
