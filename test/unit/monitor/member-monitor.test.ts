import { expect, test } from "vitest";
import { EnsembleMonitor } from "../../../src/monitor/ensemble-monitor.ts";
import type { Member } from "../../../src/monitor/member.ts";
import { MemberMonitor } from "../../../src/monitor/member-monitor.ts";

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
        history: { samples: state.samples.filter(({ time }) => time > Number(after)) },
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
  expect([monitor.events.length, monitor.events[0]!.time]).toEqual([300, 1]);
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
    expect([monitor.adminFailure, monitor.wordFailures.size]).toEqual([undefined, 0]);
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
      { free_bytes: 5, total_bytes: 10 },
      { free_bytes: 20, total_bytes: 1000 },
    ],
  });
  expect(monitor.status.disk).toEqual({ freeBytes: 20, totalBytes: 1000 });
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
