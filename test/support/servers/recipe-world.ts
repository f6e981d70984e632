import { type Client, type ConnectOptions, connect } from "../../../src/client/index.ts";
import {
  type FaultProxy,
  startFaultProxy,
  startTestServer,
  type TestServer,
} from "../../../src/testing/index.ts";

/** An in-memory server, a fault proxy in front of it, and any number of direct or proxied clients. */
export class RecipeWorld implements AsyncDisposable {
  readonly server: TestServer;
  readonly proxy: FaultProxy;
  readonly #clients: Client[] = [];
  readonly #proxied: Client[] = [];

  private constructor(server: TestServer, proxy: FaultProxy) {
    this.server = server;
    this.proxy = proxy;
  }

  static async start(): Promise<RecipeWorld> {
    const server = await startTestServer({ settings: { extendedTypesEnabled: "true" } });
    return new RecipeWorld(server, await startFaultProxy({ target: server.connectString }));
  }

  /** A client that connects directly to the server. */
  client(options: ConnectOptions = {}): Promise<Client> {
    return this.#open(this.server.connectString, options);
  }

  /** A client that is connected through the proxy. */
  async faulty(options: ConnectOptions = {}): Promise<Client> {
    const client = await this.#open(this.proxy.connectString, options);
    this.#proxied.push(client);
    return client;
  }

  async #open(address: string, options: ConnectOptions): Promise<Client> {
    const backoff = { initialMs: 5, maxMs: 20 };
    const client = await connect(address, { sessionTimeoutMs: 10_000, backoff, ...options });
    this.#clients.push(client);
    return client;
  }

  /** Removes the proxy's faults, cuts its connections, and resolves when its clients have connected again. */
  async reconnect(isCancelled: () => boolean): Promise<void> {
    // A client's state alone does not tell, because it stays "connected" until the client notices the cut.
    const accepted = this.proxy.acceptedCount + this.#proxied.length;
    this.proxy.heal();
    this.proxy.cut();
    const isConnected = (): boolean =>
      this.proxy.acceptedCount >= accepted && this.#proxied.every(({ state }) => state === "connected");
    await eventually(() => isCancelled() || isConnected());
  }

  async expire(client: Client): Promise<void> {
    const expired = client.when("expired");
    await this.server.expireSession(client.session!.id);
    await expired;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.proxy.heal();
    await Promise.all(this.#clients.map((client) => client.close()));
    await this.proxy.close();
    await this.server.close();
  }
}

/** Resolves when `isTrue` holds, checking after every event-loop turn. The test's own timeout is the deadline. */
export async function eventually(isTrue: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await isTrue())) await new Promise((resolve) => setImmediate(resolve));
}

/** The znode's number of children, or 0 if it does not exist. */
export async function childCount(client: Client, path: string): Promise<number> {
  return (await client.exists(path))?.numChildren ?? 0;
}
