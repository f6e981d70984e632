/** The response of the admin command `top_traffic`, which is why the fields are in snake case (docs/guides/overload.md). */

/** What lists are ranked by. */
export const TRAFFIC_MEASURES = ["requests", "bytes", "time_ms"] as const;
export type TrafficMeasure = (typeof TRAFFIC_MEASURES)[number];

/** Totals over the window. `bytes` are of requests and replies. `time_ms` is server time, estimated from the work. */
export type TrafficUsage = { readonly [Measure in TrafficMeasure]: number };

/** All sessions from one address with the same identities. */
export type ClientTraffic = TrafficUsage & {
  readonly address: string;
  /** Such as `digest:alice`, without any password hash. Empty for a client that has not authenticated. */
  readonly identity: string;
};

export type SessionTraffic = ClientTraffic & {
  /** `0x…` */
  readonly session: string;
  readonly port: number;
};

/** A path that ends in `/*` stands for znodes below it that are not listed separately. */
export type PathTraffic = TrafficUsage & { readonly path: string };

/** Each list has the top entries by each measure, without duplicates, ordered by time. */
export type TopTraffic = {
  /** The time that the totals cover. */
  readonly window_ms: number;
  readonly total: TrafficUsage;
  readonly clients: readonly ClientTraffic[];
  readonly sessions: readonly SessionTraffic[];
  readonly paths: readonly PathTraffic[];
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
