import { spawn } from "node:child_process";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { buildGoProgram } from "../../test/support/processes/go.ts";
import { processCpuSeconds } from "../../test/support/processes/proc.ts";
import type { ServerProcess } from "../../test/support/servers/server-process.ts";
import type { BenchContext } from "../bench-context.ts";
import { Interval, wait } from "../load/interval.ts";
import type { LoadResult } from "../load/jobs.ts";
import { LatencyHistogram } from "../load/latency-histogram.ts";
import { leavesOf } from "../load/populate.ts";
import type { SubjectName } from "../options.ts";
import { CACHE } from "../paths.ts";
import type { Cluster } from "../servers/cluster.ts";
import type { ClusterShape } from "../servers/cluster-shape.ts";

const PROGRAM = join(CACHE, "fleet");
/** The flush of a cloud volume. */
export const FLUSH_DELAY_MS = 2;

export interface FleetSettings {
  readonly sessions: number;
  /** The leaves that each session watches. */
  readonly watches: number;
  readonly timeoutMs: number;
  readonly znodes: number;
  /** Whether the clients use TLS. The members always do. */
  readonly hasTls: boolean;
  /** For our servers. Default: `auto`. */
  readonly ioThreads?: number | undefined;
}

/** The parts of a load, which can be combined. */
export interface FleetLoad {
  /** Requests per second from random sessions at random times. A fifth are writes, whose latencies are recorded. */
  readonly rate?: number;
  /** How many of the sessions read in a loop. */
  readonly readers?: number;
  /** Further sessions that run the production workload, whose latencies are recorded. */
  readonly workers?: number;
}

export interface FleetFigures {
  readonly count: number;
  readonly failed: number;
  /** The longest time from the loss of a connection until the reply to a handshake. */
  readonly longestAwayMs: number;
  readonly latenciesUs?: readonly number[];
}

function builtGenerator(): string {
  buildGoProgram("bench/fleet/generator", PROGRAM);
  return PROGRAM;
}

/** Thousands of ordinary sessions on the ensemble from `menagerie init`. They run in the program in `generator/`. */
export class Fleet implements AsyncDisposable {
  readonly cluster: Cluster;
  readonly #child = spawn(builtGenerator(), {
    stdio: ["pipe", "pipe", "inherit"],
    env: { ...process.env, GOGC: "400" },
  });
  readonly #lines = createInterface(this.#child.stdout)[Symbol.asyncIterator]();

  /** @param known the servers to which the sessions may connect */
  constructor(
    cluster: Cluster,
    { hasTls, znodes, ioThreads: _, ...settings }: FleetSettings,
    known: readonly Pick<ServerProcess, "host" | "port">[] = cluster.processes,
  ) {
    this.cluster = cluster;
    // A generator that has failed is reported by its missing reply.
    this.#child.stdin.on("error", () => {});
    const servers = known.map(({ host, port }) => `${host}:${port}`);
    this.#send({ ...settings, servers, tls: cluster.tls, leaves: leavesOf(znodes) });
  }

  /** Returns this side's fleet of the current fixture, and starts its servers and sessions on first use. */
  static async of(
    context: BenchContext,
    side: SubjectName,
    settings: FleetSettings,
    launcher?: ClusterShape["launcher"],
  ): Promise<Fleet> {
    const { znodes, hasTls, sessions, ioThreads } = settings;
    const shape = {
      servers: 3,
      znodes,
      init: hasTls ? "tls" : "plain",
      hasGarbageProbe: true,
      launcher,
      ...(side !== "apache" && ioThreads !== undefined && { settings: { ioThreads } }),
    } as const;
    const cluster = await context.keep(side, () => context.start(side, shape));
    const fleet = await context.keep(`fleet of ${side}`, async () => new Fleet(cluster, settings));
    await fleet.grow(sessions);
    return fleet;
  }

  /** The generator's process. */
  get pid(): number {
    return this.#child.pid!;
  }

  /** Closes all connections, and returns their number once the sessions are back. @throws if one is lost */
  reconnect(): Promise<number> {
    return this.#run({ kind: "reconnect" });
  }

  /** Opens sessions, each on the server with the fewest, until this many are alive. */
  grow(size: number): Promise<void> {
    return this.#run({ kind: "grow", size });
  }

  /** Runs the load for as long as `work` takes. */
  async during(load: FleetLoad, work: () => Promise<unknown>): Promise<FleetFigures> {
    await this.#run({ kind: "begin", load });
    await work();
    return this.#run({ kind: "end" });
  }

  /** Measures the load for a fixed time. @throws if a request fails, or a watcher misses a change */
  async measure(load: FleetLoad, ms: number): Promise<LoadResult> {
    const generatorCpu = processCpuSeconds(this.pid);
    const interval = new Interval(this.cluster.pids);
    const { count, failed, latenciesUs = [] } = await this.during(load, () => wait(ms));
    const histogram = new LatencyHistogram();
    for (const microseconds of latenciesUs) histogram.record(microseconds);
    const loadBusy = (processCpuSeconds(this.pid) - generatorCpu) / availableParallelism();
    const result = { ...interval.end(count, histogram), loadBusy };
    if (failed > 0) throw new Error(`${failed} requests have failed`);
    await this.#run({ kind: "verify" });
    return result;
  }

  /** Waits up to three timeouts for the sessions to reconnect. Returns how many have expired or are still away. */
  settle(): Promise<number> {
    return this.#run({ kind: "settle" });
  }

  /**
   * Returns the ms until all sessions have read a new value of this size.
   * @throws if a session has lost its watch or its ephemeral
   */
  fanOut(size: number): Promise<number> {
    return this.#run({ kind: "fanOut", size });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.kill("SIGKILL");
  }

  #send(message: object): void {
    this.#child.stdin.write(`${JSON.stringify(message)}\n`);
  }

  async #run<T>(command: object): Promise<T> {
    this.#send(command);
    const { done, value } = await this.#lines.next();
    if (done) throw new Error("the fleet's generator has failed");
    return JSON.parse(value);
  }
}
