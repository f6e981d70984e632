import { describe, expect, test } from "vitest";
import { type Check, runChecks } from "../../../../src/monitor/health/check.ts";
import { ENSEMBLE_CHECKS } from "../../../../src/monitor/health/ensemble-checks.ts";
import { MEMBERSHIP_CHECKS } from "../../../../src/monitor/health/membership-checks.ts";
import { unknownSetup } from "../../../../src/monitor/health/read-server.ts";
import { RESOURCE_CHECKS } from "../../../../src/monitor/health/resource-checks.ts";
import { SERVER_CHECKS, type ServerFacts } from "../../../../src/monitor/health/server-checks.ts";
import { membershipIn } from "../../../../src/monitor/server-state.ts";
import type { MemberFacts } from "../../../../src/monitor/types.ts";
import { serverReport } from "../../../support/monitor/scripted-member.ts";

/** Expects exactly one problem for each of the texts. */
function expectProblems<Facts>(
  checks: readonly Check<Facts>[],
  id: string,
  facts: NoInfer<Facts>,
  texts: string[],
): void {
  const [finding] = runChecks([checks.find((check) => check.id === id)!], facts);
  expect(finding?.problems ?? []).toEqual(texts.map((text) => expect.stringContaining(text)));
}

type Reading = Partial<Omit<ServerFacts, "before">> & { before?: Partial<MemberFacts> };

/** A follower that was read twice in ten seconds. By default, both readings are equal. */
function serverFacts({ before, ...fields }: Reading): ServerFacts {
  const { isPending: _, ...setup } = unknownSetup();
  const status = { ...serverReport(), time: 0 };
  return {
    ...status,
    ...setup,
    seconds: 10,
    ...fields,
    before: { ...status, ...(before ?? fields) },
  };
}

const settingsOf = (values: Record<string, string>) =>
  new Map(
    Object.entries(values).map(([key, value]) => [key, { key, value, origin: { kind: "entry" } as const }]),
  );

function membershipOf(voters: string[], observers: string[] = []) {
  const lines = [...voters, ...observers].map(
    (host, at) =>
      `server.${at + 1}=${host}:${2000 + at}:${3000 + at}:${at < voters.length ? "participant" : "observer"}`,
  );
  return membershipIn(lines.join("\n"))!;
}

describe("two readings of a server", () => {
  const reads = (count: number, sum: number, delays = 0) => ({
    cnt_readlatency: count,
    sum_readlatency: sum,
    client_limit_delays: delays,
  });
  const clients = (requests: number, alive: number) => ({
    connection_request_count: requests,
    num_alive_connections: alive,
  });

  test.each<[string, string, Record<string, number>, Record<string, number>, string[]]>([
    ["reads-slow", "ignores a slow past", reads(10, 9000), reads(20, 9010), []],
    ["reads-slow", "ignores a fast past", reads(1000, 0), reads(1010, 3000), ["300 ms"]],
    ["reads-slow", "ignores a past limit", reads(0, 0, 5), reads(10, 3000, 5), ["300 ms"]],
    ["reads-slow", "uses the totals when idle", reads(10, 3000), reads(10, 3000), ["300 ms"]],
    ["reads-slow", "distrusts totals with delays", reads(10, 3000, 5), reads(10, 3000, 5), []],
    ["reads-slow", "needs ten samples", reads(0, 0), reads(9, 9000), []],
    [
      "fsync-slow",
      "is not explained by a limit",
      {},
      { cnt_fsynctime: 10, sum_fsynctime: 3000, client_limit_delays: 1 },
      ["300 ms"],
    ],
    ["logins-failing", "needs both counters", {}, { auth_failed_count: 5 }, []],
    ["logins-failing", "ignores a reset", { auth_failed_count: 9 }, { auth_failed_count: 5 }, []],
    ["sessions-expiring", "is a rate", { stale_sessions_expired: 5 }, { stale_sessions_expired: 15 }, []],
    ["reconnect-storm", "ignores clients that leave", clients(0, 9000), clients(1, 0), []],
    ["requests-queued", "ignores a new burst", {}, { outstanding_requests: 900 }, []],
    ["requests-queued", "ignores a past burst", { outstanding_requests: 900 }, {}, []],
    [
      "handshakes-failing",
      "works with Apache's counter",
      { unsuccessful_handshake: 1 },
      { unsuccessful_handshake: 3 },
      ["2 TLS"],
    ],
  ])("%s %s", (id, _, before, numbers, texts) => {
    expectProblems(SERVER_CHECKS, id, serverFacts({ numbers, before: { numbers: before } }), texts);
  });
});

test("connections are counted for each whole IPv6 address", () => {
  const connections = [1, 2, 1, 2, 1, 2, 1, 2, 1].map((host, port) => ({
    remote_socket_address: `[2001:db8::${host}]:${port}`,
    session_id: `0x${port}`,
    established: 0,
    session_timeout: 6000,
    last_cxid: 0,
    packets_received: 1,
    outstanding_requests: 0,
  }));
  const facts = (maxClientCnxns: string) =>
    serverFacts({ connections, settings: settingsOf({ maxClientCnxns }) });
  expectProblems(SERVER_CHECKS, "host-near-connection-limit", facts("5"), ["::1] has 5 of 5"]);
  expectProblems(SERVER_CHECKS, "host-near-connection-limit", facts("0"), []);
});

test("a quota is compared with the usage of its own subtree and unit", () => {
  const quota = (name: string, used: number, limit: number) => ({
    [`${name}_usage_per_namespace`]: used,
    [`${name}_limit_per_namespace`]: limit,
  });
  const numbers = {
    ...quota("a_quota_count", 9, 10),
    ...quota("a_quota_bytes", 500, -1),
    ...quota("a_b_quota_bytes", 91, 100),
  };
  expectProblems(RESOURCE_CHECKS, "quota-nearly-used", { time: 0, numbers }, ["/a_b have 91 of 100 bytes"]);
  const measurements = {
    fullest_quota_percent: [0, 95, 90, 99].map((value, at) => ({ name: `/${at}`, value })),
  };
  expectProblems(RESOURCE_CHECKS, "quota-nearly-used", { time: 0, numbers, measurements }, ["/1 ", "/3 "]);
});

describe("a comparison of members", () => {
  const tree = (zxid: string, count: number) => ({ zxid, numbers: { znode_count: count } });
  const keeping = (version: string, count: string) => ({
    version,
    settings: settingsOf({ "backup.keep": count }),
  });
  const leading = (followers: number, voters: string, observers = ""): Reading => ({
    role: "leader",
    numbers: { synced_followers: followers },
    membership: membershipOf([...voters], [...observers]),
  });

  test.each<[string, string, Reading[], string[]]>([
    ["trees-differ", "groups by zxid", [tree("0x1", 1), tree("0x2", 2), tree("0x2", 3)], ["s1 ", "s2 "]],
    [
      "trees-differ",
      "skips a moving zxid",
      [tree("0x2", 2), { ...tree("0x2", 3), before: tree("0x1", 3) }],
      [],
    ],
    [
      "trees-differ",
      "skips a moving count",
      [tree("0x2", 2), { ...tree("0x2", 3), before: tree("0x2", 2) }],
      [],
    ],
    ["trees-differ", "skips a first reading", [tree("0x2", 2), { ...tree("0x2", 3), seconds: 0 }], []],
    [
      "settings-differ",
      "groups by version",
      [keeping("1", "1"), keeping("2", "2"), keeping("2", "3")],
      ["s1 ", "s2 "],
    ],
    [
      "settings-differ",
      "skips a member that does not serve",
      [keeping("1", "1"), { ...keeping("1", "2"), role: "looking" }],
      [],
    ],
    [
      "server-id-repeated",
      "skips unknown ids",
      [{}, {}, { serverId: 1 }, { serverId: 2 }, { serverId: 1 }],
      ["s2 ", "s4 "],
    ],
    ["no-quorum", "allows for a hidden leader", [{ role: "looking" }, { role: "unknown" }], []],
    ["voters-missing", "does not count observers", [leading(2, "abc", "d")], []],
    ["voters-missing", "knows that half is no quorum", [leading(2, "abcd")], ["One more failure"]],
    ["memberships-differ", "ignores host names", [leading(2, "abc"), leading(2, "def"), {}], []],
    ["memberships-differ", "compares roles", [leading(2, "abcd"), leading(2, "abc", "d")], ["s0 ", "s1 "]],
  ])("%s %s", (id, _, members, texts) => {
    const servers = members.map((member, at) => serverFacts({ name: `s${at}`, ...member }));
    expectProblems(ENSEMBLE_CHECKS, id, servers, texts);
  });
});

test.each<[string, string[], string[], string[]]>([
  ["quorum-on-one-host", ["a", "b", "B"], ["c", "d"], ["2, 3 run on b"]],
  ["quorum-on-one-host", ["a", "a", "b", "b", "c"], ["a"], []],
  ["two-voters", ["a", "b"], ["c"], ["2 voters"]],
  ["peer-on-wildcard", ["0.0.0.0", "b", "0.0.0.0"], [], ["server.3"]],
])("%s with the voters %j and the observers %j", (id, voters, observers, texts) => {
  expectProblems(
    MEMBERSHIP_CHECKS,
    id,
    { membership: membershipOf(voters, observers), ownId: 1, hasOracle: false },
    texts,
  );
});
