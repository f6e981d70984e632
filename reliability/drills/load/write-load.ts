import { setTimeout as sleep } from "node:timers/promises";
import { type Client, connect, ZooKeeperError } from "../../../src/client/index.ts";
import type { DrillServer } from "../site/drill-server.ts";
import { isActive, needsForeignVote, waitsForVoter } from "../site/service.ts";
import type { WriteLedger } from "./ledger.ts";
import { OutageMeter } from "./outage-meter.ts";

/** Long enough that no abandoned session expires during a drill, which would be a txn while the load is paused. */
const SESSION_TIMEOUT_MS = 3_600_000;
const WRITE_DEADLINE_MS = 10_000;
const CONNECT_DEADLINE_MS = 2000;
const RETRY_MS = 200;

/** Opens a new session on one server. Unlike an old client, it accepts a server whose zxid has gone backwards. */
export function connectTo(
  { address, flushMs }: DrillServer,
  connectDeadlineMs = Math.min(CONNECT_DEADLINE_MS + 3 * flushMs, WRITE_DEADLINE_MS),
): Promise<Client> {
  return connect(address, {
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
    // Like an unchanged client, which cannot move its session.
    failover: "reconnect",
    connectDeadlineMs,
    requestDeadlineMs: WRITE_DEADLINE_MS,
    backoff: { initialMs: RETRY_MS, maxMs: 2 * RETRY_MS },
  });
}

/**
 * One client for each member writes at a steady pace. While the operator has stopped or frozen a member, or times its
 * lag, its client counts as served by any other member.
 */
export class WriteLoad {
  readonly outages = new OutageMeter();
  /** Leaves out the clients of foreign members, and the time in which a quorum needs the vote of one. */
  readonly withoutForeign = new OutageMeter();
  /** Also leaves out the time in which the ensemble waits for an absent voter. */
  readonly withoutWait = new OutageMeter();
  /** Also leaves out the time in which a member is halted. */
  readonly withoutHalt = new OutageMeter();
  readonly #meters = [this.outages, this.withoutForeign, this.withoutWait, this.withoutHalt];
  readonly #ledger: WriteLedger;
  readonly #intervalMs: number;
  readonly #writers = new Map<DrillServer, Promise<void>>();
  readonly #served = new Set<DrillServer>();
  #lagging: DrillServer | undefined;
  #isRunning = false;

  constructor(ledger: WriteLedger, intervalMs: number) {
    setInterval(() => this.#markExcused(), RETRY_MS).unref();
    this.#ledger = ledger;
    this.#intervalMs = intervalMs;
  }

  get isRunning(): boolean {
    return this.#isRunning;
  }

  /** Whether the client of every server has had a write acknowledged. */
  get hasReachedAll(): boolean {
    return [...this.#writers.keys()].every((server) => this.#served.has(server));
  }

  /** The longest time without any acknowledged write while the load was running, including the current one. */
  get longestOutageMs(): number {
    return this.outages.read(performance.now()).longestOutageMs;
  }

  /** Starts the load, or extends it to more servers. */
  resume(servers: Iterable<DrillServer>): void {
    const wasRunning = this.#isRunning;
    this.#isRunning = true;
    for (const server of servers) {
      if (this.#writers.has(server)) continue;
      this.#writers.set(server, this.#write(server));
      // If the next write started the measurement, chance would decide whether an outage that follows at once counts.
      for (const meter of this.#meters) meter.markClient(performance.now(), server.id);
    }
    if (!wasRunning) this.#mark(this.#meters);
  }

  /** Resolves when no write is under way. */
  async pause(): Promise<void> {
    this.#isRunning = false;
    for (const meter of this.#meters) meter.pause(performance.now());
    await Promise.all(this.#writers.values());
    this.#writers.clear();
  }

  /**
   * Returns the time of steps that make a member lag and then wait for it. That replaces the outage of its client,
   * which is the same lag less a random part: the client's last write ends anywhere within the write deadline.
   */
  async timeLag(server: DrillServer, steps: () => Promise<void>): Promise<number> {
    const startMs = performance.now();
    this.#lagging = server;
    await steps().finally(() => (this.#lagging = undefined));
    return performance.now() - startMs;
  }

  #mark(meters: readonly OutageMeter[], isServed: (server: DrillServer) => boolean = () => true): void {
    if (!this.#isRunning) return;
    const ids = [...this.#writers.keys()].filter(isServed).map(({ id }) => id);
    for (const meter of meters) meter.mark(performance.now(), ids);
  }

  #markExcused(): void {
    const members = [...this.#writers.keys()].filter(({ isMember }) => isMember);
    if (needsForeignVote(members)) this.#mark([this.withoutForeign, this.withoutWait, this.withoutHalt]);
    if (waitsForVoter(members)) this.#mark([this.withoutWait, this.withoutHalt]);
    if (members.some(({ isHalted }) => isHalted)) this.#mark([this.withoutHalt]);
  }

  async #write(server: DrillServer): Promise<void> {
    let client: Client | undefined;
    const disconnect = async (): Promise<void> => {
      await client?.close({ session: "keep" });
      client = undefined;
    };
    while (this.#isRunning) {
      try {
        if (!server.isMember || !server.isRunning || client?.state !== "connected") await disconnect();
        if (server.isMember && server.isRunning) {
          client ??= await connectTo(server);
          await this.#ledger.write(client, "load");
          this.#served.add(server);
          const isExcused = (each: DrillServer): boolean =>
            !each.isMember || !isActive(each) || each === this.#lagging;
          this.#mark(this.#meters, (each) => each === server || isExcused(each));
          this.#mark([this.withoutForeign, this.withoutWait, this.withoutHalt], ({ isForeign }) => isForeign);
        }
        await sleep(client === undefined ? RETRY_MS : this.#intervalMs);
      } catch (error) {
        if (!(error instanceof ZooKeeperError)) throw error;
        await disconnect();
        await sleep(RETRY_MS);
      }
    }
    await disconnect();
  }
}
