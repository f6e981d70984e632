import type { ConnectOptions } from "../../client/index.ts";
import { hexOf } from "../../monitor/commands.ts";
import { EnsembleMonitor } from "../../monitor/ensemble-monitor.ts";
import type { Member } from "../../monitor/member.ts";
import type { MemberMonitor } from "../../monitor/member-monitor.ts";
import { readTraffic } from "../../monitor/read-traffic.ts";
import { type ConnectionRow, readConnections } from "../../monitor/sessions/read-sessions.ts";
import type { EnsembleTraffic, Overview } from "../../monitor/types.ts";
import { clientNames } from "./client-names.ts";

/** A client's connection to one of the servers. */
export interface ClientRow extends ConnectionRow {
  readonly server: string;
  /** Such as "Kafka broker 2", from its ephemerals or its identity. */
  readonly name?: string | undefined;
  /** Packets per second since the last sample. It is undefined in a connection's first sample. */
  readonly perSecond: number | undefined;
}

/** What one screen shows. */
export interface TopSample extends Omit<Overview, "events" | "roles"> {
  readonly clients: readonly ClientRow[];
  readonly traffic?: EnsembleTraffic;
  /** The servers that serve but do not list their connections. */
  readonly unlisted: readonly string[];
}

/** Returns a function that reads all servers, and derives rates from its previous reading. */
export function createSampler(
  members: () => Promise<readonly Member[]>,
  client: ConnectOptions = {},
): () => Promise<TopSample> {
  const ensemble = new EnsembleMonitor({ members });
  const readNames = clientNames(() => ensemble.monitors(), client);
  let monitors: readonly MemberMonitor[] = [];
  let last: TopSample | undefined;
  return async () => {
    for (const monitor of monitors) if (!monitor.status.hasTimedOut) monitor.expire();
    monitors = await ensemble.monitors();
    const { events: _events, roles: _roles, ...overview } = await ensemble.overview(true);
    const names = await readNames();
    const [traffic, ...lists] = await Promise.all([readTraffic(monitors), ...monitors.map(readConnections)]);
    const nameOf = (id: string) =>
      names.get(id) ?? (traffic.sessions.find(({ session }) => session === id)?.identity || undefined);
    const rows = lists.flatMap((list = [], at) =>
      list.map((row) => ({
        ...row,
        server: monitors[at]!.member.name,
        name: row.client_name || nameOf(hexOf(row.session_id)),
      })),
    );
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
