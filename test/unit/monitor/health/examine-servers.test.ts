import { expect, test } from "vitest";
import { OptionReader } from "../../../../src/config/option-reader.ts";
import { FourLetterWordRejectedError } from "../../../../src/monitor/commands.ts";
import { CONDITIONS, condition } from "../../../../src/monitor/health/conditions.ts";
import { examineServers } from "../../../../src/monitor/health/examine-servers.ts";
import { headlinesOf } from "../../../../src/monitor/health/headlines.ts";
import { votingText } from "../../../../src/monitor/health/membership-checks.ts";
import { optionValues } from "../../../../src/monitor/health/option-values.ts";
import { unknownSetup } from "../../../../src/monitor/health/read-server.ts";
import type { ServerFacts } from "../../../../src/monitor/health/server-checks.ts";
import { otherSharedSettings } from "../../../../src/monitor/health/shared-settings.ts";
import { reportedRoleOf, safetyStates } from "../../../../src/monitor/health-rules.ts";
import { membershipIn } from "../../../../src/monitor/server-state.ts";

const membershipOf = (hosts: string, lines = "") =>
  membershipIn(
    [
      ...hosts.split(" ").map((host, at) => `server.${at + 1}=${host}:${10 + at}:${20 + at}`),
      ...lines.split(" "),
    ].join("\n"),
  )!;

/** A leader of which everything has been read. */
function server(fields: Partial<ServerFacts> = {}, lines = ""): ServerFacts {
  const settings = new Map(
    lines.split(" ").map((line) => {
      const [key = "", value = ""] = line.split("=");
      return [key, { key, value, origin: { kind: "entry" } }] as const;
    }),
  );
  const { isPending: _, ...setup } = unknownSetup();
  const before = {
    name: "zk",
    address: "",
    role: fields.role ?? "leader",
    time: 0,
    numbers: { watch_count: 0, stale_sessions_expired: 0 },
  };
  return {
    ...setup,
    ...before,
    before,
    seconds: 1,
    settings,
    options: optionValues(new OptionReader(settings, new Map())),
    membership: membershipOf("a"),
    connections: [],
    environment: new Map([["command", "environment"]]),
    ownProblems: {},
    ...fields,
  };
}

const idsOf = (...servers: ServerFacts[]) => examineServers(servers).findings.map(({ id }) => id);

test.each([
  ["tick-too-short", "tickTime=", 99, 100],
  ["sync-limit-short", "tickTime=500 syncLimit=", 1, 2],
  ["sync-limit-long", "tickTime=500 syncLimit=", 241, 240],
  ["init-limit-below-sync-limit", "syncLimit=5 initLimit=", 4, 5],
  ["session-timeout-below-tick", "tickTime=500 minSessionTimeout=", 499, 500],
  ["session-timeout-below-tick", "minSessionTimeout=", 0, -1],
  ["session-timeout-capped", "maxSessionTimeout=", 3999, 4000],
  ["session-timeout-forced-long", "minSessionTimeout=", 60_001, 60_000],
  ["max-buffer-small", "jute.maxbuffer=", 2 ** 17 - 1, 2 ** 17],
  ["max-buffer-large", "jute.maxbuffer=", 2 ** 26 + 1, 2 ** 26],
  ["snapshots-too-frequent", "snapCount=", 999, 1000],
  ["snapshots-too-rare", "snapCount=", 1e7 + 1, 1e7],
  ["preallocation-huge", "preAllocSize=", 2 ** 20 + 1, 2 ** 20],
  ["purge-too-rare", "autopurge.purgeInterval=", 337, 336],
  ["flush-delay-long", "flushDelay=", 101, 100],
  ["local-sessions-not-upgraded", "localSessionsEnabled=true localSessionsUpgradingEnabled=", false, true],
  ["connections-unlimited", "maxClientCnxns=0 maxCnxns=", 0, 1],
  ["costly-words-open", "4lw.commands.whitelist=srvr,", "wchp", "wchs"],
  ["whitelist-malformed", "4lw.commands.whitelist=srvr,", "MNTR", ",mntr"],
  [
    "forwarded-address-trusted",
    "IPAuthenticationProvider.usexforwardedfor=true admin.serverAddress=",
    "0.0.0.0",
    "127.0.0.1",
  ],
  [
    "quorum-sasl-optional",
    "quorum.auth.enableSasl=true quorum.auth.learnerRequireSasl=true quorum.auth.serverRequireSasl=",
    false,
    true,
  ],
  ["quorum-tls-optional", "portUnification=true sslQuorum=", true, false],
  ["quorum-peers-unverified", "sslQuorum=true ssl.quorum.clientAuth=", "want", "need"],
  ["quorum-peers-unverified", "ssl.quorum.clientAuth=none sslQuorum=", true, false],
  ["tls-protocol-obsolete", "ssl.protocol=", "TLSv1", "TLSv1.2"],
  ["tls-protocol-obsolete", "ssl.quorum.enabledProtocols=TLSv1.3,", "TLSv1.1", "TLSv1.2"],
])("%s is found with %s%s, but not with %s", (id, lines, bad, good) => {
  expect(idsOf(server({}, lines + bad))).toContain(id);
  expect(idsOf(server({}, lines + good))).not.toContain(id);
});

test.each<[string, string, number, Record<string, number>?]>([
  ["descriptors-nearly-used", "open_file_descriptor_count", 8500, { max_file_descriptor_count: 10_000 }],
  ["descriptors-nearly-used", "open_file_descriptor_count", 72, { max_file_descriptor_count: 200 }],
  ["tree-memory-low", "tree_memory_bytes", 800, { tree_memory_limit_bytes: 1000 }],
  ["connections-waiting", "recent_connection_wait_ms", 2000],
  ["sequence-near-overflow", "high_sequence_counter", 2e9],
  ["backup-failing", "backup_failures", 0],
  ["backup-hole", "backup_recent_holes", 0],
  ["sessions-expiring", "stale_sessions_expired", 1],
  ["watches-leaking", "watch_count", 100_000],
  ["watches-leaking", "watch_count", 600_000, { znode_count: 1000, num_alive_connections: 300 }],
  ["writes-slow", "sum_updatelatency", 5000, { cnt_updatelatency: 10 }],
])("%s is found once %s exceeds %d", (id, name, limit, others = {}) => {
  const at = (value: number) => idsOf(server({ numbers: { ...others, [name]: value }, seconds: 0.5 }));
  expect([at(limit), at(limit + 1)]).toEqual([[], [id]]);
});

test("a server without a quorum is still checked for resources, but not for settings", () => {
  expect(idsOf(server({ role: "read-only", numbers: { tls_reload_failing: 1 } }, "skipACL=yes"))).toEqual([
    "no-quorum",
    "server-read-only",
    "tls-reload-failing",
  ]);
});

test.each([
  ["a b", "", "", ["two-voters"]],
  ["a b", "", "oraclePath=/oracle", []],
  ["a b c d e f g", "", "", []],
  ["a b c d e f g h", "", "", ["even-voters", "many-voters"]],
  ["a b c d e f g h", "group.1=1:2:3:4:5:6:7:8", "", []],
  ["a b [::1]", "", "", ["member-on-loopback"]],
  ["a a b c d", "", "", []],
])("the hosts %s with %j and %j have the findings %j", (hosts, groups, lines, ids) => {
  expect(idsOf(server({ membership: membershipOf(hosts, groups) }, lines))).toEqual(ids);
});

test("memberships are compared by their votes, not by their spelling", () => {
  const text = votingText(membershipOf("a b c", "group.1=1:2:3"));
  expect(votingText(membershipOf("x y z", "group.1=3:1:2 weight.1=1"))).toBe(text);
  expect(votingText(membershipOf("a b c", "group.1=1:2:3 weight.1=0"))).not.toBe(text);
});

test.each([
  ["4lw.commands.whitelist", "srvr, mntr", "mntr,srvr"],
  ["ssl.x509.clientCertIdSanMatchRegex", "a.*", "a.*"],
  ["ssl.keyStore.location", "/a", "(a file)"],
  ["snapCount", "", "(not set)"],
  ["ssl.keyStore.password", "x", "(a secret)"],
  ["ssl.keyStore.password", null, "(not set)"],
  ["skipACL", "yes", undefined],
  ["tickTime", "1", undefined],
  ["admin.serverPort", "1", undefined],
])("among the other shared settings, %s=%s is compared as %s", (key, text, compared) => {
  expect(otherSharedSettings((each) => (each === key ? text : null)).get(key)).toBe(compared);
});

const wordFailures = new Map(
  ["conf", "cons", "admn"].map((word) => [word, new FourLetterWordRejectedError()]),
);

test.each<[string, Partial<ServerFacts>[], RegExp[]]>([
  ["no servers", [], []],
  ["a pending setup", [unknownSetup()], [/being read/]],
  ["only learners", [{ role: "observer" }, { role: "follower" }], [/^the other members/]],
  [
    "a named member that refuses",
    [{ membership: membershipOf("a b") }, { role: "unknown", problem: "refused" }],
    [],
  ],
  ["a member that is slow", [{ role: "unknown" }], [/not responded yet/]],
  ["a rejected conf", [{ membership: undefined, wordFailures }], [/Add conf to 4lw.commands.whitelist\.$/]],
  [
    "a failing AdminServer",
    [{ connections: undefined, wordFailures, adminFailure: new Error("late") }],
    [/\(late\)\. Add cons .* check the AdminServer/],
  ],
  [
    "a rejected admn",
    [{ ownProblems: undefined, numbers: { watch_count: 0, container_backlog: 0 }, wordFailures }],
    [/Add admn/],
  ],
])("the gaps with %s", (_, servers, gaps) => {
  expect(examineServers(servers.map((fields) => server(fields))).gaps).toEqual(
    gaps.map((gap) => expect.stringMatching(gap)),
  );
});

test.each([
  [2, 1, "follower"],
  [2, 0, undefined],
  [3, 1, undefined],
])(
  "with %d voters and %d followers in sync, an unreachable member is reported as %s",
  (size, synced, role) => {
    const away = server({ role: "unreachable" });
    expect(
      reportedRoleOf(away, [
        away,
        server({ role: "observer" }),
        server({ numbers: { quorum_size: size, synced_followers: synced } }),
      ]),
    ).toBe(role);
  },
);

test("a halt is described by the server that causes it", () => {
  const members = [1, 2, 3].map((serverId) =>
    server({ serverId, safety: { state: "halted", server: 2, detail: "", reason: `of ${serverId}` } }),
  );
  expect(safetyStates(members, "halted")).toEqual([members[1]!.safety]);
});

test("a headline uses the condition of its own id, and keeps details that span lines", () => {
  for (const each of CONDITIONS) expect(condition(each.id)).toBe(each);
  expect(
    headlinesOf([{ ...condition("backup-failing"), problems: ["It fails. No\nroom."] }], [server()]),
  ).toMatchObject([{ title: "It fails", parts: { details: "No\nroom." } }]);
});
