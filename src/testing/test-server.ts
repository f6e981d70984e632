import { checkNoSurplus, rejectSurplus } from "../base/arguments/index.ts";
import type { Client, ConnectOptions } from "../client/index.ts";
import { nodeClock } from "../server/node-ports.ts";
import type { RunningServer } from "../server/running-server.ts";
import { startServer } from "../server/start-server.ts";
import { WAIT_MS_MAX } from "../storage/log/group-commit.ts";
import { createNodeDisk } from "../storage/node-disk.ts";
import { type SessionIdLike, sessionIdOf, withAllLevels } from "./argument-schemas.ts";
import { ClientSide } from "./client-side.ts";
import { type Duration, durationMs } from "./duration.ts";
import { endSession } from "./end-session.ts";
import { Lifetime } from "./lifetime.ts";
import { MemoryDisk } from "./memory-disk.ts";
import { ObservedDisk } from "./observed-disk.ts";
import { RestartableServer } from "./restartable-server.ts";
import { settle } from "./settle.ts";
import { temporaryDirectory } from "./temporary-directory.ts";
import { TestClients } from "./test-clients.ts";
import { entriesOf, readOptions, type TestServerOptions } from "./test-server-options.ts";
import { testConfig } from "./test-settings.ts";
import { TestTime } from "./test-time.ts";

const HOST = "127.0.0.1";
const MEMORY_DIRECTORY = "/data";
/** Limits how long {@link TestServer.advanceClock} waits for a server that stays busy. See {@link settle}. */
const ROUNDS_MAX = 5_000;

/** Where a test server keeps its data. */
interface TestStorage {
  readonly disk: ObservedDisk;
  readonly dataDir: string;
  remove(): Promise<void>;
}

/**
 * A complete ZooKeeper server that runs in this process and works with any client. A test can also pause it, expire its
 * sessions and advance its clock. Create one with {@link startTestServer}.
 */
export class TestServer implements AsyncDisposable {
  readonly #options: TestServerOptions;
  readonly #storage: TestStorage;
  readonly #time = new TestTime(nodeClock);
  readonly #life = new Lifetime("test server", "startTestServer");
  readonly #clients = new TestClients(this.#life);
  readonly #side = new ClientSide();
  readonly #server = new RestartableServer(this.#life, () => this.#launch());
  #port: number;

  /** @internal */
  constructor(options: TestServerOptions, storage: TestStorage) {
    this.#options = options;
    this.#storage = storage;
    this.#port = Number(options.port ?? 0);
  }

  /** The port on 127.0.0.1; the same through all restarts. */
  get port(): number {
    return this.#port;
  }

  /** The server's connect string: `127.0.0.1:port`. */
  get connectString(): string {
    return `${HOST}:${this.#port}`;
  }

  /** The number of open client connections. */
  get connectionCount(): number {
    return this.#side.connectionCount;
  }

  /**
   * The server's wall-clock time in milliseconds since 1970, including time added by {@link advanceClock}. Compare a
   * znode's ctime and mtime with this value.
   */
  get wallMs(): number {
    return this.#time.now().wallMs;
  }

  /** The data directory, or null with in-memory storage. */
  get dataDir(): string | null {
    return this.#options.storage === "disk" ? this.#storage.dataDir : null;
  }

  /** Resolves with a client connected to this server. Closing the server also closes the client. */
  connect(options?: ConnectOptions): Promise<Client> {
    return rejectSurplus("connect", arguments, 1) ?? this.#clients.connect(this.connectString, options);
  }

  /**
   * Expires a session as if it had timed out, and resolves once its ephemeral znodes are deleted. The client's
   * connection breaks, and it learns of the expiry when it reconnects.
   * @param id `client.session.id`, or another client library's session id as a bigint or 8 bytes
   * @throws Error if the server has no such session
   */
  async expireSession(id: SessionIdLike): Promise<void> {
    this.#life.check("expireSession");
    await endSession(HOST, this.#port, sessionIdOf(id, "expireSession"));
  }

  /** Drops all client connections. Clients keep their sessions if they reconnect in time. */
  async dropConnections(): Promise<void> {
    await this.#side.dropAll();
  }

  /**
   * Freezes the server, as if its process had stalled. Connections stay open and new ones are accepted, but nothing is
   * served until {@link resume}. The clock keeps running.
   */
  pause(): void {
    if (this.#life.hasEnded) return;
    this.#time.stop();
    this.#side.stop();
  }

  /** Ends a {@link pause}. Queued requests are served, and sessions that timed out in the meantime expire. */
  resume(): void {
    this.#time.go();
    this.#side.go();
  }

  /** Stops the server gracefully: it finishes the accepted requests and closes its port. The data is kept. */
  async stop(): Promise<void> {
    this.resume();
    await this.#server.stop();
  }

  /** Starts the server again after {@link stop}, with the same data and port. Does nothing if it is running. */
  async start(): Promise<void> {
    await this.#server.start();
  }

  /** Stops and starts the server. Connections are dropped, but sessions, znodes and the clock are kept. */
  async restart(): Promise<void> {
    this.resume();
    await this.#server.restart();
  }

  /**
   * Advances the server's clock in one jump. To the server, every client was silent for that time, so even connected
   * clients' sessions expire, up to a tick (500 ms) after their timeout. Expired TTL znodes and empty containers are
   * deleted. Resolves once all of that has happened.
   * @param duration milliseconds, or a string such as `"30s"` or `"5m"`
   */
  async advanceClock(duration: Duration): Promise<void> {
    this.#time.advance(durationMs(duration, "advanceClock"));
    if (!this.#time.isStopped) await settle(this.#time, [this.#storage.disk], ROUNDS_MAX, WAIT_MS_MAX);
  }

  /**
   * Closes the clients created by {@link connect}, stops the server and deletes its data, unless `dataDir` was given.
   * Afterwards `connect` and `expireSession` fail with a MisuseError, until `start` or `restart` starts it again.
   */
  close(): Promise<void> {
    return this.#life.end(async () => {
      this.resume();
      await this.#clients.close();
      await this.#server.stop();
      await this.#storage.remove();
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #launch(): Promise<RunningServer> {
    const { disk, dataDir } = this.#storage;
    const { log } = this.#options;
    const server = await startServer(testConfig(entriesOf(this.#options, dataDir, this.#port)), {
      disk,
      clock: this.#time,
      timer: this.#time,
      listen: this.#side.listen,
      ...(log === undefined ? {} : { log: withAllLevels(log) }),
    });
    this.#port = server.clientPort!;
    return server;
  }
}

/**
 * Starts a server in this process and resolves once it is listening, which takes milliseconds. By default the server is
 * empty and uses a free port.
 *
 * @example
 * ```ts
 * await using zk = await startTestServer();
 * const client = await zk.connect();
 * await zk.expireSession(client.session!.id);
 * ```
 *
 * @throws MisuseError if an option is invalid, or a setting is unknown or not allowed here
 * @throws ConfigError if a setting has an invalid value
 * @throws ServerFailure if the server cannot start
 */
export async function startTestServer(options?: TestServerOptions): Promise<TestServer> {
  checkNoSurplus("startTestServer", arguments, 1);
  const complete = readOptions(options);
  const storage = await openStorage(complete);
  const server = new TestServer(complete, storage);
  try {
    await server.start();
  } catch (error) {
    await storage.remove();
    throw error;
  }
  return server;
}

async function openStorage({ storage, dataDir }: TestServerOptions): Promise<TestStorage> {
  const isMemory = storage !== "disk";
  const disk = new ObservedDisk(isMemory ? new MemoryDisk() : createNodeDisk());
  if (isMemory) return { disk, dataDir: MEMORY_DIRECTORY, remove: async () => undefined };
  if (dataDir !== undefined) return { disk, dataDir, remove: async () => undefined };
  const { path, remove } = await temporaryDirectory();
  return { disk, dataDir: path, remove };
}
