/**
 * The messages between the pages and the back end. The files of this folder are also bundled for the browser, so they
 * use nothing of Node. Times are milliseconds since 1970. Session ids and zxids are hexadecimal, with `0x`.
 */
import type { HistorySample } from "../../admin/insights.ts";
import type { ChangeLine, HistoryLine } from "../../protocol/history.ts";

import type { ExportedZnode } from "../../subtree/export-format.ts";
import type { ImportCounts } from "../../subtree/import-plan.ts";
import type { Existing, Rejection } from "../../subtree/import-target.ts";

/** Every call carries this header, which a page of another site cannot send. Its value is the sign-in token or `-`. */
export const TOKEN_HEADER = "x-menagerie-dashboard";

/** The most paths or znodes in one call. */
export const PATHS_MAX = 200;

/** A position of the history slider: a txn, and how many changes it made in the subtree. */
export interface Stop {
  readonly zxid: string;
  readonly time: string | null;
  readonly changes: number;
}

/** Why a call failed. The code is ZooKeeper's (`NOAUTH`, `BADVERSION`) or one of the dashboard's own. */
export interface Failure {
  readonly code: string;
  readonly message: string;
}

/** Somebody who has signed in. */
export interface Operator {
  readonly user: string;
  /** False if nothing on the servers could confirm the password. */
  readonly isVerified: boolean;
}

/** What the pages need to know about this dashboard and its visitor. */
export interface About {
  readonly version: string;
  /** True inside a server, which also knows the session behind each change. */
  readonly isEmbedded: boolean;
  readonly isReadOnly: boolean;
  /** Whether the visitor can sign in with the browser's certificate. */
  readonly hasCertificate: boolean;
  readonly operator: Operator | null;
}

/** `looking` answers but does not serve. `unknown` has not answered yet, or refuses to tell. */
export type Role =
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
  readonly role: Role;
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
export interface Finding {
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
  readonly findings: readonly Finding[];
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
export interface Setting {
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
  readonly settings: readonly Setting[];
  readonly notes: readonly string[];
}

/** A client's connection to a server. */
export interface Connection {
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
  readonly connection: Connection | null;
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

/** ZooKeeper's Stat. */
export interface ZnodeStat {
  readonly czxid: string;
  readonly mzxid: string;
  readonly pzxid: string;
  readonly ctime: number;
  readonly mtime: number;
  readonly version: number;
  readonly cversion: number;
  readonly aversion: number;
  /** The session of an ephemeral znode. */
  readonly owner: string | null;
  readonly dataLength: number;
  readonly numChildren: number;
}

/** A znode's Stat, or why there is none. */
export type StatResult = ZnodeStat | "NONODE" | "NOAUTH";

/** A znode with its data in base64. */
export interface Znode {
  readonly stat: ZnodeStat;
  readonly data: string | null;
}

/** The limits of a quota; -1 is no limit. */
export interface QuotaLimits {
  readonly count: number;
  readonly bytes: number;
  readonly countHardLimit: number;
  readonly byteHardLimit: number;
}

/** The quota that governs a znode. It is set on `path`, which is that znode or an ancestor. */
export interface Quota {
  readonly path: string;
  readonly limits: QuotaLimits;
  readonly used: { readonly count: number; readonly bytes: number };
}

/** A committed change of one znode. */
export interface Change {
  readonly zxid: string | null;
  readonly time: number;
  readonly kind: "created" | "deleted" | "dataChanged" | "aclChanged";
  readonly path: string;
  readonly session: string | null;
}

/** The changes since a cursor, oldest first. */
export interface Changes {
  readonly changes: readonly Change[];
  readonly cursor: number;
  readonly hasGap: boolean;
}

/** One step of a walk through a subtree. The counts are totals so far. */
export interface WalkStep<T> {
  readonly found: readonly T[];
  readonly visited: number;
  readonly denied: number;
}

/** The answer of each `POST api/NAME`. The arguments are in `call-arguments.ts`. */
export interface Answers {
  about: About;
  history: { readonly stops: readonly Stop[]; readonly notes: readonly string[] };
  past: {
    readonly znodes: readonly Extract<HistoryLine, { type: "znode" | "hidden" }>[];
    readonly hasMore: boolean;
    readonly changes: readonly ChangeLine[];
  };
  signIn: { readonly token: string };
  signOut: null;
  overview: Overview;
  metrics: { readonly time: number; readonly members: readonly MemberHistory[] };
  settings: readonly MemberSettings[];
  sessions: {
    readonly sessions: readonly SessionSummary[];
    readonly total: number;
    readonly notes: readonly string[];
  };
  session: SessionDetail | null;
  addresses: Readonly<Record<string, string>>;
  changes: Changes;
  stats: readonly StatResult[];
  read: readonly (Znode | null)[];
  znode: Znode & { readonly acl: readonly string[] };
  count: number;
  quota: Quota | null;
  create: { readonly path: string };
  set: ZnodeStat;
  setAcl: ZnodeStat;
  setQuota: null;
  import: ImportCounts;
  importInspect: readonly Existing[];
  importTrial: Rejection | null;
  importWrite: readonly string[];
}

/** The calls whose answer arrives in pieces, one line of JSON each. */
export interface Pieces {
  children: readonly string[];
  search: WalkStep<string>;
  export: WalkStep<ExportedZnode>;
  delete: number;
}

/** An answer, or one line of an answer in pieces. */
export type Envelope<T> = { readonly value: T } | { readonly error: Failure };
