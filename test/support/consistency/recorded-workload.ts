import type { Rng } from "../../../src/base/ports.ts";
import { createPrng } from "../../../src/base/prng.ts";
import { type Client, connect } from "../../../src/client/index.ts";
import { LoadSession } from "../clients/load-session.ts";
import { IS_FULL_TIER } from "../suites/tiers.ts";
import { until } from "../until.ts";
import { COUNTERS, counterPath, LOAD_ROOT, OperationLog, QUEUE } from "./operation-log.ts";

export interface WorkloadOptions {
  /** The servers' client addresses. Sessions are assigned to them round-robin. */
  readonly servers: readonly string[];
  /** Default: one per server. */
  readonly sessions?: number;
  /** Concurrent requests per session. Default: 4. */
  readonly depth?: number;
  /** The pause between two requests of each worker, in ms. Default: 15, or 100 while throttled. */
  readonly pauseMs?: number;
  /** Default: 9000. A client waits a third of it for an unresponsive server. */
  readonly sessionTimeoutMs?: number;
  readonly seed?: number;
}

/** Clients that write and read continuously, and record their replies. */
export class RecordedWorkload implements AsyncDisposable {
  readonly history = new OperationLog();
  readonly #options: WorkloadOptions;
  readonly #rng: Rng;
  readonly #sessions: LoadSession[] = [];
  #fullRateUntil = 0;

  private constructor(options: WorkloadOptions) {
    this.#options = options;
    this.#rng = createPrng(options.seed ?? 1);
  }

  /** Connects and starts the load. */
  static async start(options: WorkloadOptions): Promise<RecordedWorkload> {
    const workload = new RecordedWorkload(options);
    const client = await workload.#connect(0);
    await client.ensurePath(QUEUE);
    for (let i = 0; i < COUNTERS; i++) await client.create(counterPath(i));
    await client.close();
    const count = options.sessions ?? options.servers.length;
    for (let index = 0; index < count; index++) await workload.addSession();
    return workload;
  }

  /** Adds a session, by default with the same timeout as the others. */
  async addSession(sessionTimeoutMs?: number): Promise<LoadSession> {
    const { depth = 4, pauseMs } = this.#options;
    const client = await this.#connect(this.#sessions.length, sessionTimeoutMs);
    const home = `${LOAD_ROOT}/session-${this.#sessions.length}`;
    await client.createAll(home);
    await client.create(`${home}/state`);
    const session = new LoadSession(client, home, this.history, createPrng(this.#rng.uint32()));
    this.#sessions.push(session);
    session.begin(depth, () => pauseMs ?? (this.#isThrottled ? 100 : 15));
    return session;
  }

  /**
   * On two cores, the load takes the processor from the starting servers that a test waits for. So the reduced matrix
   * sends at full rate only while writes are awaited, and for the fault that follows.
   */
  get #isThrottled(): boolean {
    return !IS_FULL_TIER && performance.now() > this.#fullRateUntil;
  }

  #connect(index: number, sessionTimeoutMs = this.#options.sessionTimeoutMs ?? 9_000): Promise<Client> {
    const { servers } = this.#options;
    const first = index % servers.length;
    return connect([...servers.slice(first), ...servers.slice(0, first)].join(","), {
      serverOrder: "asListed",
      sessionTimeoutMs,
      afterExpiry: "end",
      connectDeadlineMs: 30_000,
      requestDeadlineMs: 60_000,
      backoff: { initialMs: 20, maxMs: 200 },
    });
  }

  get sessions(): readonly LoadSession[] {
    return this.#sessions;
  }

  /** Sessions that the servers have expired. */
  get expired(): readonly LoadSession[] {
    return this.#sessions.filter(({ isExpired }) => isExpired);
  }

  /** Resolves when this many more writes have been acknowledged. */
  async acknowledged(count: number, deadlineMs = 30_000): Promise<void> {
    const target = this.history.totals.acknowledged + count;
    const isReached = (): boolean => {
      this.#fullRateUntil = performance.now() + 500;
      return this.history.totals.acknowledged >= target;
    };
    await until(`${count} acknowledged writes`, isReached, deadlineMs);
  }

  /** Stops sending, and resolves when the last reply has arrived. The sessions stay open. */
  async stop(): Promise<void> {
    await Promise.all(this.#sessions.map((session) => session.stop()));
  }

  /** Closes all sessions. */
  async close(): Promise<void> {
    await this.stop();
    await Promise.all(this.#sessions.map((session) => session.close()));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
