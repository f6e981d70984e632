import { EnsembleMonitor } from "../../monitor/ensemble-monitor.ts";
import type { Member } from "../../monitor/member.ts";
import { type EnsembleTraffic, readTraffic } from "../../monitor/read-traffic.ts";
import { type ConnectionRow, readConnections } from "../../monitor/sessions/read-sessions.ts";
import type { Overview } from "../../monitor/types.ts";

/** A client's connection to one of the servers. */
export interface ClientRow extends ConnectionRow {
  readonly server: string;
  /** Packets per second since the last sample. It is undefined in a connection's first sample. */
  readonly perSecond: number | undefined;
}

/** What one screen shows. */
export interface TopSample extends Omit<Overview, "events"> {
  readonly clients: readonly ClientRow[];
  readonly traffic?: EnsembleTraffic;
  /** The servers that serve but do not list their connections. */
  readonly unlisted: readonly string[];
}

/** Returns a function that reads all servers, and derives rates from its previous reading. */
export function createSampler(members: readonly Member[]): () => Promise<TopSample> {
  const ensemble = new EnsembleMonitor({ members: async () => members });
  let last: TopSample | undefined;
  return async () => {
    const monitors = await ensemble.monitors();
    await Promise.all(monitors.map((monitor) => monitor.refresh()));
    const { events: _, ...overview } = await ensemble.overview();
    const [traffic, ...lists] = await Promise.all([readTraffic(monitors), ...monitors.map(readConnections)]);
    const rows = lists.flatMap((list = [], at) => list.map((row) => ({ ...row, server: members[at]!.name })));
    const unlisted = overview.members.filter(({ zxid }, at) => zxid !== undefined && lists[at] === undefined);
    last = {
      ...overview,
      traffic,
      clients: withRates(rows, overview.time, last),
      unlisted: unlisted.map(({ name }) => name),
    };
    return last;
  };
}

function withRates(
  rows: readonly Omit<ClientRow, "perSecond">[],
  time: number,
  last: TopSample | undefined,
): ClientRow[] {
  const keyOf = (row: (typeof rows)[number]): string => `${row.server} ${row.remote_socket_address}`;
  const before = new Map(last?.clients.map((row) => [keyOf(row), row.packets_received]));
  const seconds = Math.max(1, time - (last?.time ?? 0)) / 1000;
  return rows.map((row) => {
    const packets = row.packets_received - (before.get(keyOf(row)) ?? Number.NaN);
    return { ...row, perSecond: packets >= 0 ? Math.round(packets / seconds) : undefined };
  });
}
