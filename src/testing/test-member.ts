import { Buffer } from "node:buffer";
import type { ServerState } from "../admin/admin-view.ts";
import { rejectSurplus } from "../base/arguments/index.ts";
import type { Log } from "../base/ports.ts";
import type { Client, ConnectOptions } from "../client/index.ts";
import { readFileOnDisk } from "../config/load.ts";
import { OracleFile } from "../server/ensemble/oracle-file.ts";
import type { RunningServer } from "../server/running-server.ts";
import { SILENT_LOG, startServer } from "../server/start-server.ts";
import { createNodeDisk } from "../storage/node-disk.ts";
import { aLog, withAllLevels } from "./argument-schemas.ts";
import { ClientSide } from "./client-side.ts";
import type { Lifetime } from "./lifetime.ts";
import { MemoryDisk } from "./memory-disk.ts";
import type { MemoryNetwork } from "./memory-network.ts";
import { ObservedDisk } from "./observed-disk.ts";
import { RestartableServer } from "./restartable-server.ts";
import type { TestClients } from "./test-clients.ts";
import { ensembleEntriesOf, hostOf, type TestEnsembleOptions } from "./test-ensemble-options.ts";
import { testConfig } from "./test-settings.ts";
import type { TestTime } from "./test-time.ts";

/** What the members of a test ensemble share. */
export interface MemberEnvironment {
  readonly options: TestEnsembleOptions;
  readonly time: TestTime;
  readonly network: MemoryNetwork;
  /** Client ports on 127.0.0.1, by server id. */
  readonly ports: ReadonlyMap<number, number>;
  readonly life: Lifetime;
  readonly clients: TestClients;
}

/** One server of a {@link TestEnsemble}. */
export class TestMember {
  /** The server id: the N of `server.N`. */
  readonly sid: number;
  readonly #dataDir: string;
  /** @internal */
  readonly disk: ObservedDisk;
  readonly #environment: MemberEnvironment;
  readonly #side = new ClientSide();
  readonly #server: RestartableServer;
  #oraclePath: string | null = null;

  /** @internal */
  constructor(sid: number, dataDir: string, environment: MemberEnvironment) {
    this.sid = sid;
    this.#dataDir = dataDir;
    this.#environment = environment;
    this.#server = new RestartableServer(environment.life, () => this.#launch());
    this.disk = new ObservedDisk(
      environment.options.storage === "disk" ? createNodeDisk() : new MemoryDisk(),
    );
  }

  /** The client port on 127.0.0.1; the same through all restarts. */
  get port(): number {
    return this.#environment.ports.get(this.sid)!;
  }

  /** The connect string for only this server: `127.0.0.1:port`. */
  get connectString(): string {
    return `127.0.0.1:${this.port}`;
  }

  /** Whether it is started and has not been stopped. */
  get isRunning(): boolean {
    return this.#server.running !== undefined;
  }

  /**
   * The server's current role: "leader", "follower", "observer" or "read-only". It is null if the server is stopped or
   * has no leader.
   */
  get role(): Exclude<ServerState, "standalone"> | null {
    const view = this.#server.running?.view;
    const state = view?.isServing() ? view.serverState() : "standalone";
    return state === "standalone" ? null : state;
  }

  /** The id of the leader according to this server, or null if it knows of none. */
  get leaderSid(): number | null {
    const sid = this.#server.running?.view.quorum()?.leaderId ?? -1;
    return sid < 0 ? null : sid;
  }

  /** The zxid of the last applied transaction, or 0 while the server is not serving. */
  get lastZxid(): number {
    return this.role === null ? 0 : this.#server.running!.view.statistics().lastProcessedZxid;
  }

  /** The number of open client connections. */
  get connectionCount(): number {
    return this.#side.connectionCount;
  }

  /** Resolves with a client that connects only to this server. Closing the ensemble also closes the client. */
  connect(options?: ConnectOptions): Promise<Client> {
    return (
      rejectSurplus("connect", arguments, 1) ?? this.#environment.clients.connect(this.connectString, options)
    );
  }

  /** Drops all client connections. Clients keep their sessions if they reconnect in time, to any server. */
  async dropConnections(): Promise<void> {
    const holdTime = this.#environment.options.settings?.["leaderChange.holdTime"] ?? 0;
    await this.#side.dropAll(Number.parseFloat(String(holdTime)) > 0);
  }

  /** @internal Holds back client frames (false), or delivers them again (true). */
  hearClients(isReceiving: boolean): void {
    if (isReceiving) this.#side.releaseFrames();
    else this.#side.holdFrames();
  }

  /** @internal Whether the file of `oraclePath` allows this server to work alone. */
  async hasGrant(): Promise<boolean> {
    return (
      this.#oraclePath !== null && (await new OracleFile(this.#oraclePath, this.disk, SILENT_LOG).isGranted())
    );
  }

  /** @internal Starts the server with the data on its disk. */
  start(): Promise<void> {
    return this.#server.start();
  }

  /** @internal Stops the server gracefully. */
  stop(): Promise<void> {
    return this.#server.stop();
  }

  /** @internal Stops the server gracefully if it is running, then starts it. */
  restart(): Promise<void> {
    return this.#server.restart();
  }

  /** @internal Simulates a crash: the server stops replying to clients and peers at once. Data on its disk is kept. */
  kill(): Promise<void> {
    return this.#server.stop(async (server) => {
      const abandoned = server.abandon();
      this.#environment.network.crash(hostOf(this.sid));
      await this.#side.dropAll();
      await abandoned;
    });
  }

  async #launch(): Promise<RunningServer> {
    const { options, ports, network, time } = this.#environment;
    const entries = ensembleEntriesOf(options, this.#dataDir, ports);
    const config = testConfig(entries, (path) =>
      path.endsWith("/myid") ? Buffer.from(`${this.sid}\n`) : readFileOnDisk(path),
    );
    this.#oraclePath = config.ensemble.oraclePath;
    const log: Log | undefined = options.log?.(this.sid);
    if (log !== undefined) aLog.check(log, "startTestEnsemble", `what log(${this.sid}) returns`);
    return await startServer(config, {
      disk: this.disk,
      clock: time,
      timer: time,
      network: network.at(hostOf(this.sid)),
      listen: this.#side.listen,
      ...(log === undefined ? {} : { log: withAllLevels(log) }),
    });
  }
}
