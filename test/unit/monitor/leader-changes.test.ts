import { expect, test, vi } from "vitest";
import { lastElection } from "../../../dashboard-ui/values/last-election.ts";
import { NOT_SERVING } from "../../../src/admin/not-serving.ts";
import { EnsembleMonitor } from "../../../src/monitor/ensemble-monitor.ts";
import { type Script, scriptedMember, serving } from "../../support/monitor/scripted-member.ts";
import { START_MS, virtualTime } from "../../support/monitor/virtual-time.ts";

const CONF = "tickTime=2000\nsyncLimit=5\n";
const NEVER = new Promise(() => {});
const LOOKING: Script = { monitor: undefined, srvr: NOT_SERVING };
const DOWN: Script = { monitor: undefined, srvr: undefined };

/** Returns a function that changes the members' responses, and loads the Overview some seconds later. */
function polled(...scripts: Script[]) {
  const members = scripts.map((script, at) => ({
    ...scriptedMember(Object.assign(script, { conf: CONF }), `zk${at}`),
    serverId: at,
  }));
  const ensemble = new EnsembleMonitor({ members: async () => members }, virtualTime());
  return async (seconds: number, ...changes: Script[]) => {
    for (const [at, change] of changes.entries()) Object.assign(scripts[at]!, change);
    await vi.advanceTimersByTimeAsync(1000 * seconds);
    const loading = ensemble.overview();
    await vi.advanceTimersByTimeAsync(800);
    const overview = await loading;
    return {
      ...overview,
      ids: overview.findings.map(({ id }) => id),
      advice: overview.findings.map(({ advice }) => advice).join(),
    };
  };
}

test("a leader that hangs is not shown beside its successor", async () => {
  const read = polled(serving("leader"), serving(), serving());
  await read(0);
  await read(1);
  await read(1, { monitor: NEVER, srvr: NEVER });
  for (let poll = 0; poll < 4; poll++) {
    const { members, advice, findings } = await read(1, {}, serving("leader"));
    expect(advice).not.toContain("recover");
    expect(members.map(({ role }) => role)).toEqual(["unreachable", "leader", "follower"]);
    expect(findings[0]).toMatchObject({ title: "zk0 is unreachable", status: "Degraded" });
  }
});

test("a replaced leader that still responds is a second leader only once it should have noticed", async () => {
  const read = polled(serving("leader", { leader_uptime: 900_000 }), serving(), serving());
  const successor = (leadingMs: number) => serving("leader", { leader_uptime: leadingMs });
  await read(0);
  for (const leadingMs of [1000, 3000, 19_999])
    expect((await read(1, {}, successor(leadingMs))).advice).not.toContain("recover");
  expect((await read(1, {}, successor(20_000))).ids).toContain("several-leaders");
});

test("two servers that keep leading are reported in each reading", async () => {
  const read = polled(serving("leader"), serving("leader"));
  await read(0);
  for (let poll = 0; poll < 15; poll++) expect((await read(1)).ids).toContain("several-leaders");
});

test("an election is no loss of the quorum, unless it lasts or the majority is away", async () => {
  const read = polled(serving("leader"), serving(), serving());
  await read(0);
  expect((await read(1, LOOKING, LOOKING, LOOKING)).ids).toEqual(["roles-changing"]);
  expect((await read(1, DOWN)).advice).not.toContain("recover");
  expect((await read(1, {}, DOWN)).ids).toContain("no-quorum");
  expect((await read(10, LOOKING, LOOKING)).ids).toContain("no-quorum");
});

test("a first reading during an election does not suggest a recovery", async () => {
  const read = polled({ ...LOOKING }, { ...LOOKING }, { ...DOWN });
  const first = await read(0);
  expect(first.ids).toContain("no-quorum");
  expect(first.advice).not.toContain("recover");
  expect((await read(1, {}, DOWN)).advice).toContain("recover");
});

test("the headline names all unreachable servers", async () => {
  const { findings } = await polled(serving("leader"), {}, {})(0);
  expect(findings[0]!.title).toBe("zk1 and zk2 are unreachable");
});

const at = (seconds: number) => START_MS + 1000 * seconds;
const ours = (role: string, ...events: [seconds: number, kind: string, fields?: object][]): Script => ({
  ...serving(role, { version: "menagerie" }),
  load_samples: { samples: [] },
  timeline: {
    disks: [],
    events: events.map(([seconds, kind, fields], id) => ({
      id,
      time: at(seconds),
      kind,
      level: "info",
      text: kind,
      ...fields,
    })),
  },
});

test("the last election is dated by its winner, and the restart of a follower is none", async () => {
  const read = polled(
    ours(
      "leader",
      [-89, "election", { level: "warn", text: "lost" }],
      [-30, "serving", { state: "leading" }],
    ),
    ours("follower"),
  );
  await read(0);
  await read(1, {}, LOOKING);
  const restarted = ours("follower", [1, "start"], [1, "election"], [3, "serving", { state: "following" }]);
  const { events } = await read(1, {}, restarted);
  expect(lastElection(events)).toMatchObject({
    winner: "zk0",
    time: at(-30),
    cause: { text: "lost" },
  });
  expect(events.filter(({ member }) => member === "zk1").map(({ kind }) => kind)).toEqual([
    "serving",
    "election",
    "start",
  ]);
});

test("an Apache leader that was unreachable has been elected only if its epoch is new", async () => {
  const read = polled(serving("leader"), serving());
  await read(0);
  await read(1, DOWN);
  expect(lastElection((await read(1, serving("leader"))).events)).toBeUndefined();
  await read(1, DOWN);
  const { events } = await read(1, serving("leader", {}, 0x2_0000_0000));
  expect(lastElection(events)?.winner).toBe("zk0");
});

/** The events with which a server learns of its leader, and then serves. */
const joining = (seconds: number, leader: number, state: string, epoch: number) =>
  [
    [seconds, "role", { text: `Server ${leader} is the leader; this server is ${state}` }],
    [seconds + 1, "serving", { state, epoch }],
  ] satisfies Parameters<typeof ours>[1][];

test("a follower's events tell the last election whose winner has died", async () => {
  const history = [
    ...joining(-55, 0, "leading", 1),
    ...joining(-40, 2, "following", 2),
    ...joining(-29, 1, "following", 3),
    ...joining(-9, 1, "following", 3),
  ];
  const { events, members } = await polled(ours("follower", ...history), { ...DOWN }, { ...DOWN })(0);
  expect(lastElection(events, members)).toEqual({ winner: "zk1", time: at(-28), isTimeBound: true });
});

test("the winner's own event dates an election that its followers have recorded too", async () => {
  const { events, members } = await polled(
    ours("leader", ...joining(-31, 0, "leading", 4)),
    ours("follower", ...joining(-9, 0, "following", 4)),
  )(0);
  expect(lastElection(events, members)).toEqual({ winner: "zk0", time: at(-30) });
});

test("an election that no server has recorded has no time", async () => {
  const { events, members } = await polled(
    ours("follower", ...joining(-31, 0, "leading", 4)),
    serving("leader"),
  )(0);
  expect(lastElection(events, members)).toEqual({ winner: "zk1" });
});
