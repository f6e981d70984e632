import { expect, it } from "vitest";
import { runChecks } from "../../../../src/monitor/health/check.ts";
import { DISTANCE_CHECKS } from "../../../../src/monitor/health/distance-checks.ts";
import { unknownSetup } from "../../../../src/monitor/health/read-server.ts";
import type { ServerFacts } from "../../../../src/monitor/health/server-checks.ts";
import { membershipOf } from "../../../support/zab/ensemble-defaults.ts";

type Distance = (a: number, b: number) => number;

/** Each letter of `sites` is a member, from id 1. */
function layout(sites: string, roundTripsMs: Record<string, number>): Distance {
  return (a, b) => roundTripsMs[[sites[a - 1], sites[b - 1]].sort().join("")] ?? 0;
}

const REGIONS = layout("aabbc", { ab: 30, ac: 70, bc: 150 });

/**
 * The facts of an ensemble that has had these leaders, the current one last.
 * @param current the round trips under the current leader, if load has changed them
 */
function ensemble(size: number, distance: Distance, leaders: number[], current = distance): ServerFacts[] {
  const membership = membershipOf(size);
  const leaderId = leaders.at(-1)!;
  return membership.servers.map(({ id }) => {
    const numbers: Record<string, number> = id === leaderId ? { leader_uptime: 60_000 } : {};
    for (const { id: other } of membership.servers.filter((server) => server.id !== id)) {
      if (id === leaderId) numbers[`${other}_round_trip_ms`] = current(id, other);
      if ([id, other].includes(leaderId)) numbers[`${other}_lowest_round_trip_ms`] = current(id, other);
      // The earlier leaders have restarted, so only their followers remember.
      if (leaders.slice(0, -1).includes(other))
        numbers[`${other}_lowest_round_trip_ms`] = distance(id, other);
    }
    const role = id === leaderId ? "leader" : "follower";
    const facts = { name: `zk${id}`, address: "", role, serverId: id, leaderId, numbers, time: 0 } as const;
    return { ...facts, ...unknownSetup(), membership, before: facts, seconds: 1 };
  });
}

const problemsOf = (servers: readonly ServerFacts[]): readonly string[] =>
  runChecks(DISTANCE_CHECKS, servers).flatMap(({ problems }) => problems);

function far(id: number, change: (server: ServerFacts) => Partial<ServerFacts>): ServerFacts[] {
  return ensemble(5, REGIONS, [3, 5]).map((each) =>
    each.serverId === id ? { ...each, ...change(each) } : each,
  );
}

const withNumbers = (id: number, more: Record<string, number>): ServerFacts[] =>
  far(id, ({ numbers }) => ({ numbers: { ...numbers, ...more } }));

const preferring = (...preferredLeaders: number[]): ServerFacts[] =>
  far(5, ({ options }) => ({ options: { ...options, ensemble: { ...options.ensemble, preferredLeaders } } }));

it("names the near voters once a distant member has taken over", () => {
  const advice =
    "The leader, server 5, is 70 ms from a quorum. Servers 1, 2, 3, 4 are within about 30 ms of one: preferredLeaders=1,2,3,4";
  expect(problemsOf(ensemble(5, REGIONS, [3, 5]))).toEqual([advice]);
  expect(problemsOf(preferring(1, 5))).toEqual([advice]);
  expect(problemsOf(ensemble(3, layout("abc", { ab: 1, ac: 40, bc: 40 }), [1, 3]))).toEqual([
    expect.stringMatching(/preferredLeaders=1,2$/),
  ]);
});

it("does not name a voter that can never lead", () => {
  const hierarchy = { groups: [{ id: 1, members: [1, 2, 3, 4, 5] }], weights: [{ id: 2, weight: 0 }] };
  const servers = far(5, ({ membership }) => ({ membership: { ...membership!, hierarchy } }));
  expect(problemsOf(servers)).toEqual([expect.stringMatching(/preferredLeaders=1,3,4$/)]);
});

it.each<[string, ServerFacts[]]>([
  ["the leader is near", ensemble(5, REGIONS, [5, 3, 1])],
  ["there has been no other leader", ensemble(5, REGIONS, [5])],
  ["the difference is a few ms", ensemble(3, layout("abc", { ab: 1, ac: 9, bc: 9 }), [1, 3])],
  ["all are far apart", ensemble(3, layout("abc", { ab: 80, ac: 110, bc: 220 }), [1, 3])],
  ["load on a LAN has delayed all of the leader's pings", ensemble(5, layout("aaaaa", {}), [3, 5], () => 80)],
  ["the leader is new", withNumbers(5, { leader_uptime: 4000 })],
  ["a voter is starved", withNumbers(1, { lowered_request_limit: 50 })],
  ["requests queue up", withNumbers(5, { outstanding_requests: 900 })],
  ["a voter is down", far(4, () => ({ role: "unreachable" }))],
  ["a voter runs Apache", far(4, () => ({ version: "3.9.4-abc" }))],
  ["the leader reports no distances", far(5, () => ({ numbers: { leader_uptime: 60_000 } }))],
  ["a transfer is already due", preferring(1, 2)],
])("gives no advice if %s", (_, servers) => {
  expect(problemsOf(servers)).toEqual([]);
});
