import type { Log } from "../../base/ports.ts";
import type { ServerStats } from "../../core/pipeline/accounting/server-stats.ts";
import { parseLimitRules } from "../../core/pipeline/fairness/limit-rules.ts";
import type { Input } from "../../core/ready.ts";
import type { FourLetterWordParser } from "../../transport/client-connection.ts";
import { countLocality, ServerView, type ServerViewDeps } from "../admin/server-view.ts";
import type { ServerFeed } from "../feed/start-feed.ts";
import type { HistoryService } from "../history/history-service.ts";
import { Lazy } from "../lazy.ts";
import { modulesOf } from "../lazy-modules.ts";
import { AuditLog } from "../logging/audit-log.ts";
import { reportEvent } from "../logging/machine-log.ts";
import type { Timeline } from "../observability/timeline.ts";
import { TrafficMeter } from "../observability/traffic/traffic-meter.ts";
import type { IoHandlers } from "../replica.ts";
import type { ServerContext } from "../server-context.ts";
import { AdminEndpoint } from "./admin-endpoint.ts";
import { commandAnswers } from "./command-answers.ts";
import { Gateway } from "./gateway.ts";
import { HoldGate, type HoldSource } from "./hold-gate.ts";
import { TicketChecker } from "./ticket-checker.ts";

/** The length of a four-letter word. */
const WORD_BYTES = 4;

/** The services that connect the machine to clients and operators. */
export interface ClientServices {
  readonly gateway: Gateway;
  readonly view: ServerView;
  readonly words: FourLetterWordParser;
  readonly adminEndpoint: AdminEndpoint;
  readonly audit: AuditLog;
  readonly tickets: TicketChecker;
  readonly feed: Lazy<ServerFeed>;
  readonly history: Lazy<HistoryService>;
  readonly timeline: Timeline;
  readonly traffic: TrafficMeter;
  /** Undefined on a standalone server. */
  readonly hold: HoldGate | undefined;
  /** The current machine. Each role and each restore has a new one. */
  readonly machine: ServerViewDeps["machine"];
}

/** What the services for clients need: the server's resources, and access to its current machine. */
export interface ClientServicesContext
  extends Omit<ServerContext, "clientsMoved" | "failed">,
    Pick<ServerViewDeps, "machine" | "serverState" | "quorum" | "snapshots" | "transfers"> {
  readonly stats: ServerStats;
  readonly hold?: HoldSource;
  readonly step: (input: Input) => void;
}

export function createClientServices(context: ClientServicesContext): ClientServices {
  const { config, ports, storage, metrics, machine, stats, step } = context;
  const { timer, log } = ports;
  const audit = new AuditLog(config.audit.isEnabled ? log : undefined);
  const traffic = new TrafficMeter(config, ports, machine);
  stats.usage = traffic;
  stats.limitRules = parseLimitRules(config.requests.clientLimits);
  const gateway: Gateway = new Gateway({
    step,
    isPausing: (connection) => machine().isPausing(connection),
    answerCommand: (word, argument, connection) => commands.answer(word, argument, connection),
    dropped: () => metrics.connectionDropped(),
  });
  const view = createView(context, gateway, audit);
  const adminEndpoint = new AdminEndpoint(config.admin);
  const commands = commandAnswers({
    adminEndpoint,
    config,
    view,
    timer,
    log,
    count(connection, packets) {
      stats[packets]++;
      if (packets === "packetsReceived") stats.counters.bytes_received_count += WORD_BYTES;
      const requester = machine().connections.get(connection);
      if (requester !== undefined) requester.stats[packets]++;
    },
  });
  metrics.bind(machine, stats, {
    aliveConnections: () => gateway.size,
    locality: () => countLocality(gateway),
    uptimeMs: () => view.uptimeMs(),
    fileDescriptors: context.fileDescriptors,
  });
  const hold = context.hold && new HoldGate(context.hold, timer);
  const modules = modulesOf(ports);
  const history = new Lazy(async () => {
    const { HistoryService } = await modules.history();
    return new HistoryService({ config, ports, storage, view, hold, machine, gateway, audit, adminEndpoint });
  });
  const feed = new Lazy(async () =>
    (await modules.feed()).startFeed({
      config,
      ports,
      gateway,
      hold,
      machine,
      history: await history.load(),
    }),
  );
  return {
    gateway,
    view,
    words: commands.words,
    adminEndpoint,
    feed,
    history,
    tickets: new TicketChecker(config.auth, step),
    audit,
    timeline: context.timeline,
    traffic,
    hold,
    machine,
  };
}

/** Returns the functions that send a Ready's output to clients and report its events. */
export function clientHandlers(
  { gateway, audit, tickets, feed, history, hold, timeline }: ClientServices,
  log: Log,
): Omit<IoHandlers, "append"> {
  /** Passes a request to a service that may not be loaded yet. A malformed request closes the connection. */
  const serve = (
    what: string,
    service: Lazy<ServerFeed | HistoryService>,
    { connection, body }: { connection: number; body: Uint8Array },
  ): void => {
    service
      .load()
      .then(async ({ wire }) => {
        while (hold?.isHolding) await hold.passed();
        await wire.answer(connection, body);
      })
      .catch(({ message }: Error) => {
        log.warn({ connection }, `closing the connection after a request for ${what}: ${message}`);
        gateway.closeConnection(connection);
      });
  };
  return {
    send: (output) => gateway.send(output),
    whenReleased: (connection, callback) => gateway.get(connection)?.whenReleased?.(callback),
    pauseReading: (connection) => gateway.pauseReading(connection),
    resumeReading: (connection) => gateway.resumeReading(connection),
    reportTaken: (connection) => gateway.reportTaken(connection),
    report(event) {
      if (event.kind === "ticketPresented") tickets.check(event);
      if (event.kind === "feedRequested") serve("the change feed", feed, event);
      if (event.kind === "historyRequested") serve("history", history, event);
      reportEvent(event, log, audit);
      timeline.observe(event);
    },
  };
}

function createView(context: ClientServicesContext, gateway: Gateway, audit: AuditLog): ServerView {
  const { config, configText, ports, storage, metrics, clientPort, securePort } = context;
  const { machine, serverState, quorum, isServing, snapshots } = context;
  const { disk, clock, rng } = ports;
  return new ServerView({
    config,
    configText,
    directory: storage.directory,
    machine,
    serverState,
    quorum,
    transfers: context.transfers,
    audit,
    gateway,
    snapshots,
    registry: metrics.registry,
    log: ports.log,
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
