import { expect, test, vi } from "vitest";
import { EnsembleMonitor } from "../../../src/monitor/ensemble-monitor.ts";
import type { Member } from "../../../src/monitor/member.ts";
import { MemberMonitor } from "../../../src/monitor/member-monitor.ts";
import { type Script, scriptedMember, serving } from "../../support/monitor/scripted-member.ts";
import { START_MS, virtualTime } from "../../support/monitor/virtual-time.ts";

/** A member whose answers follow `state`. */
function server(id = 1, role = "follower", zxid = 0x1_0000_0005) {
  const state = {
    isUp: true,
    hasTimeline: true,
    role,
    events: [] as object[],
    disks: [] as object[],
    problems: {},
    samples: [] as { time: number; pause_max_ms?: number }[],
  };
  const member: Member = {
    name: `zk${id}`,
    address: `zk${id}:2181`,
    serverId: undefined,
    async command(command) {
      const [name, after] = command.split("?after=");
      const response = {
        monitor: { version: "3.9.4-menagerie" },
        server_stats: { server_stats: { server_state: state.role, last_processed_zxid: zxid } },
        configuration: { server_id: id },
        timeline: state.hasTimeline && state,
        load_samples: { samples: state.samples.filter(({ time }) => time > Number(after)) },
      }[name!];
      if (!state.isUp || !response) throw new Error("refused");
      return JSON.stringify({ ...response, error: null });
    },
    word: async () => (state.isUp ? "Mode: follower\n" : ""),
  };
  const monitor = new MemberMonitor(member);
  const read = (change: Partial<typeof state> = {}) => {
    Object.assign(state, change);
    monitor.expire();
    return monitor.refresh();
  };
  return { state, member, monitor, read };
}

const event = (id: number, time: number, fields = {}) => ({
  id,
  time,
  kind: "snapshot",
  level: "info",
  text: "",
  ...fields,
});

test("each event is copied once, even if a restart reuses its id or two share a time", async () => {
  const { monitor, read } = server();
  await read({ events: [event(1, 10)] });
  await read({ events: [event(1, 10), event(2, 10)] });
  await read();
  await read({ events: [event(1, 30)] });
  expect(monitor.events.map(({ time }) => time)).toEqual([10, 10, 30]);
});

test("a full list of events drops the oldest, and still yields new roles and epochs", async () => {
  const { monitor, read } = server();
  const events = Array.from({ length: 300 }, (_, at) =>
    event(at, at, { kind: "serving", state: "following", epoch: 1 }),
  );
  await read({ events });
  await read({ events: [...events, event(300, 300, { kind: "serving", state: "leading", epoch: 4 })] });
  expect(monitor.events.length).toBe(300);
  expect(monitor.events[0]!.time).toBe(1);
  expect(monitor.roleChanges.at(-1)).toEqual({ time: 300, role: "leader" });
  expect(monitor.status.epoch).toBe(4);
});

test("each outage is reported once, keeps the server's id, and leaves no failure behind", async () => {
  const { monitor, read } = server(7);
  await read({ problems: { disk: ["full"] } });
  for (let outage = 0; outage < 2; outage++) {
    await read({ isUp: false });
    await read();
    expect(monitor.facts).toMatchObject({ role: "unreachable", serverId: 7, ownProblems: undefined });
    expect([...monitor.wordFailures.keys()]).toEqual(["srvr"]);
    await read({ isUp: true });
    await monitor.member.word("srvr");
    expect(monitor.adminFailure).toBe(undefined);
    expect(monitor.wordFailures.size).toBe(0);
    expect(monitor.facts.ownProblems).toEqual({ disk: ["full"] });
  }
  expect(monitor.events.map(({ kind }) => kind).join()).toBe("unreachable,reachable,unreachable,reachable");
  expect(monitor.roleChanges.map(({ role }) => role).join()).toBe(
    "follower,unreachable,follower,unreachable,follower",
  );
});

test("a change of role is inferred only while the timeline cannot be read", async () => {
  const { monitor, read } = server();
  await read();
  await read({ role: "leader" });
  await read({ role: "observer", hasTimeline: false });
  expect(monitor.events.map(({ text }) => text)).toEqual(["Now serves as observer."]);
});

test("the samples of the last hour outlive a restart, and the status has the longest recent pause", async () => {
  const { monitor, read } = server();
  const samples = [
    [70, 900],
    [30, 800],
    [2, 50],
    [1, 7],
  ].map(([minutes, pause]) => ({ time: Date.now() - 60_000 * minutes!, pause_max_ms: pause! }));
  await read({ samples: samples.slice(0, 3) });
  await read();
  await read({ samples: samples.slice(3) });
  expect(monitor.loadSamples(0).samples).toEqual(samples.slice(1));
  expect(monitor.loadSamples(samples[2]!.time).samples).toEqual(samples.slice(3));
  expect(monitor.status).toMatchObject({ pauseMs: 50, load: undefined });
});

test("the status has the disk with the smallest free share", async () => {
  const { monitor, read } = server();
  await read({
    disks: [
      { free_bytes: 5, reclaimable_bytes: 0, needed_bytes: 0, total_bytes: 10 },
      { free_bytes: 20, reclaimable_bytes: 0, needed_bytes: 0, total_bytes: 1000 },
    ],
  });
  expect(monitor.status.disk).toEqual({ freeBytes: 20, reclaimableBytes: 0, totalBytes: 1000 });
});

test("a member keeps its monitor until it moves or is removed", async () => {
  const [a, b, c] = [server(1).member, server(2).member, server(3).member];
  let members = [a, b, c];
  const ensemble = new EnsembleMonitor({ members: async () => members });
  const before = await ensemble.monitors();
  members = [{ ...c }, { ...b, address: "moved:2181" }];
  expect((await ensemble.monitors()).map((monitor) => before.indexOf(monitor))).toEqual([2, -1]);
});

const overviewOf = (...servers: { member: Member }[]) =>
  new EnsembleMonitor({ members: async () => servers.map(({ member }) => member) }).overview(true);

test("lag counts from the start of the leader's epoch, and is unknown with two leaders", async () => {
  const servers = [
    server(1, "follower", 0x1_0000_0009),
    server(2, "leader", 0x2_0000_0005),
    server(3, "observer", 0x2_0000_0003),
    server(4, "follower", 0x2_0000_0006),
  ];
  const { members } = await overviewOf(...servers);
  expect(members.map(({ lagTxns }) => lagTxns)).toEqual([5, undefined, 2, 0]);
  expect(members.filter(({ epoch, isBehind }) => epoch !== 2 || isBehind)).toEqual([]);
  expect((await overviewOf(...servers, server(5, "leader"))).members[0]!.lagTxns).toBeUndefined();
});

test("the overview has the events of all members, newest first even within a millisecond", async () => {
  const [a, b] = [server(1), server(2)];
  a.state.events = [event(1, 10, { text: "a" }), event(2, 30, { text: "c" }), event(3, 30, { text: "d" })];
  b.state.events = [event(1, 20, { text: "b" })];
  expect((await overviewOf(a, b)).events.map(({ text }) => text).join("")).toBe("dcba");
});

async function polled(script: Script) {
  const member = scriptedMember(script);
  const monitor = new MemberMonitor(member, virtualTime());
  const readAt = (seconds: number, change: Script = {}) => {
    Object.assign(script, change);
    member.queries.length = 0;
    vi.setSystemTime(at(seconds));
    return monitor.refresh();
  };
  await readAt(0);
  const roles = () => monitor.roleChanges.map(({ time, role }) => `${(time - START_MS) / 1000} ${role}`);
  return { monitor, readAt, roles, queries: member.queries };
}

const at = (seconds: number) => START_MS + 1000 * seconds;
const menagerie = (events: object[] = [], samples: object[] = []): Script => ({
  ...serving("follower", { version: "menagerie" }),
  timeline: { events, disks: [] },
  load_samples: { samples },
});
const eventAt = (seconds: number, kind: string, state?: string) => ({
  id: 1,
  time: at(seconds),
  kind,
  state,
  level: "info",
  text: `at ${seconds}`,
});
const SRVR = "Zookeeper version: 3.9.4\nZxid: 0x5\nMode: follower\n";

test("a reading is reused for 1 s, and is neither shown nor compared after 20 s", async () => {
  const { monitor, readAt, roles, queries } = await polled(serving());
  await readAt(0.999);
  expect(queries).toEqual([]);
  vi.setSystemTime(at(19.999));
  expect(monitor.facts).toMatchObject({ role: "follower", time: at(0) });
  vi.setSystemTime(at(20));
  expect(monitor.facts).toEqual({
    name: "zk1",
    address: "zk1:2181",
    role: "unknown",
    numbers: {},
    time: at(20),
  });
  await readAt(20, serving("leader"));
  expect(monitor.events).toEqual([]);
  await readAt(21, serving("follower"));
  expect(roles()).toEqual(["0 follower", "0 unknown", "20 leader", "21 follower"]);
});

test("Apache is sampled at most every 4 s, not across gaps, and for one hour", async () => {
  const { monitor, readAt } = await polled({
    ...serving("follower", { cnt_readlatency: 0 }),
    environment: { "jvm.memory.total": "10MB", "jvm.memory.free": "7MB" },
  });
  const read = (seconds: number, more = {}) =>
    readAt(seconds, { ...serving("follower", { cnt_readlatency: seconds ** 2 }), ...more });
  const samples = (after = 0) =>
    monitor.loadSamples(after).samples.map((each) => [each.time, each.reads_per_s, each.heap_bytes]);
  await read(2);
  await read(4);
  await read(7);
  await read(9, { environment: undefined, envi: "os.memory.total=4MB\nos.memory.free=3MB" });
  expect(monitor.status.load).toBeDefined();
  await read(40, { envi: undefined });
  expect(monitor.status.load).toBeUndefined();
  await read(45);
  const expected = [
    [at(4), 4, 3 << 20],
    [at(9), 13, 1 << 20],
    [at(45), 85, null],
  ];
  expect(samples()).toEqual(expected);
  expect(samples(at(4))).toEqual(expected.slice(1));
  await readAt(50, { monitor: undefined });
  expect(samples()).toEqual(expected);
  expect(monitor.status.load).toBe(undefined);
  expect(monitor.loadSamples(0).isSampled).toBe(true);
  await read(3604);
  expect(samples()).toEqual(expected.slice(1));
});

test("a server's own samples replace those that were taken from outside", async () => {
  const { monitor, readAt, queries } = await polled(serving());
  for (const seconds of [5, 10, 15]) await readAt(seconds);
  await readAt(16, menagerie([], [{ time: at(10), watches: 7 }]));
  expect(queries).toContain("load_samples?after=0");
  await readAt(17, menagerie());
  expect(queries).toContain(`load_samples?after=${at(10)}`);
  await readAt(18, { monitor: undefined });
  expect(monitor.loadSamples(0)).toMatchObject({
    isSampled: false,
    samples: [{ time: at(5) }, { time: at(10), watches: 7 }],
  });
});

test("an AdminServer that fails while the client port serves is skipped for 10 s", async () => {
  const { monitor, readAt, queries } = await polled({ srvr: SRVR });
  const source = () =>
    monitor.either(
      async () => "command",
      async () => "word",
    );
  await readAt(9, serving());
  expect(queries).not.toContain("monitor");
  expect(await source()).toBe("word");
  expect(monitor.adminFailure?.message).toBe("monitor failed");
  await readAt(10);
  expect(await source()).toBe("command");
  expect(monitor.adminFailure).toBe(undefined);
  for (const reason of ["first", "second"])
    await monitor.either(
      () => Promise.reject(new Error(reason)),
      async () => {},
    );
  expect(monitor.adminFailure?.message).toBe("first");
  await readAt(11, { monitor: undefined, srvr: undefined });
  expect(await source()).toBeUndefined();
  await readAt(12, serving());
  expect(await source()).toBe("command");
});

test("the latest slow sync is a fact for one minute", async () => {
  const { monitor, readAt } = await polled(
    menagerie([eventAt(-2, "slow_disk"), eventAt(-1, "slow_disk"), eventAt(0, "snapshot")]),
  );
  expect(monitor.facts.slowSync).toBe("at -1");
  await readAt(58);
  expect(monitor.facts.slowSync).toBe("at -1");
  await readAt(59);
  expect(monitor.facts.slowSync).toBeUndefined();
});

test("a timeline covers the time between readings, except before a restart", async () => {
  const started = (seconds: number) =>
    menagerie([eventAt(seconds, "start"), eventAt(seconds + 1, "serving", "following")]);
  const { readAt, roles } = await polled(started(-2));
  await readAt(100);
  await readAt(105, started(102));
  await readAt(106, { monitor: undefined });
  await readAt(110, started(107));
  expect(roles()).toEqual([
    "-2 looking",
    "-1 follower",
    "100 unknown",
    "102 looking",
    "103 follower",
    "106 unreachable",
    "107 looking",
    "108 follower",
  ]);
});

test.each([
  ["is newer than the reading", [eventAt(-1, "election")], ["-1 looking"]],
  ["has a warning about its start", [{ ...eventAt(-1, "start"), level: "warn" }], ["0 follower"]],
])("the roles of a server whose timeline %s", async (_, events, expected) => {
  expect((await polled(menagerie(events))).roles()).toEqual(expected);
});

test("own problems are requested by word only from a server that has them", async () => {
  const problems = { "backup-failing": ["No room."] };
  const { monitor, readAt, queries } = await polled({
    srvr: SRVR,
    mntr: "zk_container_backlog\t0",
    admn: JSON.stringify({ problems }),
  });
  expect(monitor.facts.ownProblems).toEqual(problems);
  await readAt(1, { mntr: undefined });
  expect(monitor.facts.ownProblems).toBeUndefined();
  expect(queries).not.toContain("admn");
});
