import { expect, onTestFinished, test, vi } from "vitest";
import { EnsembleMonitor } from "../../../src/monitor/ensemble-monitor.ts";
import { MemberMonitor } from "../../../src/monitor/member-monitor.ts";
import { replacePauses } from "../../support/cli/directories.ts";
import { type Script, scriptedMember, serving } from "../../support/monitor/scripted-member.ts";
import { virtualTime } from "../../support/monitor/virtual-time.ts";

async function monitored(scripts: Script[], samplingLog?: { error(): void }) {
  const members = scripts.map((script, at) => ({
    ...scriptedMember(script, `zk${at}`),
    serverId: at,
    isPeer: true,
  }));
  return {
    members,
    ensemble: new EnsembleMonitor({ members: async () => members, samplingLog }, virtualTime()),
  };
}

test("sampling lasts for an hour after the last visit, survives failures, and resumes", async () => {
  const log = { error: vi.fn() };
  const { ensemble } = await monitored([{}], log);
  const refresh = vi.spyOn(MemberMonitor.prototype, "refresh").mockResolvedValue();
  onTestFinished(() => refresh.mockRestore());
  const samplesIn = (minutes: number) => {
    refresh.mockClear();
    vi.advanceTimersByTime(minutes * 60_000);
    return refresh.mock.calls.length;
  };
  await ensemble.monitors();
  refresh.mockRejectedValueOnce(new Error("failed"));
  expect(samplesIn(30)).toBe(360);
  await ensemble.monitors();
  expect(samplesIn(90)).toBe(720);
  await ensemble.monitors();
  expect(samplesIn(1)).toBe(12);
  ensemble.stopSampling();
  expect(samplesIn(1)).toBe(0);
  expect(log.error).toHaveBeenCalledOnce();
});

test("a page does not wait for a member that hangs, but a report does", async () => {
  let answer!: (response: object) => void;
  const { ensemble, members } = await monitored([
    serving("leader"),
    { ...serving(), monitor: new Promise((resolve) => (answer = resolve)) },
  ]);
  const [page, report] = [ensemble.overview(), ensemble.overview(true)];
  await vi.advanceTimersByTimeAsync(800);
  expect((await page).gaps).toContain("zk1. It has not responded yet.");
  answer({});
  expect((await report).members.map(({ role }) => role)).toEqual(["leader", "follower"]);
  await vi.advanceTimersByTimeAsync(60_000);
  expect(members[1]!.queries.filter((query) => query === "monitor")).toHaveLength(1);
});

test("a learner is behind if it lacks what the leader had 10 to 20 s ago", async () => {
  const [leader, follower] = [{}, {}];
  const { ensemble } = await monitored([leader, follower]);
  for (const [seconds, head, own, isBehind] of [
    [0, 10, 5, false],
    [5, 20, 5, false],
    [5, 30, 5, true],
    [1, 30, 10, false],
    [4, 30, 10, true],
    [1, 30, 20, false],
    [30, 40, 20, false],
    [10, 40, 20, true],
    [1, 40, 41, false],
  ] as const) {
    vi.advanceTimersByTime(1000 * seconds);
    Object.assign(leader, serving("leader", { "1_round_trip_ms": 7 }, head));
    Object.assign(follower, serving("follower", {}, own));
    expect((await ensemble.overview()).members[1]).toMatchObject({
      isBehind,
      lagTxns: Math.max(0, head - own),
      roundTripMs: 7,
    });
  }
});

test("memberships that differ are read again at once", async () => {
  const conf = (...ids: number[]) => `membership:\n${ids.map((id) => `server.${id}=zk${id}:1:2`).join("\n")}`;
  const late = { ...serving(), conf: conf(0, 1) };
  const { ensemble } = await monitored([{ ...serving("leader"), conf: conf(0, 1, 2) }, late]);
  const ids = async () => (await ensemble.overview()).findings.map(({ id }) => id);
  expect(await ids()).toContain("memberships-differ");
  late.conf = conf(0, 1, 2);
  expect(await ids()).not.toContain("memberships-differ");
});

test.each([true, false])(
  "the leader vouches for an unreachable member only to a peer: %s",
  async (isPeer) => {
    const { ensemble, members } = await monitored([
      serving("leader", { quorum_size: 2, synced_followers: 1 }),
      {},
    ]);
    members[1]!.isPeer = isPeer;
    const { findings, roles } = await ensemble.overview();
    expect(findings.some(({ id }) => id === "server-unreachable")).toBe(!isPeer);
    expect(roles.map(({ role }) => role)).toEqual(["leader", "follower"]);
  },
);

test.each([
  [serving("leader"), [2, 2, 1]],
  [{}, [1, 1, 1]],
])("an examination reads again unless that timed out or nobody serves (%#)", async (first, counts) => {
  const { ensemble, members } = await monitored([
    first,
    {},
    { srvr: Object.assign(new Error("late"), { code: "ETIMEDOUT" }) },
  ]);
  replacePauses();
  await ensemble.examine(500);
  expect(members.map(({ queries }) => queries.filter((query) => query === "monitor").length)).toEqual(counts);
});

test("a default that follows from another option is no difference of its own", async () => {
  const withSyncLimit = (role: string, ticks: number): Script => ({
    ...serving(role),
    settings: {
      notices: [],
      settings: [
        { key: "backup.keep", value: "7", source: "default" },
        { key: "syncLimit", value: `${ticks}`, source: "file" },
        { key: "quorumCnxnTimeoutMs", value: `${2000 * ticks}`, source: "default" },
      ],
    },
  });
  const { ensemble } = await monitored([withSyncLimit("leader", 5), withSyncLimit("follower", 6)]);
  const ids = (await ensemble.overview()).findings.map(({ id }) => id);
  expect(ids.filter((id) => id?.endsWith("-differ"))).toEqual(["timeouts-differ"]);
});
