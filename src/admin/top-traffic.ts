/** The response of the admin command `top_traffic`, which is why the fields are in snake case (docs/guides/overload.md). */

/** What lists are ranked by. */
export const TRAFFIC_MEASURES = ["requests", "bytes", "time_ms"] as const;
export type TrafficMeasure = (typeof TRAFFIC_MEASURES)[number];

/** Totals over the window. `bytes` are of requests and replies. `time_ms` is server time, estimated from the work. */
export type TrafficUsage = { readonly [Measure in TrafficMeasure]: number };

/** All sessions from one address with the same identities. */
export type ClientLabel = {
  readonly address: string;
  /** Such as `digest:alice`, without any password hash. Empty if there is none, or the caller may not see it. */
  readonly identity: string;
  /**
   * Only between members, if the identity is not public: paths that it has used, all of which a viewer must be able to
   * read. If there are none, only an administrator may see it.
   */
  readonly private_paths?: readonly string[];
};

export type ClientTraffic = TrafficUsage & ClientLabel;

export type SessionTraffic = ClientTraffic & {
  /** `0x…` */
  readonly session: string;
  readonly port: number;
};

/** A path that ends in `/*` stands for znodes below it that are not listed separately. */
export type PathTraffic = TrafficUsage & { readonly path: string };

/** Of these rows only `requests` counts. `code` is the name of an error, such as `NONODE`. */
export type FailedTraffic = TrafficUsage & { readonly code: string };

/** The requests that a limit has delayed or rejected. */
export type LimitedTraffic = ClientTraffic & { readonly rule: string };

/** The requests that failed or were limited, most frequent first. */
export type TrafficProblems = {
  readonly errors: readonly FailedTraffic[];
  readonly error_paths: readonly (FailedTraffic & PathTraffic)[];
  readonly error_clients: readonly (FailedTraffic & ClientLabel)[];
  readonly limited: readonly LimitedTraffic[];
};

/** Each list has the top entries by each measure, without duplicates, ordered by time. */
export type TopTraffic = TrafficProblems & {
  /** The time that the totals cover. */
  readonly window_ms: number;
  readonly total: TrafficUsage;
  readonly clients: readonly ClientTraffic[];
  readonly sessions: readonly SessionTraffic[];
  readonly paths: readonly PathTraffic[];
};

/** What one caller may see of the traffic. */
export interface TrafficView {
  /**
   * The path itself, or its first ancestor whose children the caller may not list.
   * @param isMissingOpen whether a znode that does not exist counts as listable
   */
  visiblePath(path: string, isMissingOpen: boolean): string;
  showsIdentity(client: ClientLabel): boolean;
  /** Whether the rules let the caller read the path, whatever its ACL says. */
  rulesAllow(path: string): boolean;
}

/** The view of a caller who may not access the data at all. */
export const NO_ACCESS: TrafficView = {
  visiblePath: () => "/",
  showsIdentity: () => false,
  rulesAllow: () => false,
};

/** The default and the highest number of entries for each measure. */
export const TOP_ENTRIES_DEFAULT = 10;
export const TOP_ENTRIES_MAX = 50;

/** Returns the rows that are among the first `count` by any measure, ordered by time. */
export function leadersOf<Row extends TrafficUsage>(rows: readonly Row[], count: number): Row[] {
  const leaders = TRAFFIC_MEASURES.flatMap((measure) =>
    rows.toSorted((a, b) => b[measure] - a[measure]).slice(0, count),
  );
  return [...new Set(leaders)].sort((a, b) => b.time_ms - a.time_ms);
}

/** The `count` rows with the most requests. */
export function mostFrequent<Row extends TrafficUsage>(rows: readonly Row[], count: number): Row[] {
  return rows.toSorted((a, b) => b.requests - a.requests).slice(0, count);
}

/** Adds up the rows that have the same labels, and keeps the top entries of each list. */
export function mergedTraffic<T extends Omit<TopTraffic, "window_ms">>(traffic: T, limit: number): T {
  const client = ({ address, identity }: ClientLabel): string => `${address} ${identity}`;
  const top = <Row extends TrafficUsage>(rows: readonly Row[], keyOf: (row: Row) => string): Row[] =>
    mostFrequent(sumBy(rows, keyOf), limit);
  return {
    ...traffic,
    clients: leadersOf(sumBy(traffic.clients, client), limit),
    sessions: leadersOf(traffic.sessions, limit),
    paths: leadersOf(
      sumBy(traffic.paths, ({ path }) => path),
      limit,
    ),
    errors: mostFrequent(
      sumBy(traffic.errors, ({ code }) => code),
      Number.POSITIVE_INFINITY,
    ),
    error_paths: top(traffic.error_paths, ({ code, path }) => `${code} ${path}`),
    error_clients: top(traffic.error_clients, (row) => `${row.code} ${client(row)}`),
    limited: top(traffic.limited, (row) => `${client(row)} ${row.rule}`),
  };
}

/** Removes the names that a caller may not see. Their requests still count. */
export function visibleTraffic(traffic: TopTraffic, view: TrafficView, limit: number): TopTraffic {
  const client = <Row extends ClientLabel>(row: Row): Row => {
    const { private_paths: _, ...rest } = row;
    return { ...rest, identity: view.showsIdentity(row) ? row.identity : "" } as Row;
  };
  return mergedTraffic(
    {
      ...traffic,
      clients: traffic.clients.map(client),
      sessions: traffic.sessions.map(client),
      // A missing parent may have been deleted a moment ago, together with the ACL that protected these names.
      paths: traffic.paths.map((row) => ({ ...row, path: view.visiblePath(row.path, false) })),
      error_paths: traffic.error_paths.map((row) => ({
        ...row,
        path: view.visiblePath(row.path, row.code === "NONODE"),
      })),
      error_clients: traffic.error_clients.map(client),
      limited: traffic.limited.map(client),
    },
    limit,
  );
}

/** Adds up the rows that have the same key. The other fields are those of the last such row. */
export function sumBy<Row extends TrafficUsage>(rows: Iterable<Row>, keyOf: (row: Row) => string): Row[] {
  const sums = new Map<string, Row>();
  for (const row of rows) {
    const key = keyOf(row);
    const sum = sums.get(key);
    sums.set(key, sum === undefined ? row : { ...row, ...totalOf([sum, row]) });
  }
  return [...sums.values()];
}

/** Adds up all rows. */
export function totalOf(rows: Iterable<TrafficUsage>): TrafficUsage {
  const total = { requests: 0, bytes: 0, time_ms: 0 };
  for (const row of rows) for (const measure of TRAFFIC_MEASURES) total[measure] += row[measure];
  return total;
}

/** The name of the dashboard's sessions, whose probes are left out of the top lists. */
export const DASHBOARD_CLIENT_NAME = "menagerie dashboard";
