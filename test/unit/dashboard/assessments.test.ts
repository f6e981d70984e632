import { expect, test } from "vitest";
import { healthOf } from "../../../dashboard-ui/values/health.ts";
import { NOT_SERVING } from "../../../src/admin/not-serving.ts";
import { remoteServers } from "../../../src/cli/frame/members.ts";
import { examineServers } from "../../../src/monitor/health/examine-servers.ts";
import { headlinesOf } from "../../../src/monitor/health/headlines.ts";
import { unknownSetup } from "../../../src/monitor/health/read-server.ts";
import {
  hasDigestMismatch,
  hasLongRequestQueue,
  reportedRoleOf,
  withDigestRecovery,
} from "../../../src/monitor/health-rules.ts";
import { inferredEvents, sampleBetween } from "../../../src/monitor/observations.ts";
import { readByCommands } from "../../../src/monitor/read-status.ts";
import { roleSpans } from "../../../src/monitor/role-spans.ts";
import { waitsOf } from "../../../src/monitor/sessions/waits.ts";
import type { MemberStatus } from "../../../src/monitor/types.ts";
import { withRemarks } from "../../../src/monitor/unusual-settings.ts";
import { ALL_CHECKS } from "../../../src/tools/doctor/catalogue.ts";

const follower = (name: string, more: Partial<MemberStatus> = {}): MemberStatus => ({
  name,
  address: name,
  role: "follower",
  zxid: "0x9",
  numbers: {},
  ...more,
});

/** Evaluates statuses as the dashboard inside a member does. */
function examine(members: MemberStatus[]) {
  const { findings, gaps } = examineServers(
    members.map((member) => {
      const facts = { ...member, time: 0, reportedRole: reportedRoleOf(member, members) };
      return { ...facts, ...unknownSetup(), before: facts, seconds: 1 };
    }),
  );
  return { findings: headlinesOf(findings, members), gaps };
}

test.each<[Partial<MemberStatus>, string[]]>([
  [{}, []],
  [{ role: "leader" }, ["Multiple leaders"]],
  [{ role: "standalone" }, ["A standalone server is among the members"]],
  [{ role: "unreachable", problem: "no route" }, []],
  [{ zxid: "0x1" }, ["c is behind the leader"]],
  [{ disk: { freeBytes: 1e9, totalBytes: 1e11 } }, ["c: Its disk is nearly full"]],
  [
    { numbers: { open_file_descriptor_count: 400, max_file_descriptor_count: 512 } },
    ["c: It uses 400 of 512 file descriptors"],
  ],
  [{ numbers: { digest_mismatches_count: 1 } }, ["c: Its data differs from the leader's"]],
  [{ role: "looking" }, ["c is cut off from the leader"]],
  [{ role: "read-only" }, ["c is read-only"]],
  [
    { numbers: { digest_mismatches_count: 1 }, hasDigestRecovered: true },
    ["c: It has past digest mismatches"],
  ],
])("the findings for a member with %j", (more, titles) => {
  const leader = follower("a", { role: "leader", numbers: { quorum_size: 3, synced_followers: 2 } });
  expect(examine([leader, follower("b"), follower("c", more)]).findings.map(({ title }) => title)).toEqual(
    titles,
  );
});

test.each<[string, Partial<MemberStatus>, Partial<MemberStatus>, boolean]>([
  ["is past if Apache applies a txn without counting", {}, {}, false],
  ["stays past while nothing is written", { hasDigestRecovered: true }, { zxid: "0x100000001" }, false],
  [
    "is present if the count rises",
    { hasDigestRecovered: true },
    { numbers: { digest_mismatches_count: 5 } },
    true,
  ],
  ["stands without a txn", {}, { zxid: "0x100000001" }, true],
  ["stands if an epoch only begins", {}, { zxid: "0x200000000" }, true],
  ["stands without an earlier zxid", { zxid: undefined }, {}, true],
  ["stands for a standalone server", {}, { role: "standalone" }, true],
  ["stands without a zxid", {}, { zxid: undefined }, true],
  ["stands for an unknown product", {}, { version: undefined }, true],
  [
    "stands for our server, which never counts a fuzzy snapshot",
    {},
    { version: "3.9.4-menagerie-0.2.0" },
    true,
  ],
])("a digest mismatch %s", (_, before, now, expected) => {
  const apache = { version: "3.9.3-abc", numbers: { digest_mismatches_count: 4 } };
  const status = withDigestRecovery(
    follower("a", { ...apache, zxid: "0x100000002", ...now }),
    follower("a", { ...apache, zxid: "0x100000001", ...before }),
  );
  expect(hasDigestMismatch(status)).toBe(expected);
});

test("counters become rates and events, unless they were reset", () => {
  const at = (time: number, count: number) => ({
    time,
    status: follower("a", {
      numbers: { cnt_readlatency: count, connection_request_count: count, cnt_snapshottime: count },
    }),
  });
  expect(sampleBetween(at(0, 0), at(5000, 500))).toMatchObject({ reads_per_s: 100, writes_per_s: null });
  expect([...inferredEvents(at(0, 0), at(5000, 500))].map(({ kind }) => kind)).toEqual([
    "snapshot",
    "reconnect_storm",
  ]);
  expect(sampleBetween(at(0, 500), at(5000, 1)).reads_per_s).toBeNull();
});

test.each([
  ["_c_z-__READ__", "_c_a-__WRIT__"],
  ["z__rlock__", "a__lock__"],
])("the readers before the first writer hold the lock together: %s", async (read, write) => {
  const names = [read, read, write, read, "member-"];
  const { waiting } = await waitsOf(
    new Map(names.map((name, at) => [`s${at}`, [`/l/${name}000000000${at}`]])),
  );
  expect(waiting.get("s3")).toEqual([{ path: "/l", holders: ["s0", "s1"], waiters: ["s2", "s3"] }]);
});

test.each([
  [
    "Menagerie",
    "/s/leases/_c_p-lease-0000000000",
    "/s/leases/_c_q-lease-0000000001",
    "/s/locks/_c_r-lock-",
    [],
  ],
  [
    "Curator",
    "/s/leases/_c_p-lease-0000000000",
    "/s/leases/_c_q-lease-0000000001",
    "/s/locks/_c_r-lock-",
    ["/s/leases/_c_a-lease-0000000002"],
  ],
  ["kazoo", `/s/${"a".repeat(32)}`, `/s/${"b".repeat(32)}`, "/s-__lock__/r__lock__", []],
])(
  "the waiters of %s's semaphore wait for its holders, and not for each other",
  async (_, p, q, guard, early) => {
    const { holding, waiting } = await waitsOf(
      new Map([
        ["p", [p]],
        ["q", [q]],
        ["r", [`${guard}0000000002`, ...early]],
        ["s", [`${guard}0000000003`]],
      ]),
    );
    const queues = [{ path: "/s", holders: ["p", "q"], waiters: ["r", "s"] }];
    expect(Object.fromEntries(holding)).toEqual({ p: queues, q: queues });
    expect(Object.fromEntries(waiting)).toEqual({ r: queues, s: queues });
  },
);

test("a lock that is merely named locks stays a lock", async () => {
  const { waiting } = await waitsOf(
    new Map([0, 1].map((at) => [`s${at}`, [`/a/locks/lock-000000000${at}`]])),
  );
  expect(waiting.get("s1")).toEqual([{ path: "/a/locks", holders: ["s0"], waiters: ["s1"] }]);
});

test("the banner says that it counts findings", () => {
  const findings = ["a is unreachable", "b", "c"].map((title) => ({
    level: "bad" as const,
    title,
    advice: "",
  }));
  const overview = { time: 0, members: [], findings, gaps: [], events: [], roles: [] };
  expect(healthOf(overview, false).problem).toBe("a is unreachable, and 2 more findings");
});

test("a standby of an election is not blocked", async () => {
  const waits = await waitsOf(new Map([0, 1].map((at) => [`s${at}`, [`/e/7-core-n_000000000${at}`]])));
  expect([waits.holding.size, waits.waiting.size]).toEqual([0, 0]);
  expect([...waits.elections.values()].flat().map(({ isLeader }) => isLeader)).toEqual([true, false]);
});

test.each([
  [3, "Healthy", []],
  [undefined, "Degraded", ["c is unreachable"]],
])("an unreachable server is only down if nobody follows it: leader id %s", (leaderId, label, titles) => {
  const members = [
    follower("a", { leaderId }),
    follower("c", { role: "unreachable", serverId: 3, problem: "no route" }),
  ];
  const { findings, gaps } = examine(members);
  expect(findings.map((finding) => finding.title)).toEqual(titles);
  expect(gaps.some((gap) => gap.startsWith("c, which serves"))).toBe(titles.length === 0);
  expect(healthOf({ time: 0, members, findings, gaps, events: [], roles: [] }, false).label).toBe(label);
});

test("role changes become periods, without the time in which the role is unknown", () => {
  const changes = (["leader", "unknown", "looking", "looking", "follower", "unreachable"] as const).map(
    (role, time) => ({ role, time }),
  );
  const spans = (more: Partial<MemberStatus>) =>
    roleSpans(follower("a", more), changes, 9).map(({ role, from, to }) => `${role} ${from}-${to}`);
  expect(spans({})).toEqual(["leader 0-1", "looking 2-4", "follower 4-5", "unreachable 5-9"]);
  expect(spans({ reportedRole: "follower" }).at(-1)).toBe("follower 4-9");
});

test("only options on which members should agree are compared", () => {
  const member = (name: string, value: string) => ({
    name,
    notes: [],
    settings: ["tickTime", "clientPort"].map((key) => ({ key, value, origin: null, remarks: [] })),
  });
  const [first] = withRemarks([member("a", "2000"), member("b", "3000")]);
  expect(first!.settings.map(({ remarks }) => remarks)).toEqual([
    ["b has 3000. All members should agree."],
    [],
  ]);
});

const SUPER_DIGEST = "DigestAuthenticationProvider.superDigest";

test.each<[string, [string | null, string | null], [string | null, string | null], string[][]]>([
  ["maxClientCnxns", ["60", null], ["10", "file"], [["b has 10"], ["a has 60"]]],
  ["backup.interval", [null, null], ["1h", "file"], [["b has 1h"], ["a has no value"]]],
  [SUPER_DIGEST, [null, null], ["***", "file"], [["b has a value"], ["a has no value"]]],
  [SUPER_DIGEST, ["***", "file"], ["***", "file"], [[], []]],
  ["forceSync", ["yes", null], ["true", "file"], [[], []]],
  ["sslQuorum", ["false", null], ["true", "file"], [["b has true"], ["a has false"]]],
  ["quorumCnxnTimeoutMs", ["10000", null], ["20000", null], [[], []]],
])("the differences in %s are marked on each server", (key, a, b, expected) => {
  const members = Object.entries({ a, b }).map(([name, [value, origin]]) => ({
    name,
    notes: [],
    settings: [{ key, value, origin, remarks: [] }],
  }));
  expect(withRemarks(members).map(({ settings }) => settings[0]!.remarks)).toEqual(
    expected.map((texts) => texts.map((text) => `${text}. All members should agree.`)),
  );
});

test.each([
  ["forceSync", "no", "force-sync-off"],
  ["skipACL", "yes", "acls-skipped"],
  ["maxClientCnxns", "0", "connections-unlimited"],
  ["autopurge.purgeInterval", "0", "purge-off"],
  ["4lw.commands.whitelist", "*", "costly-words-open"],
  ["dataDir", "/tmp/zookeeper", "data-in-tmp"],
  ["digest.enabled", "false", "digest-off"],
])("the dashboard explains %s=%s as the doctor explains %s", (key, value, id) => {
  const [member] = withRemarks([
    { name: "a", notes: [], settings: [{ key, value, origin: null, remarks: [] }] },
  ]);
  expect(member!.settings[0]!.remarks).toEqual([ALL_CHECKS.find((check) => check.id === id)!.meaning]);
});

test("a server without a quorum is looking, and any other error of its AdminServer is a failure", async () => {
  const failingWith = (error: string) => ({
    name: "a",
    address: "a",
    serverId: 1,
    command: async (name: string) => JSON.stringify({ error: name === "monitor" ? null : error }),
    word: async () => "",
  });
  expect(await readByCommands(failingWith(NOT_SERVING))).toMatchObject({ role: "looking" });
  await expect(readByCommands(failingWith("Unknown command"))).rejects.toThrow("Unknown command");
});

test("--admin names each server's AdminServer", () => {
  const urls = (servers: string, admin?: string) =>
    remoteServers(servers, admin).map(({ adminUrl }) => adminUrl);
  expect(urls("a:1,a:2,[::1]:3")).toEqual([undefined, undefined, "http://[::1]:8080/commands"]);
  expect(urls("a,b,c", "81, none, https://c/zk/")).toEqual([
    "http://a:81/commands",
    undefined,
    "https://c/zk",
  ]);
  expect(() => urls("a,b,c", "1,2")).toThrow("each of the 3 servers");
  expect(() => urls("a:1,a:2", "81")).toThrow("several servers run on a");
  expect(() => urls("a", "a:8080")).toThrow("ports, URLs");
  expect(() => urls("a/kafka")).toThrow("leave /kafka out");
});

test.each([
  [499, undefined, false],
  [499, 0, false],
  [500, undefined, true],
  [500, 10_000, true],
  [32, 64, false],
  [33, 64, true],
])("%d waiting requests under a lowered limit of %s are too many: %s", (requests, limit, isLong) => {
  const numbers = {
    outstanding_requests: requests,
    ...(limit !== undefined && { lowered_request_limit: limit }),
  };
  expect(hasLongRequestQueue({ numbers })).toBe(isLong);
});
