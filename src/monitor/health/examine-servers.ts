import { isServing, withDigestCharsets, withDigestRecovery } from "../health-rules.ts";
import type { Member } from "../member.ts";
import { readState } from "../server-state.ts";
import { type Examination, forEachNamed, runChecks } from "./check.ts";
import { DISTANCE_CHECKS } from "./distance-checks.ts";
import { ENSEMBLE_CHECKS } from "./ensemble-checks.ts";
import { gapsOf } from "./gaps.ts";
import { MEMBERSHIP_CHECKS } from "./membership-checks.ts";
import { readDetails } from "./read-server.ts";
import { RESOURCE_CHECKS } from "./resource-checks.ts";
import { SECURITY_CHECKS } from "./security-checks.ts";
import { SERVER_CHECKS, type ServerFacts } from "./server-checks.ts";
import { SETTING_CHECKS } from "./setting-checks.ts";

/** A server's own result is preferred, because it names the certificate or znode behind a gauge. */
const RESOURCES = RESOURCE_CHECKS.map((check) => ({
  ...check,
  find: (server: ServerFacts) => server.ownProblems?.[check.id] ?? check.find(server),
}));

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

/** Runs all checks of running servers. `doctor`, `status`, `top`, `migrate` and the dashboard show this result. */
export function examineServers(servers: readonly ServerFacts[]): Examination {
  const serving = withDigestCharsets(servers.filter(isServing));
  const settings = serving.map(({ name, options }) => ({ name, ...options }));
  const memberships = serving.flatMap(({ name, membership, serverId, options }) =>
    membership === undefined
      ? []
      : { name, membership, ownId: serverId, hasOracle: options.ensemble.oraclePath !== null },
  );
  const findings = [
    ...runChecks([...ENSEMBLE_CHECKS, ...DISTANCE_CHECKS], servers),
    ...runChecks(forEachNamed(SERVER_CHECKS), serving),
    ...runChecks(forEachNamed(RESOURCES), servers),
    ...runChecks(forEachNamed([...SETTING_CHECKS, ...SECURITY_CHECKS]), settings),
    ...runChecks(forEachNamed(MEMBERSHIP_CHECKS), memberships),
  ];
  return { findings, gaps: [...gapsOf(servers)] };
}
