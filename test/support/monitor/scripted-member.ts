import type { Member } from "../../../src/monitor/member.ts";
import { MemberMonitor } from "../../../src/monitor/member-monitor.ts";
import type { ServerReport } from "../../../src/monitor/server-state.ts";
import type { Overrides } from "../override.ts";
import { override } from "../override.ts";

/** Responses by four-letter word (text) or by admin command (objects). Any other query fails. */
export type Script = Record<string, string | object | undefined>;

/** A member that answers from `script`, which may change, and records its queries. */
export function scriptedMember(script: Script, name = "zk1"): Member & { queries: string[] } {
  const queries: string[] = [];
  const answer = async (query: string, type: string) => {
    queries.push(query);
    const response = await script[query.split("?")[0]!];
    if (response instanceof Error) throw response;
    if (typeof response !== type) throw new Error(`${query} failed`);
    return typeof response === "string" ? response : JSON.stringify({ error: null, ...response });
  };
  return {
    name,
    address: `${name}:2181`,
    serverId: undefined,
    queries,
    word: (word) => answer(word, "string"),
    command: (command) => answer(command, "object"),
  };
}

/** The commands that give an Apache server its status. */
export function serving(role = "follower", numbers = {}, zxid = 0x1_0000_0005): Script {
  return {
    monitor: { version: "3.9.4", ...numbers },
    server_stats: { server_stats: { server_state: role, last_processed_zxid: zxid } },
  };
}

/** The real monitor of such a member, before its first reading. */
export function scriptedMonitor(
  script: Script,
  name = "zk1",
  overrides: Overrides<MemberMonitor> = {},
): MemberMonitor {
  return override(new MemberMonitor(scriptedMember(script, name)), overrides);
}

/** What the monitors and the tools know of a follower that reports nothing else. */
export function serverReport(fields: Partial<ServerReport> = {}): ServerReport {
  return {
    name: "zk1",
    address: "zk1:2181",
    role: "follower",
    numbers: {},
    membership: undefined,
    ...fields,
  };
}
