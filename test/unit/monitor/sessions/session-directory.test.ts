import { expect, onTestFinished, test, vi } from "vitest";
import type { TrafficView } from "../../../../src/admin/top-traffic.ts";
import { performance } from "../../../../src/base/real-time.ts";
import { EnsembleMonitor } from "../../../../src/monitor/ensemble-monitor.ts";
import { MONITOR_LIMITS } from "../../../../src/monitor/limits.ts";
import { readTraffic } from "../../../../src/monitor/read-traffic.ts";
import { SessionDirectory } from "../../../../src/monitor/sessions/session-directory.ts";
import { replacePauses } from "../../../support/cli/directories.ts";
import type { Script } from "../../../support/monitor/scripted-member.ts";
import { scriptedMonitor } from "../../../support/monitor/scripted-member.ts";
import { override } from "../../../support/override.ts";

const ALL = async (paths: readonly string[]) => new Set(paths);
const USAGE = { requests: 60, bytes: 600, time_ms: 6 };

const connections = (ids: number[], fields = {}) => ({
  connections: [],
  secure_connections: ids.map((id) => ({
    session_id: id,
    remote_socket_address: `host${id}`,
    established: 0,
    last_cxid: 0,
    packets_received: 10,
    ...fields,
  })),
});
const dump = (paths: Record<number, string[]>) => ({ session_id_to_ephemeral_paths: paths });
const watches = (paths: Record<number, string[]>) => ({ session_id_to_watched_paths: paths });
const traffic = (fields: object) => ({
  window_ms: 60_000,
  total: USAGE,
  clients: [],
  sessions: [],
  paths: [],
  errors: [],
  error_paths: [],
  error_clients: [],
  limited: [],
  ...fields,
});

const viewWith = (rights: Partial<TrafficView>) => async (): Promise<TrafficView> => ({
  visiblePath: (path) => path,
  showsIdentity: () => false,
  rulesAllow: () => true,
  ...rights,
});

function ensembleOf(...members: Script[]) {
  const clock = vi.spyOn(performance, "now").mockReturnValue(0);
  onTestFinished(() => clock.mockRestore());
  const expire = () => clock.mockReturnValue(performance.now() + 10_000);
  const monitors = members.map((script, at) =>
    scriptedMonitor(script, `zk${at}`, { status: { role: "follower", zxid: "0x1", version: "menagerie" } }),
  );
  const directory = new SessionDirectory(
    override(new EnsembleMonitor({ members: async () => [] }), { monitors: async () => monitors }),
    () => new Set(),
  );
  const list = async () => {
    expire();
    return (await directory.list("", ALL)).sessions;
  };
  return { monitors, directory, expire, list };
}

test("waits are summed over all locks, readers share a lock, and nobody waits for itself", async () => {
  const { list, directory } = ensembleOf({
    connections: connections([1, 2, 3]),
    dump: dump({
      1: ["/a/lock-0000000003", "/b/write-0000000003"],
      2: ["/a/lock-0000000004", "/b/read-0000000002"],
      3: ["/a/z-lock-0000000001", "/a/lock-0000000002", "/b/read-0000000001"],
    }),
  });
  expect((await list()).map(({ id, holdsUp, waitsFor }) => `${id} ${holdsUp} ${waitsFor}`)).toEqual([
    "0x3 3 0",
    "0x2 1 1",
    "0x1 0 3",
  ]);
  expect(await directory.detail("0x3", async () => new Set(["/b"]))).toMatchObject({
    ephemerals: ["/b/read-0000000001"],
    holdsUp: [{ path: "/b", session: "0x1", address: "host1" }],
  });
  const view = viewWith({ rulesAllow: (path) => path.startsWith("/a") });
  expect((await directory.detail("0x1", ALL, view))!.ephemerals).toEqual(["/a/lock-0000000003"]);
});

test("a holder that waits for another permit waits only for the other holders", async () => {
  const [a, b] = ["a", "b"].map((digit) => `/s/${digit.repeat(32)}`);
  const { list, directory } = ensembleOf({
    connections: connections([1, 2]),
    dump: dump({ 1: [a!], 2: [b!, "/s-__lock__/x__lock__0000000002"] }),
  });
  expect((await list()).map(({ id, holdsUp, waitsFor }) => `${id} ${holdsUp} ${waitsFor}`)).toEqual([
    "0x1 1 0",
    "0x2 0 1",
  ]);
  expect(await directory.detail("0x2", ALL)).toMatchObject({
    waitsFor: [{ path: "/s", session: "0x1" }],
    holdsUp: [],
  });
});

test("a session keeps its latest connection for as long as it has ephemerals", async () => {
  const a: Script = { connections: connections([1]), dump: dump({ 1: ["/e"] }) };
  const b: Script = { connections: connections([]) };
  const { list, directory } = ensembleOf(a, b);
  await list();
  [a.connections, b.connections] = [b.connections, a.connections];
  await list();
  b.connections = undefined;
  expect(await list()).toMatchObject([{ isDisconnected: false }]);
  b.connections = connections([]);
  expect(await list()).toMatchObject([{ isDisconnected: true, lastConnection: { member: "zk1" } }]);
  a.dump = dump({});
  expect(await list()).toEqual([]);
  expect(await directory.addresses(["0x1"], ALL)).toEqual({});
});

test("a session is disconnected only if the next list lacks it too, and covers all serving members", async () => {
  const a: Script = { connections: connections([1]) };
  const { directory, monitors, expire } = ensembleOf(a, {});
  let pauses = 0;
  replacePauses(() => {
    a.connections = connections([1, 2]);
    if (++pauses >= 3) expire();
  });
  expect(await directory.disconnected(["0x3"])).toEqual([]);
  override(monitors[1]!, { status: { role: "unreachable" } });
  expire();
  expect(await directory.disconnected(["0x1", "0x2", "0x3"])).toEqual(["0x3"]);
});

test("pings do not end the idle time, and a reset counter gives no rate", async () => {
  const member: Script = {};
  const { list } = ensembleOf(member);
  const after = async (fields: object) => {
    member.connections = connections([1], fields);
    return (await list())[0]!.connection!;
  };
  expect((await after({})).requestsPerS).toBeNull();
  const pinged = await after({ packets_received: 20 });
  expect(pinged.idleMs).toBe(pinged.connectedMs);
  expect((await after({ packets_received: 20 })).requestsPerS).toBe(0);
  expect(await after({ packets_received: 2, last_cxid: 5 })).toMatchObject({ idleMs: 0, requestsPerS: null });
});

test("an identity stays with an idle session, for the viewers who could see it", async () => {
  const member: Script = { connections: connections([1]) };
  const { directory, list } = ensembleOf(member);
  const view = viewWith({ showsIdentity: (row) => row.private_paths!.includes("/a") });
  for (const paths of [["/a"], [], undefined]) {
    member.top_traffic = traffic({
      sessions: paths ? [{ ...USAGE, session: "0x1", identity: "ann", private_paths: paths }] : [],
    });
    expect(await list()).toMatchObject([{ name: null }]);
    expect((await directory.list("ANN", ALL, "name", true, view)).sessions).toMatchObject([{ name: "ann" }]);
  }
});

test("lists come from the members that answer and are small enough, also by four-letter words", async () => {
  const { list, monitors } = ensembleOf(
    { connections: connections([1]), wchc: watches({ 1: ["/w"] }), dump: dump({}) },
    {},
    {
      cons: " /a:1[1](queued=0,sid=0x2)\n /a:2[0](queued=0)\n /a:3[1](queued=0,sid=0x3)\n",
      wchc: "0x2\n\t/a\n\t/b\n",
      dump: "0x1:\n\t/a\n\t/b\n0x3:\n\t/c\n",
    },
    {},
  );
  const many = MONITOR_LIMITS.listedPathsMax + 1;
  override(monitors[0]!, { status: { numbers: { watch_count: many, ephemerals_count: many } } });
  expect(await list()).toMatchObject([
    { id: "0x1", ephemerals: 2, watches: null },
    { id: "0x2", ephemerals: 0, watches: 2, connection: { member: "zk2" } },
    { id: "0x3", ephemerals: 1, watches: 0 },
  ]);
});

test("sessions are sorted before the list is cut, and those without a value come last", async () => {
  const ids = Array.from({ length: MONITOR_LIMITS.rowsMax + 1 }, (_, at) => at + 1);
  const { directory } = ensembleOf({ connections: connections(ids), dump: dump({ 9999: ["/e"] }) });
  for (const isDescending of [true, false]) {
    const { sessions, total } = await directory.list("", ALL, "address", isDescending);
    expect(sessions.map(({ id }) => Number(id))).toEqual(
      (isDescending ? ids.toReversed() : ids).slice(0, -1),
    );
    expect(total).toBe(ids.length + 1);
  }
});

test("watchers fall back to the data watches of Apache members, with a note", async () => {
  const { directory } = ensembleOf(
    { watch_summary: { watchers: { 1: ["children"] } } },
    { watch_summary: {}, wchc: watches({ 2: ["/x", "/a"], 3: ["/a/b"], 4: ["/a"] }) },
    {},
  );
  const { watchers, notes } = (await directory.watchers("/a", ALL))!;
  expect(watchers.map(({ session, member, scopes }) => `${session} ${member} ${scopes}`)).toEqual([
    "0x1 zk0 children",
    "0x2 zk1 data",
    "0x4 zk1 data",
  ]);
  expect(notes.join(" ")).toMatch(/not reported by zk1\. .* read from zk2\.$/);
});

test("traffic is summed as rates over each member's own window, and names the silent members", async () => {
  const paths = [{ ...USAGE, path: "/a" }];
  const { monitors } = ensembleOf(
    {},
    { top_traffic: traffic({ paths }) },
    { top_traffic: traffic({ paths, window_ms: 10_000 }) },
  );
  expect(await readTraffic(monitors)).toMatchObject({
    total: { requests: 7, bytes: 70 },
    paths: [{ path: "/a", requests: 7 }],
    missing: ["zk0"],
  });
});

test("a disconnected holder keeps its address and identity, and is listed first", async () => {
  const member: Script = {
    connections: connections([1, 2, 3, 4, 5]),
    dump: dump({ 2: ["/e/n_0000000001"], 3: ["/l/lock-0000000002"], 4: ["/a"], 5: ["/l/lock-0000000001"] }),
    top_traffic: traffic({
      sessions: [
        { ...USAGE, session: "0x5", identity: "ann", private_paths: ["/l"] },
        { ...USAGE, session: "0x1", identity: "bob" },
      ],
    }),
  };
  const { directory, list } = ensembleOf(member);
  await list();
  Object.assign(member, { connections: connections([1, 2, 3]), top_traffic: undefined });
  expect((await list()).map(({ id }) => Number(id))).toEqual([5, 4, 3, 2, 1]);
  const view = viewWith({ showsIdentity: () => true });
  expect((await directory.list("host5", ALL, "state", true, view)).sessions).toMatchObject([{ name: "ann" }]);
  expect((await directory.detail("0x3", ALL))!.waitsFor).toEqual([
    { path: "/l", session: "0x5", address: "host5" },
  ]);
  expect((await directory.detail("0x3", ALL, view))!.waitsFor).toMatchObject([{ name: "ann" }]);
});

test("a session is in each election once, and its details omit what the viewer may not list", async () => {
  const { directory } = ensembleOf({
    connections: connections([1, 2]),
    dump: dump({
      1: [
        "/r/read-0000000002",
        "/e/n_0000000003",
        "/e/n_0000000002",
        "/hidden/latch-0000000001",
        "/m/n_0000000002",
      ],
      2: ["/r/read-0000000001", "/e/n_0000000001", "/m/lock-0000000001"],
    }),
    wchc: watches({ 1: ["/z", "/hidden/a", "/hidden"] }),
  });
  expect(
    await directory.detail("0x1", (paths) => ALL(paths.filter((path) => path !== "/hidden"))),
  ).toMatchObject({
    summary: { leads: 1, standsBy: 1, waitsFor: 1 },
    elections: [{ path: "/e", isLeader: false }],
    waitsFor: [{ path: "/m" }],
    watches: ["/hidden", "/z"],
  });
});

test.each([
  ["ephemerals", [2, 3, 1]],
  ["watches", [3, 1, 2]],
  ["server", [1, 3, 2]],
  ["connected", [2, 1, 3]],
  ["idle", [1, 3, 2]],
  ["rate", [1, 2, 3]],
] as const)("sessions are sorted by %s, with ties by id", async (column, ids) => {
  const { directory } = ensembleOf(
    {
      connections: connections([3, 1], { last_cxid: 5 }),
      dump: dump({ 1: ["/a", "/b"], 3: ["/c"] }),
      wchc: watches({ 1: ["/a"] }),
    },
    { connections: connections([2], { established: 1e9 }) },
  );
  expect((await directory.list("", ALL, column, false)).sessions.map(({ id }) => Number(id))).toEqual(ids);
});

test("a label prefers the client's own name, and outlives a connection that no inventory has seen", async () => {
  const member: Script = { connections: connections([]), dump: dump({ 1: ["/brokers/ids/1"] }) };
  const { directory } = ensembleOf(member);
  await directory.names(["0x1"], ALL);
  for (const ids of [[1], []]) {
    member.connections = connections(ids, { client_name: "own" });
    vi.mocked(performance.now).mockReturnValue(performance.now() + 2000);
    expect(await directory.addresses(["0x1", "0x2"], ALL)).toEqual({ "0x1": "own (host1)" });
  }
});

test("the total counts the watchers that are not shown", async () => {
  const total = MONITOR_LIMITS.watchersMax + 1;
  const watchers = Object.fromEntries(Array.from({ length: total }, (_, id) => [id + 1, ["data"]]));
  const list = await ensembleOf({ watch_summary: { watchers } }).directory.watchers("/a", ALL);
  expect([list!.total, list!.watchers.length]).toEqual([total, total - 1]);
});

test.each(["clients", "sessions", "paths", "errors", "error_paths", "error_clients", "limited"] as const)(
  "every measure in the list of %s is a rate",
  async (list) => {
    const { monitors } = ensembleOf({ top_traffic: traffic({ [list]: [USAGE] }) });
    expect((await readTraffic(monitors))[list]).toMatchObject([{ requests: 1, bytes: 10, time_ms: 0.1 }]);
  },
);
