import { setTimeout as sleep } from "node:timers/promises";
import { type Client, connect, ZooKeeperError } from "../../../src/client/index.ts";
import type { DrillServer } from "../site/drill-server.ts";
import type { WriteLedger } from "./ledger.ts";

/** Long enough that no abandoned session expires during a drill, which would be a txn while the load is paused. */
const SESSION_TIMEOUT_MS = 3_600_000;
const WRITE_DEADLINE_MS = 10_000;
const CONNECT_DEADLINE_MS = 2000;
const RETRY_MS = 200;

/** Opens a new session on one server. Unlike an old client, it accepts a server whose zxid has gone backwards. */
export function connectTo(
  { address }: DrillServer,
  connectDeadlineMs = CONNECT_DEADLINE_MS,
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

/** The longest time between two events, not counting pauses. */
class LongestGap {
  #lastMs: number | undefined;
  #longestMs = 0;

  get ms(): number {
    return Math.max(this.#longestMs, this.#lastMs === undefined ? 0 : performance.now() - this.#lastMs);
  }

  mark(isPaused = false): void {
    this.#longestMs = this.ms;
    this.#lastMs = isPaused ? undefined : performance.now();
  }
}

/** One client for each member writes at a steady pace. There is service whenever any of them is acknowledged. */
export class WriteLoad {
  readonly #ledger: WriteLedger;
  readonly #intervalMs: number;
  readonly #writers = new Map<DrillServer, Promise<void>>();
  #isRunning = false;
  readonly #outage = new LongestGap();
  readonly #unexcusedOutage = new LongestGap();

  constructor(ledger: WriteLedger, intervalMs: number, isExcused: () => boolean) {
    setInterval(() => this.#isRunning && isExcused() && this.#unexcusedOutage.mark(), RETRY_MS).unref();
    this.#ledger = ledger;
    this.#intervalMs = intervalMs;
  }

  get isRunning(): boolean {
    return this.#isRunning;
  }

  /** The longest time without an acknowledged write while the load was running, including the current one. */
  get longestOutageMs(): number {
    return this.#outage.ms;
  }

  /** The same, without the times that were excused. */
  get longestUnexcusedOutageMs(): number {
    return this.#unexcusedOutage.ms;
  }

  #mark(): void {
    for (const gap of [this.#outage, this.#unexcusedOutage]) gap.mark(!this.#isRunning);
  }

  /** Starts the load, or extends it to more servers. */
  resume(servers: Iterable<DrillServer>): void {
    if (!this.#isRunning) {
      this.#isRunning = true;
      this.#mark();
    }
    for (const server of servers)
      if (!this.#writers.has(server)) this.#writers.set(server, this.#write(server));
  }

  /** Resolves when no write is under way. */
  async pause(): Promise<void> {
    this.#isRunning = false;
    this.#mark();
    await Promise.all(this.#writers.values());
    this.#writers.clear();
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
          this.#mark();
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
