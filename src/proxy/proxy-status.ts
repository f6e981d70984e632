import { VERSION_TEXT } from "../base/version.ts";
import type { ExportedMetric } from "../metrics/prometheus/text-format.ts";
import type { PooledServer } from "./server-pool.ts";

/** The upper bounds of the buckets for the duration of a move, in seconds. */
const MOVE_BUCKETS = [0.01, 0.05, 0.25, 1, 5] as const;

/** What has happened since the proxy started. */
export class ProxyCounters {
  requests = 0;
  replies = 0;
  rejectedConnections = 0;
  /** Connections that the proxy has closed because their sessions could not move. */
  failedMoves = 0;
  moves = 0;
  moveSeconds = 0;
  readonly movesWithin: number[] = MOVE_BUCKETS.map(() => 0);

  moved(seconds: number): void {
    this.moves++;
    this.moveSeconds += seconds;
    for (const [at, bound] of MOVE_BUCKETS.entries()) if (seconds <= bound) this.movesWithin[at]!++;
  }
}

/** The state of a proxy, as its four-letter words and its metrics show it. */
export interface ProxyStatus {
  /** Whether a new client would get a session. */
  readonly isReady: boolean;
  readonly connections: number;
  /** Sessions that would continue on another server if theirs stopped now. */
  readonly movableSessions: number;
  readonly servers: readonly PooledServer[];
  readonly counters: ProxyCounters;
}

/** The reply to `srvr`. Its first line and `Mode:` are where tools expect them. */
export function srvrText({ connections, movableSessions, servers, counters }: ProxyStatus): string {
  const lines = [
    `Zookeeper version: ${VERSION_TEXT}`,
    `Received: ${counters.requests}`,
    `Sent: ${counters.replies}`,
    `Connections: ${connections}`,
    "Mode: proxy",
    `Movable sessions: ${movableSessions}`,
    `Moves: ${counters.moves}`,
    `Failed moves: ${counters.failedMoves}`,
    ...servers.map(serverLine).sort(),
  ];
  return `${lines.join("\n")}\n`;
}

function serverLine({ name, health, problem, failure, sessions, isMember }: PooledServer): string {
  const state = problem || (health === "serving" ? "is serving" : "has not been checked yet");
  const last = failure !== "" && problem === "" ? `; last failure: ${failure}` : "";
  return `Server ${name}: ${state}; sessions: ${sessions.size}${isMember ? "" : "; fallback"}${last}`;
}

/** The metrics of the proxy. docs/reference/proxy.md lists them. */
export function proxyMetrics(status: ProxyStatus): ExportedMetric[] {
  const { counters, servers } = status;
  const metric = (
    name: string,
    help: string,
    samples: number | ExportedMetric["samples"],
  ): ExportedMetric => ({
    name: `menagerie_proxy_${name}`,
    help,
    type: name.endsWith("_total") ? "counter" : "gauge",
    samples: typeof samples === "number" ? [{ value: samples }] : samples,
  });
  const byServer = (of: (server: PooledServer) => number): ExportedMetric["samples"] =>
    servers.map((server) => ({ labels: { server: server.name }, value: of(server) }));
  const buckets = [...counters.movesWithin, counters.moves].map((value, at) => ({
    suffix: "_bucket" as const,
    labels: { le: MOVE_BUCKETS[at] ?? "+Inf" },
    value,
  }));
  return [
    metric("ready", "1 if a server is serving and the proxy is not stopping", Number(status.isReady)),
    metric("connections", "open client connections", status.connections),
    metric("movable_sessions", "sessions that can move to another server", status.movableSessions),
    metric(
      "server_up",
      "1 if the server is serving",
      byServer(({ health }) => Number(health === "serving")),
    ),
    metric(
      "server_sessions",
      "sessions on the server",
      byServer(({ sessions }) => sessions.size),
    ),
    metric("requests_total", "frames from clients", counters.requests),
    metric("replies_total", "frames to clients, including watch events", counters.replies),
    metric("rejected_connections_total", "connections above the limit", counters.rejectedConnections),
    metric("failed_moves_total", "clients that lost their connection with a server", counters.failedMoves),
    {
      ...metric("move_seconds", "how long a session was without a server during a move", [
        ...buckets,
        { suffix: "_sum", value: counters.moveSeconds },
        { suffix: "_count", value: counters.moves },
      ]),
      type: "histogram",
    },
  ];
}
