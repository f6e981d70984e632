import { readdirSync, readFileSync } from "node:fs";
import { processCpuSeconds } from "../../test/support/processes/proc.ts";
import type { ServerProcess } from "../../test/support/servers/server-process.ts";
import type { BenchContext } from "../bench-context.ts";
import { Fleet, type FleetLoad, type FleetSettings } from "../fleet/fleet.ts";
import { TLS_FLEET } from "../fleet/reconnecting.ts";
import { wait } from "../load/interval.ts";
import type { SubjectName } from "../options.ts";
import { warmUp, warmupMs } from "../rounds.ts";
import type { Cluster } from "../servers/cluster.ts";

/** With this timeout, the idle side's sessions ping rarely. */
export const READERS: FleetSettings = { ...TLS_FLEET, sessions: 1000, watches: 5, timeoutMs: 40_000 };
const WARMUP_RATE = 4000;
const WARMUP_STAGES = 3;

/** The CPU seconds of a server. A JVM has no main thread in this sense. */
export interface CpuTime {
  readonly total: number;
  readonly mainThread: number;
}

/** One follower of the ensemble from `menagerie init`, which serves all TLS sessions. */
export class MeasuredMember implements AsyncDisposable {
  readonly cluster: Cluster;
  readonly server: ServerProcess;
  readonly sessions: number;
  /** Half of the sessions read in a loop. */
  readonly reading: FleetLoad;
  fleet!: Fleet;
  isWarm = false;
  #timeoutMs = 0;

  private constructor(cluster: Cluster, sessions: number) {
    this.cluster = cluster;
    this.server = cluster.processes[0]!;
    this.sessions = sessions;
    this.reading = { readers: sessions >> 1 };
  }

  /** Returns this side's member of the current fixture, and starts and warms it on first use. */
  static async of(
    context: BenchContext,
    side: SubjectName,
    ioThreads: number | "auto" = 0,
    changes: Partial<FleetSettings> = {},
  ): Promise<MeasuredMember> {
    const settings = { ...READERS, ...changes };
    const hasThreads = side === "menagerie" && ioThreads !== "auto" && ioThreads > 0;
    const shape = {
      servers: 3,
      znodes: settings.znodes,
      init: "tls",
      ...(side === "menagerie" && { settings: { ioThreads } }),
    } as const;
    const member = await context.keep(
      side,
      async () => new MeasuredMember(await context.start(side, shape), settings.sessions),
    );
    if (member.fleet !== undefined) return member;
    await member.replaceFleet(settings, [member.server]);
    if (hasThreads && member.#ioThreads !== ioThreads)
      throw new Error(
        `the server has ${member.#ioThreads} of ${ioThreads} I/O threads, which need a recent Node.js 26`,
      );
    await member.#warm(side, context.options.warmup);
    return member;
  }

  /** The processes that must keep off its core. */
  get otherPids(): number[] {
    const others = this.cluster.processes.filter((each) => each !== this.server && each.isRunning);
    return [this.fleet.pid, ...others.map(({ pid }) => pid)];
  }

  /** Opens new sessions, evenly on these servers, and waits until the earlier ones have expired. */
  async replaceFleet(settings: FleetSettings, servers: readonly ServerProcess[]): Promise<void> {
    await this.fleet?.[Symbol.asyncDispose]();
    const expired = wait(this.#timeoutMs * 1.3);
    await this.cluster.startStopped();
    this.#timeoutMs = settings.timeoutMs;
    this.fleet = new Fleet(this.cluster, settings, servers);
    await this.fleet.grow(settings.sessions);
    await expired;
  }

  /** Returns the result of `work`, and the CPU time that the member has used meanwhile. */
  async timed<T>(work: () => Promise<T>): Promise<[T, CpuTime]> {
    const before = this.#cpuTime;
    const result = await work();
    const { total, mainThread } = this.#cpuTime;
    return [result, { total: total - before.total, mainThread: mainThread - before.mainThread }];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.fleet?.[Symbol.asyncDispose]();
    await this.cluster[Symbol.asyncDispose]();
  }

  get #cpuTime(): CpuTime {
    const { pid, kind } = this.server;
    const runningNs = Number.parseInt(readFileSync(`/proc/${pid}/schedstat`, "utf8"), 10);
    return { total: processCpuSeconds(pid), mainThread: kind === "menagerie" ? runningNs / 1e9 : Number.NaN };
  }

  get #ioThreads(): number {
    const tasks = `/proc/${this.server.pid}/task`;
    return readdirSync(tasks).filter((id) => readFileSync(`${tasks}/${id}/comm`, "utf8").startsWith("io-"))
      .length;
  }

  /** Handshakes, reads and writes for a fixed time, and then for as long as a JVM compiles. */
  async #warm(side: SubjectName, seconds: number): Promise<void> {
    const load = async (ms: number): Promise<void> => {
      for (const each of [this.reading, { rate: WARMUP_RATE }])
        await this.fleet.during(each, () => wait(ms / 2));
    };
    for (let stage = 0; stage < WARMUP_STAGES; stage++) {
      await this.fleet.reconnect();
      await load(warmupMs(side, seconds) / WARMUP_STAGES);
    }
    this.isWarm = side !== "apache" || (await warmUp(this.cluster.pids, seconds, load));
  }
}
