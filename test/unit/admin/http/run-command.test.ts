import { Readable } from "node:stream";
import { beforeEach, describe, expect, test, vi } from "vitest";
import type { HttpCaller } from "../../../../src/admin/dashboard-host.ts";
import { ADMIN_COMMANDS, COMMAND_NAMES } from "../../../../src/admin/http/command-table.ts";
import { dashboardCommand } from "../../../../src/admin/http/dashboard-commands.ts";
import { JsonMap, jsonPieces } from "../../../../src/admin/http/json.ts";
import { MemberCalls } from "../../../../src/admin/http/member-calls.ts";
import { type CommandCall, runCommand } from "../../../../src/admin/http/run-command.ts";
import { ZXID_ZERO } from "../../../../src/protocol/zxid.ts";
import {
  CONNECTION_A,
  FakeAdminView,
  quorumView,
  unusedServices,
} from "../../../support/admin/fake-admin-view.ts";
import { override } from "../../../support/override.ts";
import { ENCRYPTION } from "../../../support/transport/transport-parts.ts";

const certificate = { subject: "CN=ann", alternativeNames: [] };
const CALLER: HttpCaller = {
  address: "192.0.2.1",
  port: 1,
  localAddress: "127.0.0.1",
  encryption: { ...ENCRYPTION, certificate },
};
let view: FakeAdminView;
beforeEach(() => {
  view = new FakeAdminView();
});

/** @param services replace methods of the insights and the backups */
async function run(line: string, call: Partial<CommandCall> = {}, services: object = {}) {
  const [name = "", query] = line.split("?");
  const { method } = ADMIN_COMMANDS[COMMAND_NAMES.get(name)!]!;
  const { fields, ...outcome } = await runCommand(
    {
      name,
      method,
      parameters: new Map(new URLSearchParams(query)),
      body: "",
      stream: Readable.from([]),
      authorization: "digest ann:pw",
      caller: CALLER,
      ...call,
    },
    {
      ...unusedServices,
      view,
      insights: { ...unusedServices.insights, ...services },
      backups: { ...unusedServices.backups, rejection: () => undefined, ...services },
    },
  );
  const entries = [...fields];
  expect(new Map(entries).size, "distinct keys").toBe(entries.length);
  return { ...outcome, json: JSON.parse([...jsonPieces(new JsonMap(entries))].join("")) };
}

describe("a caller", () => {
  test.each(["Basic", "basic", "BASIC"])("may send a login in UTF-8 as %s", async (scheme) => {
    await run("shed", { authorization: `${scheme} ${Buffer.from("zoë:a b:€").toString("base64")}` });
    expect(view.caller).toEqual({
      scheme: "digest",
      credential: "zoë:a b:€",
      login: { scheme: "basic", username: "zoë", password: "a b:€" },
      remoteHost: CALLER.address,
      certificate,
    });
  });

  test.each([
    ["x509", true, true, "x509"],
    [null, true, true, "ip"],
    [null, true, false, undefined],
    [null, false, true, undefined],
  ])(
    "with the header %s (local: %s, trusted: %s) has the scheme %s",
    async (authorization, isLocalProgram, trustsLocalCallers, scheme) => {
      await run("shed", { authorization, isLocalProgram }, { trustsLocalCallers });
      expect(view.caller?.scheme).toBe(scheme);
    },
  );

  test.each(["snap", "rest", "shed"])("of the alias %s is denied in Apache's words", async (command) => {
    expect((await run(command, { authorization: null })).json).toEqual({
      command,
      error: "Auth info is missing for the command",
    });
  });

  test.each([
    ["dump", "ephemerals"],
    ["wchc", "watchesBySession"],
    ["wchp", "watchesByPath"],
    ["wchs?path=/a", "watchersOf"],
  ])("of %s sees what its address, certificate and login allow", async (line, method) => {
    const read = vi.fn().mockReturnValue(line === "dump" ? { sessions: [] } : []);
    Object.assign(view, { [method]: read });
    await run(line);
    const { credentials, arrival } = read.mock.lastCall!.find((each) => typeof each === "object");
    expect(arrival).toMatchObject({ localAddress: CALLER.localAddress });
    expect(credentials).toMatchObject([
      { scheme: "ip", remoteHost: CALLER.address },
      { scheme: "x509", certificate },
      { credential: "ann:pw" },
    ]);
  });
});

test.each([
  "mntr",
  "envi",
  "sysp",
  "gtmk",
  "stmk?traceMask=1",
  "top",
  "zabstate",
  "timeline",
  "members",
  "settings",
  "load_samples",
  "client_limits",
  "confirm_call",
])("%s works while the server does not serve", async (line) => {
  view.serving = false;
  expect((await run(line)).json.error).toBeNull();
});

test.each([
  ["stmk?traceMask=0", "", { tracemask: 0 }],
  ["stmk?traceMask=%2B5", "", { tracemask: 5 }],
  ["shed", '{"percentage": 100}', { percentage_requested: 100 }],
  ["shed", '{"percentage": 0}', { connections_shed: 0 }],
  ["transfer_leadership", '{"server_id": 0}', { leader_id: 0 }],
  ["transfer_leadership", " \n", { leader_id: 1 }],
  ["top?limit=1", "", {}],
  ["top?limit=50", "", {}],
])("%s accepts the body %j", async (line, body, fields) => {
  expect((await run(line, { body })).json).toMatchObject({ ...fields, error: null });
});

test.each([
  "top?limit=1.5",
  "top?limit=0",
  "top?limit=51",
  "timeline?after=-1",
  "backup?part=other",
  "set_client_limits",
  "end_session",
  "end_session?session=12",
  `end_session?session=0x${"1".repeat(17)}`,
])("%s is a bad request", async (line) => {
  expect((await run(line)).status).toBe(400);
});

test.each([
  ["ended", 200],
  ["unknown", 404],
  ["timeout", 504],
])("a session's end with the outcome %s has the status %i, and is audited", async (outcome, status) => {
  const [endSession, audit] = [vi.fn(() => outcome), vi.spyOn(view, "audit")];
  expect((await run("end_session?session=0X1AB", {}, { endSession })).status).toBe(status);
  expect(endSession).toHaveBeenCalledWith("0x1ab", CALLER);
  expect(audit.mock.calls).toMatchObject([
    ["endSession", CALLER, { scheme: "digest" }, status === 200, "0x1ab"],
  ]);
});

test.each([
  ["elected", 200],
  ["unchanged", 200],
  ["rejected", 409],
  ["failed", 503],
] as const)("a transfer with the outcome %s has the status %i", async (outcome, status) => {
  view.transferLeadership = async () => ({ leader: undefined, outcome, message: "why" });
  expect(await run("transfer_leadership")).toMatchObject({
    status,
    json: { leader_id: null, error: status === 200 ? null : "why" },
  });
});

test.each([
  ["", true],
  ["streaming=TRUE", true],
  ["streaming=no", false],
])("a snapshot with %j is sent: %s", async (query, isSent) => {
  const { file, headers } = await run(`snapshot?${query}`, {}, { snapshot: () => ({ zxid: 26, bytes: 9 }) });
  expect([file !== undefined, headers]).toEqual([isSent, { last_zxid: "0x1a", snapshot_size: "9" }]);
});

test("a restore reports both zxids and its warnings", async () => {
  expect(
    await run("restore", {}, { restore: () => ({ snapshotZxid: 1, zxid: 2, warnings: ["w"] }) }),
  ).toMatchObject({ headers: { restore_zxid: "0x2" }, json: { last_zxid: 1, warnings: ["w"] } });
});

test("a poll does not repeat the last sample or event", async () => {
  const all = () => [1, 2, 3].map((id) => ({ id, time: 10 * id }));
  expect((await run("load_samples?after=20", {}, { loadSamples: all })).json.samples).toEqual(all().slice(2));
  expect((await run("timeline?after=2", {}, { timeline: all })).json.events).toEqual(all().slice(2));
});

test("only a member gets the authors of writes, in any epoch", async () => {
  const line = "authors?writes=0xff00000000000001@0x2a00000001,0x1@0x2";
  expect((await run(line)).status).toBe(403);
  expect(
    (await run(line, { isDashboard: true }, { authors: (writes: unknown) => writes })).json.authors,
  ).toEqual([
    ["0xff00000000000001", "0x2a00000001"],
    ["0x1", "0x2"],
  ]);
});

test("a TLS connection without a certificate has null for its identity", async () => {
  view.clients = [
    { ...CONNECTION_A, isSecure: true, tls: { identity: undefined, protocol: "TLSv1.3", cipher: "c" } },
  ];
  expect((await run("cons")).json).toMatchObject({
    connections: [],
    secure_connections: [{ x509_identity: null, x509_issuer: null }],
  });
});

test("server 0 can be an observer's master, and the target of the dashboard", async () => {
  view.quorumView = { ...quorumView([]), observerMasterId: 0 };
  expect((await run("mntr")).json.observer_master_id).toBe(0);
  view.configuration = () => ({ ...new FakeAdminView().configuration(), serverId: 1 });
  const memberCalls = override(new MemberCalls(() => [], undefined), {
    query: (...args: unknown[]) => args.join(" "),
  });
  expect(
    await dashboardCommand({ ...unusedServices, nextTurn: async () => {}, view, memberCalls }, "ruok?a=1", 0),
  ).toBe("0 ruok a=1");
});

test("zabstate describes a participant without a vote, with several addresses", async () => {
  view.quorumView = {
    ...quorumView([]),
    isVoting: false,
    quorumAddress: { all: ["[::1]:1", "b:2"], reachable: ["b:2"] },
  };
  expect((await run("zabstate")).json).toMatchObject({
    voting: false,
    quorum_address: {
      one: "[::1]:1",
      all_ports: [1, 2],
      all_host_strings: ["[::1]", "b"],
      reachable_address: "b:2",
      reachable_or_one: "b:2",
      all_reachable_addresses_or_all: ["b:2"],
    },
  });
});

test.each([
  [null, "ffffffffffffffff", -1],
  [{ zxid: ZXID_ZERO, timestampS: 0 }, "0", 0],
])("the last snapshot %j has the zxid %s", async (snapshot, zxid, timestamp) => {
  view.snapshot = snapshot;
  expect((await run("lsnp")).json).toMatchObject({ zxid, timestamp });
});

test("each directory and counter has its own field", async () => {
  const configuration = { ...view.configuration(), dataDir: "/data", dataLogDir: "/log" };
  view.configuration = () => configuration;
  expect((await run("conf")).json).toMatchObject({ data_dir: "/data", data_log_dir: "/log" });
  Object.assign(view.statisticsNow, {
    minLatencyMs: 1,
    outstandingRequests: 2,
    fsyncThresholdExceededCount: 3,
    authFailedCount: 4,
    nonMtlsRemoteConnectionCount: 5,
    nonMtlsLocalConnectionCount: 6,
    uptimeMs: 7.9,
    avgLatencyMs: 2 / 3,
  });
  expect((await run("srvr")).json.server_stats).toMatchObject({
    min_latency: 1,
    outstanding_requests: 2,
    fsync_threshold_exceed_count: 3,
    auth_failed_count: 4,
    non_mtlsremote_conn_count: 5,
    non_mtlslocal_conn_count: 6,
    uptime: 7,
    avg_latency: 0.6667,
  });
});

test("dump merges local and global sessions in the order of their expiry", async () => {
  // Objects reorder smaller integer keys.
  const listing = (...times: number[]) => ({
    buckets: times.map((expiresAtElapsedMs) => ({ expiresAtElapsedMs, elements: [] })),
  });
  override(view, { sessions: () => ({ local: listing(9e9), global: listing(8e9, 10e9) }) });
  expect(Object.keys((await run("dump")).json.expiry_time_to_session_ids).map(Number)).toEqual([
    8e9, 9e9, 10e9,
  ]);
});

test.each(["srvr", "stat", "isro"])("%s reports read-only mode", async (name) => {
  view.state = "read-only";
  expect((await run(name)).json.read_only).toBe(true);
});

test("each counter of an observer has its own field", async () => {
  const [observer] = quorumView([]).syncedObservers;
  view.quorumView = {
    ...quorumView([]),
    syncedObservers: [{ ...observer!, queuedPackets: 1, queuedPacketsBytes: 2, requests: 3 }],
  };
  expect((await run("obsr")).json.observers).toMatchObject([
    { queued_packets: 1, queued_packets_size: 2, requests: 3 },
  ]);
});
