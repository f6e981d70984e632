import { nextTick } from "../base/real-time.ts";
import { type ClientTime, connectBy } from "../client/connect.ts";
import type { Client, ConnectOptions } from "../client/index.ts";
import { CONNECT } from "../client/options.ts";
import { nodeClock } from "../server/node-ports.ts";
import type { Lifetime } from "./lifetime.ts";
import { TestTime } from "./test-time.ts";

/** Tracks the clients that a test server or ensemble hands out, and closes them with it, even while they connect. */
export class TestClients {
  readonly #life: Lifetime;
  readonly #clients = new Set<Promise<Client>>();

  constructor(life: Lifetime) {
    this.#life = life;
  }

  /**
   * Connects a client and tracks it. Errors from `connect` are passed on.
   * @throws MisuseError if the servers are closed before or during the attempt
   */
  connect(servers: string, options: ConnectOptions | undefined): Promise<Client> {
    const client = this.#connect(servers, options);
    this.#clients.add(client);
    return client;
  }

  async close(): Promise<void> {
    const clients = await Promise.allSettled(this.#clients);
    await Promise.all(clients.map((it) => (it.status === "fulfilled" ? it.value.close() : undefined)));
  }

  async #connect(servers: string, options: ConnectOptions | undefined): Promise<Client> {
    this.#life.check("connect");
    const provided = CONNECT.validate(options, "connect");
    const signals = [this.#life.signal, provided.signal].filter((signal) => signal !== undefined);
    try {
      return await connectForTest(servers, { ...provided, signal: AbortSignal.any(signals) });
    } catch (error) {
      this.#life.check("connect");
      throw error;
    }
  }
}

/**
 * Connects a client that uses real timers, so it reconnects and keeps its session even if the test framework fakes
 * timers. Clients that the application opens itself use the application's timers. As with test servers, time during
 * which this process is stalled does not count.
 */
function connectForTest(servers: string, options?: ConnectOptions): Promise<Client> {
  const time = new TestTime(nodeClock);
  const real: ClientTime = {
    clock: time,
    timer: { after: (ms, callback) => time.after(ms, callback), soon: nextTick },
  };
  return connectBy(real, servers, options);
}
