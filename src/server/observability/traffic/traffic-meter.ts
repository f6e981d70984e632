import {
  type ClientLabel,
  DASHBOARD_CLIENT_NAME,
  mergedTraffic,
  sumBy,
  type TopTraffic,
  type TrafficUsage,
  totalOf,
} from "../../../admin/top-traffic.ts";
import type { Config } from "../../../config/config.ts";
import type { AccessSource } from "../../../core/access/read-policy.ts";
import type { UsageObserver } from "../../../core/pipeline/accounting/usage-observer.ts";
import type { Connection, Request } from "../../../core/pipeline/connections/connection.ts";
import { firstPathOf } from "../../../core/pipeline/fairness/request-paths.ts";
import { OpCode, opName } from "../../../protocol/opcode.ts";
import { RULES_REPORT_PATH, WRITERS_REPORT_PATH } from "../../../protocol/rules.ts";
import type { ServicePorts } from "../../host-ports.ts";
import { CostSampler } from "./cost-sampler.ts";
import { PathStats } from "./path-stats.ts";
import { ProblemMeter } from "./problem-meter.ts";
import { coarserPath, identityLabel, pathLabel } from "./request-labels.ts";
import { TimeSlots } from "./time-slots.ts";
import { type AccessView, trafficView } from "./traffic-view.ts";
import { type UsageRow, UsageTable } from "./usage-table.ts";

const SLOTS = 6;
const SLOT_MS = 10_000;
/** After a request of this cost, the time of the turn's start is too old to tell how long the request took. */
const COST_TO_READ_CLOCK = 100;
/** When the disk stalls, every write is slow. The log gets this many lines a second, and the number of the others. */
const SLOW_LINES_MAX = 10;
/** The limits of {@link Slot.privatePaths}. Further identities are shown only to administrators. */
const IDENTITIES_MAX = 2048;
const PRIVATE_PATHS_MAX = 4;

/** The usage during one slot of time. */
class Slot {
  total: TrafficUsage = totalOf([]);
  readonly clients = new UsageTable<{ address: string; identity: string }>();
  readonly sessions = new UsageTable<{ session: string; address: string; port: number; identity: string }>();
  readonly paths = new UsageTable(coarserPath);
  /** For each identity that has used a path: some of its paths that not everybody may read. */
  readonly privatePaths = new Map<string, Set<string>>();
}

/** Finds the clients and paths that cause the most load, and logs slow requests (docs/guides/overload.md). */
export class TrafficMeter implements UsageObserver {
  /** What an anonymous client may see. */
  readonly publicView: AccessView;
  readonly #ports: ServicePorts;
  readonly #pathOptions: Config["metrics"]["pathStats"];
  readonly #slowMs: number;
  readonly #startedMs: number;
  readonly #sampler = new CostSampler();
  readonly #slots = new TimeSlots(SLOTS, SLOT_MS, () => new Slot());
  readonly #pathStats: PathStats | undefined;
  readonly #problems: ProblemMeter;
  #probeCount = 0;
  #slowSecond = 0;
  #slowLines = 0;
  #slowOmitted = 0;

  constructor(
    { metrics, requests }: Pick<Config, "metrics" | "requests">,
    ports: ServicePorts,
    server: () => AccessSource,
  ) {
    this.publicView = trafficView(server, []);
    this.#problems = new ProblemMeter(SLOTS, SLOT_MS, metrics.pathStats.depthMax);
    this.#ports = ports;
    this.#pathOptions = metrics.pathStats;
    this.#slowMs = requests.slowRequestThresholdMs || Number.POSITIVE_INFINITY;
    this.#startedMs = ports.clock.now().elapsedMs;
    this.#pathStats = metrics.pathStats.isEnabled ? new PathStats(metrics.pathStats) : undefined;
  }

  served(request: Request, connection: Connection, bytes: number, cost: number, nowMs: number): void {
    const weight = this.#sampler.weightOf(cost, nowMs);
    if (isProbe(request, connection)) this.#probeCount++;
    else if (weight > 0) {
      const usage = { requests: weight, bytes: weight * bytes, time_ms: (weight * cost) / 1000 };
      this.#count(request, connection, usage, this.#slots.at(nowMs));
    }
    this.#pathStats?.count(request, nowMs);
    const endMs = cost < COST_TO_READ_CLOCK ? nowMs : this.#ports.clock.now().elapsedMs;
    if (endMs - request.receivedAtMs >= this.#slowMs) this.#logSlow(request, connection, bytes, cost, endMs);
  }

  failed(request: Request, connection: Connection, error: number, nowMs: number): void {
    // The dashboard learns from this rejection that its visitor is no administrator.
    if (isProbe(request, connection) && readsRules(request)) return;
    this.#problems.failed(request, connection, error, nowMs);
  }

  limited(connection: Connection, rule: string, nowMs: number): void {
    this.#problems.limited(connection, rule, nowMs);
  }

  /** The dashboard's probes since the start. */
  get probeCount(): number {
    return this.#probeCount;
  }

  /** The failed requests since the start, by the name of the error. */
  get errorTotals(): readonly [code: string, count: number][] {
    return this.#problems.totals;
  }

  #count(request: Request, connection: Connection, usage: TrafficUsage, slot: Slot): void {
    const { peerAddress: address, peerPort: port } = connection;
    const identity = identityLabel(connection.ids);
    const session = String(connection.sessionId);
    slot.total = totalOf([slot.total, usage]);
    slot.clients.add(`${address} ${identity}`, { address, identity }, usage);
    slot.sessions.add(`${session} ${identity}`, { session, address, port, identity }, usage);
    const path = pathLabel(request, this.#pathOptions.depthMax);
    if (path === undefined) return;
    if (!isOwnQuery(request, connection)) slot.paths.add(path, undefined, usage);
    if (identity !== "") this.#recordAccess(identity, request, slot);
  }

  #recordAccess(identity: string, request: Request, { privatePaths }: Slot): void {
    if (!privatePaths.has(identity) && privatePaths.size < IDENTITIES_MAX)
      privatePaths.set(identity, new Set());
    const paths = privatePaths.get(identity);
    if (paths === undefined || paths.size >= PRIVATE_PATHS_MAX) return;
    const path = pathLabel(request, Number.POSITIVE_INFINITY)!;
    if (!this.publicView.mayRead(path)) paths.add(path);
  }

  #logSlow(request: Request, connection: Connection, bytes: number, cost: number, endMs: number): void {
    const { type } = request.operation;
    // A ping is slow only because of the request before it.
    if (type === OpCode.ping) return;
    const second = Math.floor(endMs / 1000);
    if (second > this.#slowSecond) this.#slowLines = 0;
    this.#slowSecond = Math.max(second, this.#slowSecond);
    if (++this.#slowLines > SLOW_LINES_MAX) {
      this.#slowOmitted++;
      return;
    }
    const fields = {
      session: String(connection.sessionId),
      peer: `${connection.peerAddress}:${connection.peerPort}`,
      identity: identityLabel(request.ids) || undefined,
      operation: opName(type),
      path: pathLabel(request, Number.POSITIVE_INFINITY),
      bytes,
      elapsedMs: Math.round(endMs - request.receivedAtMs),
      workMs: Math.round(cost) / 1000,
      omitted: this.#slowOmitted || undefined,
    };
    this.#slowOmitted = 0;
    this.#ports.log.info(fields, "slow request");
  }

  /** The `limit` top entries by each measure, during the last 50 to 60 seconds. Show them only through a view. */
  top(limit: number): TopTraffic {
    const nowMs = this.#ports.clock.now().elapsedMs;
    const slots = this.#slots.values(nowMs);
    const sums = <Label>(rows: UsageRow<Label>[], keyOf = ({ key }: UsageRow<Label>) => key) =>
      sumBy(rows, keyOf);
    // A session that has logged in meanwhile has two rows. The later one has its identity.
    const sessions = sums(
      slots.flatMap((slot) => [...slot.sessions.rows]),
      ({ label }) => label.session,
    );
    const top: TopTraffic = mergedTraffic(
      {
        window_ms: Math.max(1, Math.round(nowMs - Math.max(this.#startedMs, this.#slots.startMs(nowMs)))),
        total: rounded(totalOf(slots.map(({ total }) => total))),
        clients: sums(slots.flatMap((slot) => [...slot.clients.rows])).map((row) => ({
          ...row.label,
          ...rounded(row),
        })),
        sessions: sessions.map((row) => ({ ...row.label, ...rounded(row) })),
        paths: sums(slots.flatMap((slot) => [...slot.paths.rows])).map((row) => ({
          path: row.key,
          ...rounded(row),
        })),
        ...this.#problems.rows(nowMs),
      },
      limit,
    );
    const marked = <Row extends ClientLabel>(row: Row): Row => {
      const sets = slots.flatMap(({ privatePaths }) => privatePaths.get(row.identity) ?? []);
      const paths = [...new Set(sets.flatMap((each) => [...each]))];
      return row.identity === "" || (sets.length > 0 && paths.length === 0)
        ? row
        : { ...row, private_paths: paths };
    };
    return {
      ...top,
      clients: top.clients.map(marked),
      sessions: top.sessions.map(marked),
      error_clients: top.error_clients.map(marked),
      limited: top.limited.map(marked),
    };
  }

  /** Starts the reports of `pathStats.enabled`, if that is set. Returns a function that stops them. */
  startReports(): () => void {
    const { clock, timer, log } = this.#ports;
    const stats = this.#pathStats;
    if (stats === undefined) return () => {};
    const report = (): void => {
      stats.report(log, clock.now().elapsedMs);
      cancel = timer.after(this.#pathOptions.delayMs, report);
    };
    let cancel = timer.after(this.#pathOptions.initialDelayMs, report);
    return () => cancel();
  }
}

/** Any client can take the dashboard's name, so this covers no write, no read of a znode's data and no listing but that of `/`. */
function isProbe(request: Request, { clientName }: Connection): boolean {
  if (clientName !== DASHBOARD_CLIENT_NAME) return false;
  const { type } = request.operation;
  if (type === OpCode.getChildren || type === OpCode.getChildren2) return pathLabel(request, 1) === "/";
  return type === OpCode.exists || type === OpCode.getACL || type === OpCode.ping || readsRules(request);
}

/**
 * Open pages keep scanning the tree, with paths that no znode can have. A scan can be costly, so it still counts for its
 * client and session, but not for a path.
 */
function isOwnQuery(request: Request, { clientName }: Connection): boolean {
  return clientName === DASHBOARD_CLIENT_NAME && firstPathOf(request)?.includes("/./") === true;
}

function readsRules(request: Request): boolean {
  if (request.operation.type !== OpCode.getData) return false;
  const path = pathLabel(request, Number.POSITIVE_INFINITY);
  return path === RULES_REPORT_PATH || path === WRITERS_REPORT_PATH;
}

function rounded({ requests, bytes, time_ms }: TrafficUsage): TrafficUsage {
  return {
    requests: Math.round(requests),
    bytes: Math.round(bytes),
    time_ms: Math.round(time_ms * 1000) / 1000,
  };
}
