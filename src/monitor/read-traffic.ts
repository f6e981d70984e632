import {
  leadersOf,
  sumBy,
  TOP_ENTRIES_DEFAULT,
  TOP_ENTRIES_MAX,
  type TopTraffic,
  type TrafficUsage,
  totalOf,
} from "../admin/top-traffic.ts";
import { queryCommand } from "./commands.ts";
import type { MemberMonitor } from "./member-monitor.ts";
import type { EnsembleTraffic } from "./types.ts";

/** Reads the members' top lists and merges them. Each has the `limit` top entries by each measure. Never rejects. */
export async function readTraffic(
  monitors: readonly MemberMonitor[],
  limit: number = TOP_ENTRIES_DEFAULT,
): Promise<EnsembleTraffic> {
  const answers = await Promise.all(monitors.map(readRates));
  const all = answers.flatMap((answer) => answer ?? []);
  const clients = all.flatMap((each) => each.clients);
  const sessions = all.flatMap((each) => each.sessions);
  const paths = all.flatMap((each) => each.paths);
  const leaders = <Row extends TrafficUsage>(rows: Row[], keyOf: (row: Row) => string): Row[] =>
    leadersOf(sumBy(rows, keyOf), limit);
  return {
    total: totalOf(all.map(({ total }) => total)),
    clients: leaders(clients, ({ address, identity }) => `${address} ${identity}`),
    sessions: leadersOf(sessions, limit),
    paths: leaders(paths, ({ path }) => path),
    missing: monitors.filter((_, at) => answers[at] === undefined).map(({ member }) => member.name),
  };
}

function readRates(monitor: MemberMonitor): Promise<Omit<EnsembleTraffic, "missing"> | undefined> {
  const { member } = monitor;
  const read = async () => {
    const traffic = await queryCommand<TopTraffic>(member, `top_traffic?limit=${TOP_ENTRIES_MAX}`);
    const seconds = traffic.window_ms / 1000;
    const rate = <Row extends TrafficUsage>(row: Row): Row => ({
      ...row,
      requests: row.requests / seconds,
      bytes: row.bytes / seconds,
      time_ms: row.time_ms / seconds,
    });
    return {
      total: rate(traffic.total),
      clients: traffic.clients.map(rate),
      sessions: traffic.sessions.map((row) => ({ ...rate(row), member: member.name })),
      paths: traffic.paths.map(rate),
    };
  };
  return monitor.either(read, async () => undefined);
}
