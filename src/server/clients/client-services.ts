import { parseLimitRules } from "../../core/pipeline/fairness/limit-rules.ts";
import type { Input } from "../../core/ready.ts";
import type { FourLetterWordParser } from "../../transport/client-port/client-greeting.ts";
import { ServerView, type ViewContext } from "../admin/server-view.ts";
import type { ClientPorts } from "../ensemble/client-port-exchange.ts";
import type { ServerFeed } from "../feed/start-feed.ts";
import type { HistoryService } from "../history/history-service.ts";
import { Lazy } from "../lazy.ts";
import { modulesOf } from "../lazy-modules.ts";
import { AuditLog } from "../logging/audit-log.ts";
import { ConnectionWaits } from "../observability/connection-waits.ts";
import { ResourceWatch } from "../observability/resource-watch.ts";
import { TrafficMeter } from "../observability/traffic/traffic-meter.ts";
import { AdminEndpoint } from "./admin-endpoint.ts";
import { fourLetterWords } from "./four-letter-words.ts";
import { Gateway } from "./gateway.ts";
import { HoldGate, type HoldSource } from "./hold-gate.ts";
import { LoginQueue } from "./login-queue.ts";
import { TicketChecker } from "./ticket-checker.ts";

/** A server's resources, with the services that connect its machine to clients and operators. */
export interface ClientServices extends ViewContext {
  readonly view: ServerView;
  readonly words: FourLetterWordParser;
  readonly adminEndpoint: AdminEndpoint;
  readonly waits: ConnectionWaits;
  readonly tickets: TicketChecker;
  readonly feed: Lazy<ServerFeed>;
  readonly history: Lazy<HistoryService>;
  /** The client ports that other members have announced, by server id. */
  readonly announcedPorts: Map<number, ClientPorts>;
  readonly resources: ResourceWatch;
  readonly traffic: TrafficMeter;
  /** Undefined on a standalone server. */
  readonly hold: HoldGate | undefined;
}

export interface ClientServicesContext extends Omit<ViewContext, "audit" | "gateway"> {
  readonly hold?: HoldSource;
  readonly step: (input: Input) => void;
}

export function createClientServices(context: ClientServicesContext): ClientServices {
  const { config, ports, metrics, machine, step } = context;
  const { stats } = machine();
  const audit = new AuditLog(config.audit.isEnabled ? ports.log : undefined);
  const traffic = new TrafficMeter(config, ports, machine);
  stats.usage = traffic;
  stats.limitRules = parseLimitRules(config.requests.clientLimits);
  const waits = new ConnectionWaits(ports, metrics.registry);
  if (ports.admission !== undefined) {
    ports.admission.observe = waits.observe;
    ports.admission.isServing = context.servesClients;
  }
  const logins = new LoginQueue(ports.clock, waits.observe);
  const gateway: Gateway = new Gateway({
    step,
    nowMs: () => ports.clock.now().elapsedMs,
    isPausing: (connection) => machine().isPausing(connection),
    respondToCommand: (word, argument, connection) => respond(word, argument, connection),
    closed: (connection) => logins.cancel(connection),
    dropped: () => metrics.dropped.add(1),
  });
  const view = new ServerView({ ...context, audit, gateway });
  const adminEndpoint = new AdminEndpoint(config.admin);
  const hold = context.hold && new HoldGate(context.hold, ports.timer);
  const resources = new ResourceWatch({
    ...context,
    gateway,
    publicPath: (path) => traffic.publicView.visiblePath(path, false),
  });
  const shared = {
    ...context,
    resources,
    announcedPorts: new Map(),
    audit,
    gateway,
    view,
    adminEndpoint,
    hold,
  };
  const { words, respond } = fourLetterWords(shared);
  metrics.bind({ machine, gateway, view, fileDescriptors: ports.fileDescriptors });
  const modules = modulesOf(ports);
  const history = new Lazy(async () => new (await modules.history()).HistoryService(shared));
  const feed = new Lazy(async () =>
    (await modules.feed()).startFeed({ ...shared, history: await history.load() }),
  );
  const tickets = new TicketChecker(config.auth, step, logins);
  return { ...shared, words, feed, history, traffic, tickets, waits };
}
