import { isServing, withDigestRecovery } from "../../../monitor/health-rules.ts";
import type { Member } from "../../../monitor/member.ts";
import { readState } from "../../../monitor/server-state.ts";
import { type Examination, forEachNamed, runChecks } from "../check.ts";
import { MEMBERSHIP_CHECKS } from "../config/membership-checks.ts";
import { SECURITY_CHECKS } from "../config/security-checks.ts";
import { SETTING_CHECKS } from "../config/setting-checks.ts";
import { ENSEMBLE_CHECKS } from "./ensemble-checks.ts";
import { hasAdminServer, readDetails } from "./read-server.ts";
import { SERVER_CHECKS, type ServerFacts } from "./server-checks.ts";

/**
 * Reads the servers twice, to tell what happens now from what happened long ago. It opens no session, and contacts no
 * address but those of `members`.
 * @param wait lets time pass between the readings, and resolves with the number of seconds
 */
export async function observeServers(
  members: readonly Member[],
  wait: () => Promise<number>,
): Promise<ServerFacts[]> {
  const before = await Promise.all(members.map(readState));
  const seconds = await wait();
  const after = await Promise.all(members.map(readDetails));
  return after.map((details, at) => ({
    ...withDigestRecovery(details, before[at]),
    before: before[at]!,
    seconds,
  }));
}

/** Runs all checks of running servers. */
export function examineServers(servers: readonly ServerFacts[]): Examination {
  const serving = servers.filter(isServing);
  const settings = serving.map(({ name, options }) => ({ name, ...options }));
  const memberships = serving.flatMap(({ name, membership, serverId, options }) =>
    membership === undefined
      ? []
      : { name, membership, ownId: serverId, hasOracle: options.ensemble.oraclePath !== null },
  );
  const findings = [
    ...runChecks(ENSEMBLE_CHECKS, servers),
    ...runChecks(forEachNamed(SERVER_CHECKS), serving),
    ...runChecks(forEachNamed([...SETTING_CHECKS, ...SECURITY_CHECKS]), settings),
    ...runChecks(forEachNamed(MEMBERSHIP_CHECKS), memberships),
  ];
  return { findings, gaps: [...gapsOf(serving, servers.length)] };
}

function* gapsOf(serving: readonly ServerFacts[], namedCount: number): Iterable<string> {
  const allow = (word: string): string => `Add ${word} to 4lw.commands.whitelist`;
  const parts: [part: string, isReported: (server: ServerFacts) => boolean, advice: string][] = [
    ["the metrics", ({ numbers }) => "watch_count" in numbers, `${allow("mntr")}, or use --admin`],
    [
      "the membership",
      ({ role, membership }) => role === "standalone" || membership !== undefined,
      allow("conf"),
    ],
    ["the connections", ({ connections }) => connections !== undefined, `${allow("cons")}, or use --admin`],
    ["the heap", ({ environment }) => environment.size > 0, `${allow("envi")}, or use --admin`],
    ["most settings", hasAdminServer, "Use --admin, or examine each zoo.cfg"],
  ];
  for (const [part, isReported, advice] of parts) {
    const names = serving.filter((server) => !isReported(server)).map(({ name }) => name);
    if (names.length > 0) yield `${part} of ${names.join(", ")}. ${advice}.`;
  }
  const count = Math.max(0, ...serving.map(({ membership }) => membership?.servers.length ?? 0));
  if (count > namedCount) yield `${count - namedCount} of the ${count} members. Name all of them.`;
}
