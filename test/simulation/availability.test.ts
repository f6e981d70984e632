import { expect, it, onTestFinished, vi } from "vitest";
import { compare } from "../../sim/availability/comparison.ts";
import { type Fault, type Schedule, scheduleOf } from "../../sim/availability/schedule.ts";
import { runSchedule } from "../../sim/availability/schedule-run.ts";
import { ScriptedCluster } from "../../sim/damage/scripted-cluster.ts";
import { SessionTracker } from "../../src/core/session/session-tracker.ts";
import { FlushProbe } from "../../src/core/zab/failure-detection/flush-probe.ts";
import { ExpiryPause } from "../../src/core/zab/leader/expiry-pause.ts";
import { Leader } from "../../src/core/zab/leader/leader.ts";
import { leaderOf, member, start, untilServing } from "./script.ts";

const fault = (kind: Fault["kind"], members: number[], durationMs = 0): Fault => ({
  kind,
  members,
  atMs: 500,
  durationMs,
});
const schedule = (flushMs: number, ...faults: Fault[]): Schedule => ({
  seed: 1,
  voters: 3,
  running: 3,
  flushMs,
  roundTripMs: 0,
  faults,
});

/** A slow successor gives up at its deadline, although its quorum is connected. */
function abandonSuccession(): void {
  vi.spyOn(Leader.prototype, "isQuorumConnected", "get").mockReturnValue(false);
}

function expireWithoutQuorum(): void {
  const { allowExpiry } = SessionTracker.prototype;
  vi.spyOn(ExpiryPause.prototype, "check").mockReturnValue();
  vi.spyOn(SessionTracker.prototype, "allowExpiry").mockImplementation(function (this: SessionTracker) {
    allowExpiry.call(this, Number.POSITIVE_INFINITY);
  });
}

it.each<[string, number, () => unknown]>([
  ["the leader stops on slow disks", 153, abandonSuccession],
  [
    "the leader pauses on slow disks",
    151,
    () => vi.spyOn(FlushProbe.prototype, "durationMs").mockReturnValue(0),
  ],
  ["the followers pause", 57, expireWithoutQuorum],
])("the comparison passes when %s (seed %i), and finds a planted bug", async (_name, seed, plant) => {
  expect((await compare(scheduleOf(seed))).regressions).toEqual([]);
  plant();
  onTestFinished(() => void vi.restoreAllMocks());
  expect((await compare(scheduleOf(seed))).regressions).not.toEqual([]);
});

it.each([
  [
    "stops while its followers' disks stall for 3 s",
    4000,
    schedule(1, fault("stop", [0]), fault("disk stall", [1, 2], 3000)),
  ],
  ["stops while flushes take 0.8 s", 6000, schedule(800, fault("stop", [0]))],
  ["pauses for 2 s while flushes take 1 s", 4500, schedule(1000, fault("pause", [0], 2000))],
  ["freezes on fast disks", 2000, schedule(1, fault("pause", [0], 4000))],
])("the followers keep their clients when the leader %s", async (_name, outageMaxMs, faulty) => {
  const { clients, failure } = await runSchedule(faulty, false);
  const kept = clients.filter(({ name, timeoutMs }) => !name.startsWith("s3") && timeoutMs >= 10_000);
  expect([failure, kept.length]).toEqual([undefined, 8]);
  expect(kept.filter(({ disconnectedMs, outageMs }) => disconnectedMs > 0 || outageMs > outageMaxMs)).toEqual(
    [],
  );
});

it.each([
  ["the leader stops while flushes take 2 s", 223],
  ["a reconnect waits for a quorum", 311],
  ["a follower cannot reach the successor", 1339],
  ["an overdue acknowledgement arrives before the next ping", 1965],
  ["a proposal waits behind one that a pause has delayed", 31],
  ["a held write would outlast its client's timeout", 1115],
  ["a client tries a follower that is cut off", 208],
  ["a session is reported early, and its server then loses power", 429],
  ["a stopping leader is cut off on slow disks", 1740],
])("the comparison passes when %s (seed %i)", async (_name, seed) => {
  expect((await compare(scheduleOf(seed))).regressions).toEqual([]);
});

it.each([
  ["the last follower pauses", "s3", { ...schedule(1, fault("pause", [1], 8000)), running: 2 }],
  [
    "the leader pauses on disks that are too slow for an election",
    "s2",
    schedule(2000, fault("pause", [0], 8000)),
  ],
])("no client of a running member is disconnected when %s", async (_name, host, faulty) => {
  const { clients, failure } = await runSchedule(faulty, false);
  const own = clients.filter(({ name }) => name.startsWith(host));
  expect([failure, ...own.map(({ disconnectedMs }) => disconnectedMs)]).toEqual([
    undefined,
    0,
    0,
    0,
    0,
    0,
    0,
  ]);
});

it("a leader that has missed the reports of its silence rejoins at once, with its clients", async () => {
  const { clients, hasElected } = await runSchedule(schedule(1, fault("pause", [0], 2750)), false);
  const affected = clients.filter(
    (each) => each.timeoutMs >= 10_000 && (each.disconnectedMs > 0 || each.outageMs > 3400),
  );
  expect([hasElected, affected]).toEqual([true, []]);
});

it("each leader change takes three flushes in series, as Apache's does", () => {
  const flushMs = 2600;
  const options = { seed: 1, voters: 5, restartsMembers: false, settings: ["tickTime=2000", "initLimit=5"] };
  return ScriptedCluster.run(options, async (cluster) => {
    let sids = [1, 2, 3, 4, 5];
    start(cluster, ...sids);
    await untilServing(cluster, ...sids);
    await cluster.clock.advance(1000);
    for (const each of cluster.members)
      each.diskLatencyMs = (operation) => (operation.startsWith("sync") ? flushMs : 0);
    while (sids.length > 3) {
      const leader = leaderOf(cluster)!;
      const beganMs = cluster.world.nowMs;
      member(cluster, leader).kill();
      sids = sids.filter((sid) => sid !== leader);
      await untilServing(cluster, ...sids);
      expect(Math.round((cluster.world.nowMs - beganMs) / flushMs)).toBe(3);
    }
  });
});
