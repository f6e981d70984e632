/**
 * The jobs that the parent sends to the load process, and their results. Plain data, because it crosses a process
 * boundary.
 */
import type { LatencySamples } from "./latency-histogram.ts";

/** What the connections of a throughput job send, in turn. */
export type PlanName = "get" | "set" | "mix" | "createDelete" | "multi";

interface ThroughputLoad {
  readonly kind: "throughput";
  readonly plan: PlanName;
  readonly connections: number;
  /** Requests in flight per connection. With a rate, this is the maximum. */
  readonly depth: number;
  /** Total requests per second across all connections. Default: as many as the servers can handle. */
  readonly rate?: number | undefined;
  /** Skips the check of the znodes' versions, because another client changes them too. */
  readonly isUnverified?: boolean;
}

interface WatchersLoad {
  readonly kind: "watchers";
  /** Connections that each watch the one znode. */
  readonly watchers: number;
}

interface ConnectLoad {
  readonly kind: "connect";
  /** How many sessions are opened and closed concurrently. */
  readonly concurrency: number;
}

/** One client that lists a large parent whose children keep changing, or pipelines large reads. */
interface GreedyLoad {
  readonly kind: "greedy";
  readonly requestsFor: "list" | "data";
}

/** What clients do during a measured interval. */
export type Load = GreedyLoad | ThroughputLoad | WatchersLoad | ConnectLoad;

/** The target and duration of a load. */
interface Placement {
  /** Client ports. Connections are assigned to them round-robin. */
  readonly ports: readonly number[];
  readonly serverPids: readonly number[];
  readonly warmupMs: number;
  readonly measureMs: number;
}

export type ThroughputJob = ThroughputLoad & Placement;
export type WatchersJob = WatchersLoad & Placement;
export type GreedyJob = GreedyLoad & Placement;
export type ConnectJob = ConnectLoad & Placement;

/** The reply to `begin` is sent once the measurement has started. It runs until `end`, whose reply is the result. */
type OpenEndedJob = { readonly kind: "begin"; readonly job: ThroughputJob } | { readonly kind: "end" };

/** Creates the znodes that the other jobs work on if they are missing, and sets their data. */
export interface PrepareJob {
  readonly kind: "prepare";
  readonly port: number;
  /** How many times each is set. Default: 1. */
  readonly passes?: number;
}

/** Checks that the big tree is there, by its counts and by every 997th znode. */
export interface TreeJob {
  readonly kind: "verifyTree";
  readonly port: number;
  readonly znodes: number;
}

/** Opens idle sessions until the load process has this many. */
export interface GrowHerdJob {
  readonly kind: "growHerd";
  readonly ports: readonly number[];
  readonly sessions: number;
}

/**
 * Kills the leader of an ensemble under a write load, and measures how long until its clients are served again. Like
 * real clients, the load's connections resume their sessions on the surviving servers.
 */
export interface FailoverJob {
  readonly kind: "failover";
  /** The client ports of all serving servers. Connections are assigned to them round-robin. */
  readonly ports: readonly number[];
  /** One of `ports`, and the process that listens on it. */
  readonly leader: { readonly port: number; readonly pid: number };
  readonly connections: number;
  readonly depth: number;
  /** Load before the kill. */
  readonly warmupMs: number;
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
  | { readonly kind: "reconnectHerd" | "pingHerd" };

/** The result of one measured interval. */
export interface LoadResult {
  /** Completed units: replies, or sessions opened and closed, or writes seen by all watchers. */
  readonly count: number;
  readonly seconds: number;
  readonly latency: LatencySamples;
  /** The CPU time of all servers during the interval, in seconds. */
  readonly serverCpu: number;
  /** The seconds in which the load generator was running or waiting for a CPU. */
  readonly loadBusy: number;
}

/** Times from the SIGKILL, in ms. */
export interface FailoverResult {
  /** Until the first write that was sent after it was acknowledged. */
  readonly firstWriteMs: number;
  /** Until every connection had such a write. */
  readonly allServedMs: number;
}

export type JobResult = LoadResult | FailoverResult | undefined;

export type LoadReply =
  { readonly ok: true; readonly result: JobResult } | { readonly ok: false; readonly error: string };
