import type { Log, Network } from "../base/ports.ts";
import type { Config } from "../config/config.ts";
import type { ServerStats } from "../core/pipeline/accounting/server-stats.ts";
import type { Input } from "../core/ready.ts";
import { type Zxid, zxidText } from "../protocol/zxid.ts";
import type { CommandWords } from "../transport/client-connection.ts";
import { countLocality, ServerView, type ServerViewDeps } from "./admin/server-view.ts";
import type { Restorer } from "./backup/restorer.ts";
import type { ClientAddress } from "./clients/client-port.ts";
import { commandAnswers } from "./clients/command-answers.ts";
import { Gateway } from "./clients/gateway.ts";
import { TicketChecker } from "./clients/ticket-checker.ts";
import { LogWorker } from "./disk/log-worker.ts";
import type { OpenStorage, StoragePorts } from "./disk/open-storage.ts";
import { type DatabaseServer, ServedSnapshot } from "./disk/served-snapshot.ts";
import { SnapshotWorker } from "./disk/snapshot-worker.ts";
import { LazyFeed } from "./feed/lazy-feed.ts";
import { AuditLog } from "./logging/audit-log.ts";
import { reportEvent } from "./logging/machine-log.ts";
import type { ServerMetrics } from "./observability/server-metrics.ts";
import type { Timeline } from "./observability/timeline.ts";
import type { IoHandlers } from "./replica.ts";
import { ExitCode } from "./startup/exit-code.ts";

/** The length of a four-letter word. */
const WORD_BYTES = 4;

/** The configuration, ports and storage from which a server's parts are built. */
export interface ServerFoundation {
  readonly config: Config;
  readonly ports: StoragePorts & { readonly network: Network };
  readonly storage: OpenStorage;
  readonly metrics: ServerMetrics;
  readonly timeline: Timeline;
  /** Text of the configuration file; null if there is none. */
  readonly configText: string | null;
  readonly isServing: () => boolean;
  /** The bound client port. */
  readonly clientPort: () => number | null;
  /** The bound port for clients that use TLS. */
  readonly securePort: () => number | null;
  readonly fileDescriptors: () => { readonly open: number; readonly max: number } | null;
  /** Called when a reconfiguration changes this server's client address. */
  readonly clientsMoved: (to: ClientAddress) => void;
  /** Ends the server because one of its parts has failed. */
  readonly failed: (exitCode: ExitCode, what: string, error: unknown) => void;
}

/** A server's parts, connected; nothing runs yet. */
export interface ServerParts extends ClientSide {
  readonly replica: { start(): void; stop(): void };
  readonly worker: {
    /** Records that are not durable yet. */
    readonly waiting: number;
    drained(): Promise<void>;
    close(): Promise<void>;
  };
  readonly snapshots: SnapshotWorker;
  readonly restorer: Restorer;
  /** Undefined on a standalone server. */
  readonly ensemble?: EnsembleSide;
}

/** The life cycle of a member's connections to the other servers. */
export interface EnsembleSide {
  /** Opens its ports; called before the replica starts. Rejects with a {@link ServerFailure}. */
  begin(): Promise<void>;
  /** Closes all links and ports. */
  end(): Promise<void>;
}

/** The parts that connect the machine to clients and operators. */
export interface ClientSide {
  readonly gateway: Gateway;
  readonly view: ServerView;
  readonly words: CommandWords;
  readonly audit: AuditLog;
  readonly tickets: TicketChecker;
  readonly feed: LazyFeed;
  readonly timeline: Timeline;
  /** The current machine. Each role and each restore has a new one. */
  readonly machine: ServerViewDeps["machine"];
}

/** What the client side sees of the machine. */
export interface ServedMachine
  extends Pick<ServerViewDeps, "machine" | "serverState" | "quorum" | "isServing"> {
  readonly stats: ServerStats;
  readonly step: (input: Input) => void;
}

export function connectClientSide(
  foundation: ServerFoundation,
  served: ServedMachine,
  snapshots: SnapshotWorker,
): ClientSide {
  const { config, ports, metrics } = foundation;
  const { timer, log } = ports;
  const { stats } = served;
  const audit = new AuditLog(log);
  const gateway: Gateway = new Gateway({
    step: served.step,
    answerCommand: (word, argument, connection) => commands.answer(word, argument, connection),
    dropped: () => metrics.connectionDropped(),
  });
  const view = createView(foundation, served, gateway, snapshots);
  const commands = commandAnswers({
    config,
    view,
    timer,
    log,
    count(connection, packets) {
      stats[packets]++;
      if (packets === "packetsReceived") stats.counters.bytes_received_count += WORD_BYTES;
      const asked = served.machine().connections.get(connection);
      if (asked !== undefined) asked.stats[packets]++;
    },
  });
  metrics.bind(served.machine, stats, {
    aliveConnections: () => gateway.size,
    locality: () => countLocality(gateway),
    uptimeMs: () => view.uptimeMs(),
    fileDescriptors: foundation.fileDescriptors,
  });
  return {
    gateway,
    view,
    words: commands.words,
    feed: new LazyFeed(),
    tickets: new TicketChecker(config.auth, served.step),
    audit,
    timeline: foundation.timeline,
    machine: served.machine,
  };
}

/** Returns the functions that send a Ready's output to clients and report its events. */
export function clientHandlers(
  { gateway, audit, tickets, feed, timeline }: ClientSide,
  log: Log,
): Omit<IoHandlers, "append"> {
  return {
    send: (output) => gateway.send(output),
    pauseReading: (connection) => gateway.pauseReading(connection),
    resumeReading: (connection) => gateway.resumeReading(connection),
    reportTaken: (connection) => gateway.reportTaken(connection),
    report(event) {
      if (event.kind === "ticketPresented") tickets.check(event);
      if (event.kind === "feedRequested") feed.answer(event.connection, event.body);
      reportEvent(event, log, audit);
      timeline.observe(event);
    },
  };
}

/** @param served returns the machine whose database is written, or undefined while none is serving */
export function createSnapshotWorker(
  { config, ports, storage, metrics, timeline, failed }: ServerFoundation,
  served: () => DatabaseServer | undefined,
): SnapshotWorker {
  const { recovered, snapshots } = storage;
  const { clock, timer, log } = ports;
  const isNew = recovered.origin === "new";
  return new SnapshotWorker({
    store: snapshots,
    source: () => {
      const server = served();
      return server === undefined ? undefined : new ServedSnapshot(server, served);
    },
    clock,
    timer,
    log,
    restMs: config.storage.snapshotRestMs,
    newest: isNew
      ? { zxid: recovered.lastZxid, timestampS: Math.floor(clock.now().wallMs / 1000) }
      : undefined,
    failed: (error) => failed(ExitCode.snapshotFailed, "the snapshot could not be written", error),
    observe(elapsedMs, { zxid, bytes }) {
      metrics.snapshot(elapsedMs);
      timeline.add(
        "snapshot",
        "info",
        `Wrote the snapshot ${zxidText(zxid)}: ${bytes} bytes in ${elapsedMs} ms`,
      );
    },
  });
}

export function createLogWorker(
  { config, ports, metrics, failed }: ServerFoundation,
  { log, policy }: Pick<OpenStorage, "log" | "policy">,
  snapshots: SnapshotWorker,
  persisted: (zxid: Zxid) => void,
): LogWorker {
  const { flushDelayMs, writeQueuePollTimeMaxMs, batchTxnsMax } = config.storage;
  return new LogWorker({
    log,
    policy,
    clock: ports.clock,
    timer: ports.timer,
    flushDelayMs,
    idleFlushMs: writeQueuePollTimeMaxMs,
    batchRecordsMax: batchTxnsMax,
    persisted,
    snapshotDue: (logBytes) => snapshots.due(logBytes),
    failed: (error) => failed(ExitCode.unexpected, "the transaction log cannot be written", error),
    observe: metrics.log,
  });
}

function createView(
  { config, configText, ports, storage, metrics, clientPort, securePort }: ServerFoundation,
  { machine, serverState, quorum, isServing }: ServedMachine,
  gateway: Gateway,
  snapshots: SnapshotWorker,
): ServerView {
  const { disk, clock, rng } = ports;
  return new ServerView({
    config,
    configText,
    directory: storage.directory,
    machine,
    serverState,
    quorum,
    gateway,
    snapshots,
    registry: metrics.registry,
    clock,
    clientPort,
    securePort,
    isServing,
    async directoryBytes(directory) {
      const names = await disk.list(directory);
      const sizes = await Promise.all(names.map((name) => disk.size(`${directory}/${name}`)));
      // A file may have been deleted since it was listed.
      return sizes.reduce<number>((sum, size) => sum + (size ?? 0), 0);
    },
    slowSyncCount: metrics.slowSyncs,
    randomBelow: (bound) => rng.below(bound),
  });
}
