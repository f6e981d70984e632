import { shared } from "../../base/pacing.ts";
import type { Client, ConnectOptions } from "../../client/index.ts";
import { nameFromEphemerals, visibleNames } from "../../monitor/applications/session-names.ts";
import { MONITOR_LIMITS } from "../../monitor/limits.ts";
import type { MemberMonitor } from "../../monitor/member-monitor.ts";
import { inSession } from "../../monitor/remote-member.ts";
import { readEphemerals } from "../../monitor/sessions/read-sessions.ts";

const FRESH_MS = 10_000;
const DEADLINE_MS = 3_000;

/**
 * Returns a function that names sessions after their ephemerals. Apache lists those regardless of ACLs, so a short
 * session checks each new path once. No session is opened unless there is a new name.
 */
export function clientNames(
  monitors: () => Promise<readonly MemberMonitor[]>,
  options: ConnectOptions,
): () => Promise<Map<string, string>> {
  let verdicts = new Map<string, boolean>();
  const readable = async (address: string, paths: readonly string[]): Promise<Set<string>> => {
    verdicts = new Map(paths.flatMap((path) => (verdicts.has(path) ? [[path, verdicts.get(path)!]] : [])));
    const unknown = [...new Set(paths)].filter((path) => !verdicts.has(path));
    const check = async (client: Client, path: string) =>
      verdicts.set(
        path,
        await client.getAcl(path).then(
          () => true,
          () => false,
        ),
      );
    if (unknown.length > 0)
      await inSession(address, options, DEADLINE_MS, (client) =>
        Promise.all(unknown.map((path) => check(client, path))),
      );
    return new Set(paths.filter((path) => verdicts.get(path)));
  };
  return shared(FRESH_MS, async () => {
    const source = (await monitors()).find(
      ({ status }) =>
        status.zxid !== undefined && (status.numbers.ephemerals_count ?? 0) <= MONITOR_LIMITS.listedPathsMax,
    );
    if (source === undefined) return new Map();
    const names = [...((await readEphemerals(source)) ?? [])].flatMap(([id, paths]) => {
      const name = nameFromEphemerals(paths);
      return name === undefined ? [] : [[id, name] as const];
    });
    return visibleNames(names.slice(0, MONITOR_LIMITS.namedMax), (paths) =>
      readable(source.member.address, paths),
    );
  });
}
