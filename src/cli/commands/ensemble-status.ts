import { formatTable } from "../../base/table.ts";
import { EnsembleMonitor } from "../../monitor/ensemble-monitor.ts";
import { znodeCountOf } from "../../monitor/read-status.ts";
import { printable } from "../../tools/printable.ts";
import { CliExit } from "../frame/cli-error.ts";
import { serverOf } from "../frame/connection.ts";
import type { Invocation } from "../frame/definition.ts";
import type { AdminFlags } from "../frame/flags.ts";
import { adminListOf } from "../frame/members.ts";
import { accessServers, reportBadInput } from "../server-access.ts";

const SERVING = ["leader", "follower", "observer", "standalone"];

/** `menagerie status`: one row per server. It fails unless every named server serves reads and writes. */
export function ensembleStatus({
  flags,
  variables,
  output,
}: Invocation<AdminFlags & { json?: boolean }>): Promise<number> {
  return reportBadInput(output, async () => {
    const servers = serverOf(flags, variables);
    const admin = await adminListOf(servers, flags, variables);
    const access = accessServers(servers, { ...flags, admin }, variables);
    const ensemble = new EnsembleMonitor({ members: async () => access.members });
    await Promise.all((await ensemble.monitors()).map((monitor) => monitor.refresh()));
    const { members, findings } = await ensemble.overview();
    const isHealthy = members.every(({ role }) => SERVING.includes(role));
    const rows = members.map(({ address, serverId, role, safety, zxid, numbers, version }) =>
      [
        address,
        serverId,
        safety?.state ?? role,
        zxid,
        znodeCountOf(numbers),
        numbers.num_alive_connections,
        version?.replace(/,.*/, ""),
      ].map((cell) => printable(String(cell ?? "-"))),
    );
    const lines = flags.json
      ? [JSON.stringify({ healthy: isHealthy, members, findings })]
      : [
          ...formatTable([["SERVER", "ID", "ROLE", "ZXID", "ZNODES", "CONNECTIONS", "VERSION"], ...rows]),
          ...members.flatMap(({ address, problem }) => (problem ? printable(`${address}: ${problem}`) : [])),
          ...findings.flatMap(({ level, title, advice }) =>
            level === "info" ? [] : printable(`${title}. ${advice}`),
          ),
        ];
    output.out(`${lines.join("\n")}\n`);
    return isHealthy ? CliExit.ok : CliExit.failed;
  });
}
