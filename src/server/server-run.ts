import type { AdminView } from "../admin/admin-view.ts";
import { decodeText } from "../base/decode-text.ts";
import { DiskError } from "../base/ports.ts";
import type { Config } from "../config/config.ts";
import type { ClientEndpoint } from "../core/access/port-policy.ts";
import { zxidText } from "../protocol/zxid.ts";
import { recordStandaloneStart } from "../storage/directory/safety-record.ts";
import { diskAdvice } from "../storage/disk-errors.ts";
import type { TlsAcceptor } from "../transport/tls/tls-acceptor.ts";
import type { AssembledServer } from "./assembled-server.ts";
import { BackgroundServices } from "./background-services.ts";
import { drainClients, needsDrain } from "./clients/client-drain.ts";
import { ClientPort } from "./clients/client-port.ts";
import { type OpenStorage, openStorage } from "./disk/open-storage.ts";
import type { prepareMember } from "./ensemble/member-start.ts";
import { Observability } from "./observability/observability.ts";
import { ServerMetrics } from "./observability/server-metrics.ts";
import { Timeline } from "./observability/timeline.ts";
import { PendingSteps } from "./pending-steps.ts";
import type { RunningServer } from "./running-server.ts";
import type { ServerContext, SystemPorts } from "./server-context.ts";
import { finishClients, hasMovableSessions, letSessionsLeave, shutdownLimitMs } from "./shutdown.ts";
import { connectStandalone } from "./standalone.ts";
import { ExitCode, ServerFailure } from "./startup/exit-code.ts";
import { openPortsLine } from "./startup/open-ports.ts";
import { within } from "./timers.ts";

/** What a running server gets from its composition root. */
export interface ServerSystem extends SystemPorts {
  /** Only a member of an ensemble needs this. A standalone server starts sooner without loading its code. */
  readonly prepareMember?: typeof prepareMember | undefined;
  /** Called before the server accepts clients. */
  readonly assembled?: (server: AssembledServer) => void;
}

/** How long a failed server may take to release its resources, in ms. */
const FAIL_MAX_MS = 1_000;

/**
 * - `starting`: the data is recovered, but no client is served yet
 * - `serving`
 * - `stopping`: accepted requests are completed, and new ones are not read
 * - `ended`: the server was closed by {@link RunningServer.close}, or has failed
 */
type State = "starting" | "serving" | "stopping" | "ended";

/** The life cycle of a standalone server or a member of an ensemble. */
export class ServerRun implements RunningServer {
  readonly ended: Promise<ServerFailure | undefined>;
  readonly #observability: Observability;
  readonly #server: AssembledServer;
  readonly #clientPort: ClientPort;
  readonly #securePort: ClientPort;
  readonly #services: BackgroundServices;
  readonly #pending = new PendingSteps();
  #resolveEnded: (failure: ServerFailure | undefined) => void = () => {};
  #state: State = "starting";
  #ready: Promise<void> = Promise.resolve();

  /**
   * Locks the data directory and recovers the data.
   *
   * @throws {@link StartRejectedError}, {@link ServerFailure} or DiskError, after releasing the directory
   */
  static async recover(config: Config, system: ServerSystem): Promise<ServerRun> {
    const metrics = new ServerMetrics();
    const storage = await openStorage(config, system, metrics.storage);
    try {
      const isMember = config.ensemble.isDistributed;
      if (!isMember) {
        rejectUnconfirmedEmpty(storage);
        await recordStandaloneStart(system.disk, storage.directory.snapDir, storage.recovered.lastZxid);
      }
      const connect = isMember ? await system.prepareMember!(config, system, storage) : connectStandalone;
      const configText = await readConfigText(config, system);
      const ephemeralCount = storage.database.tree.ephemeralCount;
      const server = new ServerRun({ config, ports: system, storage, metrics, configText }, connect);
      system.assembled?.(server.#server);
      // A standalone machine removes orphaned ephemerals without a txn. A snapshot must record that, or the next
      // recovery would replay the log on a different tree than it was written for.
      const hasChanged = storage.database.tree.ephemeralCount !== ephemeralCount;
      const { snapshots } = server.#server;
      if (hasChanged) snapshots.start();
      // Every start adds a log file. A member cannot write its tree before a leader has confirmed it.
      else if (!isMember) snapshots.startIfOverdue();
      if (hasChanged || !isMember) await server.#awaitSnapshot();
      storage.releaseDatabase();
      return server;
    } catch (error) {
      await storage.directory.release();
      throw error;
    }
  }

  private constructor(
    recovered: Pick<ServerContext, "config" | "ports" | "storage" | "metrics" | "configText">,
    connect: (context: ServerContext) => AssembledServer,
  ) {
    const { ports, storage } = recovered;
    this.ended = new Promise((resolve) => {
      this.#resolveEnded = resolve;
    });
    const timeline = new Timeline(ports.clock);
    timeline.add("start", "info", `The server started at zxid ${zxidText(storage.recovered.lastZxid)}`);
    const server = connect({
      ...recovered,
      timeline,
      isRunning: () => this.#state === "serving",
      clientPort: () => this.clientPort,
      securePort: () => this.secureClientPort,
      endpoints: () => this.#endpoints(),
      clientsMoved: (to) => this.#clientPort.move(to),
      failed: (exitCode, what, error) => this.#fail(exitCode, what, error),
    });
    this.#server = server;
    this.#clientPort = new ClientPort(server, true);
    this.#securePort = new ClientPort(server, false);
    this.#observability = new Observability({ ...server, disks: () => this.#services.diskSpace });
    this.#services = new BackgroundServices({ ...server, metricsPage: () => this.#observability.page() });
  }

  get metricsPort(): number | null {
    return this.#observability.ports.http;
  }

  get secureMetricsPort(): number | null {
    return this.#observability.ports.https;
  }

  get view(): AdminView {
    return this.#server.view;
  }

  get unfedMetrics(): readonly string[] {
    return this.#server.metrics.registry.unconnected();
  }

  get clientPort(): number | null {
    return this.#clientPort.bound?.port ?? null;
  }

  get secureClientPort(): number | null {
    return this.#securePort.bound?.port ?? null;
  }

  get adminPort(): number | null {
    return this.#services.adminPort;
  }

  /**
   * Opens the ports, and then starts the services that clients need not wait for.
   *
   * @param clientTls for the client ports that use TLS
   */
  async listen(clientTls?: TlsAcceptor): Promise<void> {
    const { config, ports, storage, metrics, replica, audit, ensemble } = this.#server;
    const { clients } = config;
    const { log } = ports;
    metrics.observeRequests(await this.#observability.open());
    await ensemble?.begin();
    // The server has failed if it could not bind the election port.
    if (this.#state === "ended") throw (await this.ended)!;
    replica.start();
    this.#state = "serving";
    const unifiedTls = clients.isPortUnified ? clientTls : undefined;
    if (clients.port !== null)
      await this.#clientPort.open({ host: clients.address, port: clients.port }, unifiedTls);
    if (clients.securePort !== null)
      await this.#securePort.open({ host: clients.secureAddress, port: clients.securePort }, clientTls);
    const { host = null, port = null } = this.#clientPort.bound ?? {};
    const securePort = this.secureClientPort ?? undefined;
    const zxid = zxidText(storage.recovered.lastZxid);
    const what = ensemble === undefined ? "serving clients" : "listening for clients";
    const sid = ensemble === undefined ? undefined : config.files.serverId;
    if (port !== null || securePort !== undefined)
      log.info({ sid, address: host, port, securePort, zxid }, what);
    else log.warn({ sid, zxid }, "running, but no client can connect: clientPort is not set");
    if (config.audit.isEnabled) audit.server("serverStart", "success");
    this.#ready = this.#services.start().then(() => {
      if (this.#state === "serving") log.info({}, openPortsLine(config, this));
    });
  }

  async ready(): Promise<void> {
    await this.#ready;
  }

  async close(): Promise<void> {
    if (this.#state === "stopping" || this.#state === "ended") {
      await this.ended;
      return;
    }
    this.#state = "stopping";
    const { config, ports, gateway, replica } = this.#server;
    const limitMs = shutdownLimitMs(config);
    if (await within(ports.timer, limitMs, this.#shutDown())) return;
    // Every acknowledged write is durable, so the remaining steps can be abandoned as in a crash.
    replica.stop();
    gateway.destroyAll();
    const waitingFor = [...this.#pending.names, ...this.#services.stopping.names].join(", ") || undefined;
    ports.log.warn({ limitMs, waitingFor }, "the shutdown has reached its deadline, and waits no longer");
    this.#end(undefined);
  }

  async #shutDown(): Promise<void> {
    const { config, ports, gateway, replica, closeLog, snapshots, audit, ensemble } = this.#server;
    snapshots.stopWaiting();
    if (config.audit.isEnabled) audit.server("serverStop", "invoked");
    const { shutdownTimeoutMs } = config.requests;
    const drainedMs = needsDrain(this.#server)
      ? await drainClients(this.#server, ports, shutdownTimeoutMs)
      : 0;
    const stopped = Promise.all([this.#clientPort.stop(), this.#securePort.stop()]);
    if (hasMovableSessions(this.#server)) await letSessionsLeave(this.#server, ports);
    for (const { id } of gateway.connections()) gateway.setLeaving(id, true);
    await stopped;
    await finishClients(this.#server, ports, shutdownTimeoutMs - drainedMs);
    replica.stop();
    await this.#pending.track("the ensemble's files and links", ensemble?.end());
    try {
      await this.#pending.track("the transaction log", closeLog());
    } catch (error) {
      this.#fail(ExitCode.unexpected, "the transaction log cannot be closed", error);
      await this.ended;
      return;
    }
    await this.#release();
    this.#end(undefined);
  }

  /** Releases all resources after a failed start. */
  async abandon(): Promise<void> {
    if (this.#state === "ended") return;
    this.#state = "ended";
    this.#server.replica.stop();
    await this.#server.closeLog();
    await this.#release();
    this.#end(undefined);
  }

  #endpoints(): ClientEndpoint[] {
    return [this.#clientPort, this.#securePort].flatMap((port) =>
      port.bound === null ? [] : [{ host: port.bound.host, isSecure: port === this.#securePort }],
    );
  }

  async #awaitSnapshot(): Promise<void> {
    await this.#server.snapshots.idle();
    if (this.#state === "ended") throw (await this.ended)!;
  }

  /**
   * Stops a failed server at once, without acknowledging anything that is not durable. {@link ended} resolves soon,
   * even if the disk hangs.
   */
  #fail(exitCode: ExitCode, what: string, error: unknown): void {
    if (this.#state === "ended") return;
    this.#state = "ended";
    const { ports, metrics, replica, gateway } = this.#server;
    metrics.unrecoverable.add(1);
    replica.stop();
    gateway.destroyAll();
    const detail = error instanceof Error ? error.message : String(error);
    const failure = new ServerFailure(exitCode, `${what}: ${detail}${adviceAfter(error)}`, error);
    const released = this.#release().catch(() => {});
    void within(ports.timer, FAIL_MAX_MS, released).then(() => this.#end(failure));
  }

  async #release(): Promise<void> {
    // This comes first, because the tree of a failed server must not be written.
    this.#server.snapshots.stopWaiting();
    await Promise.all([
      this.#clientPort.stop(),
      this.#securePort.stop(),
      this.#observability.close(),
      this.#server.ensemble?.end(),
      this.#server.tickets.close(),
      this.#server.feed.ifLoaded().then((feed) => feed?.hub.close()),
      this.#ready.then(() => this.#services.stop()),
    ]);
    this.#server.waits.flush();
    await this.#pending.track("a snapshot", this.#server.snapshots.idle());
    await this.#pending.track("the directory lock", this.#server.storage.directory.release());
  }

  #end(failure: ServerFailure | undefined): void {
    this.#state = "ended";
    this.#resolveEnded(failure);
  }
}

/** Returns advice for the operator if the error comes from a disk. */
function adviceAfter(error: unknown): string {
  if (!(error instanceof DiskError)) return "";
  return `. ${diskAdvice(error.code) ?? "Check the disk"}, then start the server again`;
}

/** With `db.autocreate=false`, an empty directory probably means that a volume is not mounted. */
function rejectUnconfirmedEmpty({ recovered, directory }: OpenStorage): void {
  if (recovered.origin !== "untrusted-empty") return;
  throw new ServerFailure(
    ExitCode.dataDirInaccessible,
    `${directory.snapDir} holds no data, and db.autocreate=false forbids starting with an empty database: ` +
      `restore the data, or create the empty file ${directory.dataLogDir}/initialize to confirm that there is none`,
  );
}

/** Reads the text for the command `initial_configuration`. An unreadable file does not prevent the start. */
async function readConfigText({ files }: Config, { disk }: ServerSystem): Promise<string | null> {
  if (files.configFile === null) return null;
  try {
    return decodeText(await disk.readFile(files.configFile));
  } catch {
    return null;
  }
}
