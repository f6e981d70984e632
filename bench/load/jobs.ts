/** What the parent asks the load process to do, and what it gets back. Plain data: it crosses a process boundary. */
import type { LatencySamples } from "./latency-histogram.ts";

/** What the connections of a throughput job send, in turn. */
export type PlanName = "get" | "set" | "mix" | "createDelete" | "multi";

/** Which znodes a plan works on. */
export interface DataShape {
  /** How many data znodes are used. Default: all 1,000. */
  readonly nodes?: number;
  /** The size of each. Default: 1 KiB. */
  readonly bytes?: number;
  /** If given, the reads of the mix go to the big tree of this size. */
  readonly treeZnodes?: number;
}

interface ThroughputLoad {
  readonly kind: "throughput";
  readonly plan: PlanName;
  readonly data?: DataShape;
  readonly connections: number;
  /** Requests in flight on each connection; with a rate, the most. */
  readonly depth: number;
  /** Requests per second of all connections together; without it, as many as the servers answer. */
  readonly rate?: number | undefined;
  /** Set for the bare server, which has no znodes whose versions could be checked. */
  readonly hasNoTree?: boolean;
}

interface WatchersLoad {
  readonly kind: "watchers";
  /** Connections that each watch the one znode. */
  readonly watchers: number;
  /** How many further paths each of them watches. Those watches never fire. */
  readonly otherWatches?: number;
}

interface ConnectLoad {
  readonly kind: "connect";
  /** Sessions that are opened and closed at the same time. */
  readonly concurrency: number;
}

/** One client that lists a large parent whose children keep changing, or pipelines large reads. */
interface GreedyLoad {
  readonly kind: "greedy";
  readonly asksFor: "list" | "data";
}

/** What clients do during a measured interval. */
export type Load = GreedyLoad | ThroughputLoad | WatchersLoad | ConnectLoad;

/** Where a load goes, and for how long. */
interface Placement {
  /** Client ports: connections are spread over them in turn. */
  readonly ports: readonly number[];
  readonly serverPids: readonly number[];
  readonly warmupMs: number;
  readonly measureMs: number;
}

export type ThroughputJob = ThroughputLoad & Placement;
export type WatchersJob = WatchersLoad & Placement;
export type GreedyJob = GreedyLoad & Placement;
export type ConnectJob = ConnectLoad & Placement;

/** `begin` is answered when the measurement has begun. It goes on until `end`, which is answered with the result. */
type OpenEndedJob = { readonly kind: "begin"; readonly job: ThroughputJob } | { readonly kind: "end" };

/** Creates the znodes that the other jobs work on if they are missing, and sets their data. */
export interface PrepareJob {
  readonly kind: "prepare";
  readonly port: number;
  readonly data?: DataShape;
  /** How many times each is set. Default: 1. */
  readonly passes?: number;
}

/** Creates the big tree, or checks that it is there by its counts and by every 997th znode. */
export interface TreeJob {
  readonly kind: "populate" | "verifyTree";
  readonly port: number;
  readonly znodes: number;
}

/** Opens idle sessions until the load process has this many. */
export interface GrowHerdJob {
  readonly kind: "growCrowd";
  readonly ports: readonly number[];
  readonly sessions: number;
}

/**
 * Kills the leader of an ensemble under a load of sets, and measures how long until its clients are served again. The
 * load stays at the surviving servers and comes back with its sessions, as clients do.
 */
export interface FailoverJob {
  readonly kind: "failover";
  /** Client ports of all servers that serve; connections are spread over them in turn. */
  readonly ports: readonly number[];
  /** One of `ports`, and the process behind it. */
  readonly leader: { readonly port: number; readonly pid: number };
  readonly connections: number;
  readonly depth: number;
  /** Load before the kill. */
  readonly warmupMs: number;
}

/** Makes all later connections to `port` use TLS with these PEM stores. */
export interface SecureJob {
  readonly kind: "secure";
  readonly port: number;
  readonly keyStore: string;
  readonly trustStore: string;
}

/** Connects many clients at the same moment. */
export interface StormJob {
  readonly kind: "storm";
  readonly port: number;
  readonly clients: number;
}

/** How long it took until every client had a session, and how many connections that needed. */
export interface StormResult {
  readonly seconds: number;
  readonly attempts: number;
}

/** Jobs that measure an interval. */
export type MeasuringJob = GreedyJob | ThroughputJob | WatchersJob | ConnectJob;

export type LoadJob =
  | MeasuringJob
  | FailoverJob
  | PrepareJob
  | TreeJob
  | OpenEndedJob
  | GrowHerdJob
  | { readonly kind: "reconnectCrowd" | "pingCrowd" }
  | SecureJob
  | StormJob;

/** What one measured interval gave. */
export interface LoadResult {
  /** Completed units: replies, or sessions opened and closed, or writes seen by all watchers. */
  readonly count: number;
  readonly seconds: number;
  readonly latency: LatencySamples;
  /** The CPU time of all servers during the interval, in seconds. */
  readonly serverCpu: number;
  /** The seconds in which the load generator had work: it ran, or it waited for its processor. */
  readonly loadBusy: number;
}

/** Times from the SIGKILL, in ms. */
export interface FailoverResult {
  /** Until the first write that was sent after it was acknowledged. */
  readonly firstWriteMs: number;
  /** Until every connection had such a write. */
  readonly allServedMs: number;
}

export type JobResult = LoadResult | FailoverResult | StormResult | undefined;

export type LoadReply =
  | { readonly ok: true; readonly result: JobResult }
  | { readonly ok: false; readonly error: string };
