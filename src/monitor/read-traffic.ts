import {
  mergedTraffic,
  TOP_ENTRIES_DEFAULT,
  TOP_ENTRIES_MAX,
  type TopTraffic,
  type TrafficUsage,
  type TrafficView,
  totalOf,
  visibleTraffic,
} from "../admin/top-traffic.ts";
import { queryCommand } from "./commands.ts";
import type { MemberMonitor } from "./member-monitor.ts";
import type { EnsembleTraffic } from "./types.ts";

type Rates = Omit<EnsembleTraffic, "missing">;

/**
 * Reads the members' top lists and merges them. Each has the `limit` top entries by each measure. Never rejects.
 * @param view needed inside a server, to which the members report everything
 */
export async function readTraffic(
  monitors: readonly MemberMonitor[],
  limit: number = TOP_ENTRIES_DEFAULT,
  view?: TrafficView,
): Promise<EnsembleTraffic> {
  const responses = await Promise.all(monitors.map((monitor) => readRates(monitor, view)));
  const all = responses.flatMap((response) => response ?? []);
  return mergedTraffic(
    {
      total: totalOf(all.map(({ total }) => total)),
      clients: all.flatMap((each) => each.clients),
      sessions: all.flatMap((each) => each.sessions),
      paths: all.flatMap((each) => each.paths),
      errors: all.flatMap((each) => each.errors),
      error_paths: all.flatMap((each) => each.error_paths),
      error_clients: all.flatMap((each) => each.error_clients),
      limited: all.flatMap((each) => each.limited),
      missing: monitors.filter((_, at) => responses[at] === undefined).map(({ member }) => member.name),
    },
    limit,
  );
}

function readRates(monitor: MemberMonitor, view: TrafficView | undefined): Promise<Rates | undefined> {
  const { member } = monitor;
  const read = async (): Promise<Rates> => {
    const reported = await queryCommand<TopTraffic>(member, `top_traffic?limit=${TOP_ENTRIES_MAX}`);
    const traffic = view === undefined ? reported : visibleTraffic(reported, view, TOP_ENTRIES_MAX);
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
      errors: traffic.errors.map(rate),
      error_paths: traffic.error_paths.map(rate),
      error_clients: traffic.error_clients.map(rate),
      limited: traffic.limited.map(rate),
    };
  };
  return monitor.either(read, async () => undefined);
}
