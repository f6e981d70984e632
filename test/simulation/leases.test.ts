import { afterEach, describe, expect, it, vi } from "vitest";
import type { Fault, RepeatedSchedule } from "../../sim/availability/schedule.ts";
import { runReleases } from "../../sim/availability/schedule-run.ts";
import { TimedClient } from "../../sim/availability/timed-client.ts";
import { lateReleasesOf } from "../../sim/availability/verdict.ts";
import { ScriptedCluster } from "../../sim/damage/scripted-cluster.ts";
import { runEnsemble } from "../../sim/run/ensemble-run.ts";
import { CONFIG_FILE } from "../../sim/virtual/virtual-config.ts";
import { LeaseExtension } from "../../src/core/pipeline/connections/lease-extension.ts";
import { SessionLeases } from "../../src/core/pipeline/connections/session-leases.ts";
import { SessionTracker } from "../../src/core/session/session-tracker.ts";
import { ElectionLimit } from "../../src/core/zab/failure-detection/election-limit.ts";
import { BatchPacer } from "../../src/core/zab/leader/batch-pacer.ts";
import { LeasePromises } from "../../src/core/zab/leases/lease-promises.ts";
import { leaderOf, member, start, untilServing } from "./script.ts";

const SAMPLE = ["tickTime=2000", "leaderChange.detectionTime=1200"];

afterEach(() => void vi.restoreAllMocks());

function withCluster<T>(settings: string[], script: (cluster: ScriptedCluster) => Promise<T>): Promise<T> {
  return ScriptedCluster.run({ seed: 1, restartsMembers: false, settings: [...SAMPLE, ...settings] }, script);
}

function startWith(cluster: ScriptedCluster, sid: number, line: string): void {
  const machine = member(cluster, sid);
  machine.configure(`${new TextDecoder().decode(machine.disk.get(CONFIG_FILE))}\n${line}`);
  machine.start();
}

function postponeEveryTime(): void {
  const { postponeExpiry } = SessionTracker.prototype;
  vi.spyOn(SessionTracker.prototype, "postponeExpiry").mockImplementation(function (
    this: SessionTracker,
    _interruption,
    ...times
  ) {
    return postponeExpiry.call(this, 1, ...times);
  });
}

describe("dead clients lose their locks", () => {
  const pauses = (running: number, target: number, durationMs: number, everyMs: number): RepeatedSchedule => {
    const fault: Fault = { kind: "pause", members: [target], atMs: everyMs - durationMs, durationMs };
    return { seed: 1, voters: 3, running, flushMs: 1, roundTripMs: 0, faults: [fault], everyMs };
  };

  it.each<[string, RepeatedSchedule, number, () => unknown]>([
    [
      "every leader pauses",
      pauses(3, 0, 2000, 12_000),
      16_000,
      () => vi.spyOn(ElectionLimit.prototype, "allowsElection", "get").mockReturnValue(true),
    ],
    ["the last follower keeps stalling", pauses(2, 1, 3000, 5000), 12_000, postponeEveryTime],
  ])("although %s, and the bound finds a planted bug", async (_name, schedule, delayMaxMs, plant) => {
    const { releases, failure } = await runReleases(schedule, false);
    expect([failure, releases.length]).toEqual([undefined, 5 * schedule.running]);
    expect(releases.filter(({ afterMs, timeoutMs }) => afterMs > timeoutMs + delayMaxMs)).toEqual([]);
    plant();
    expect(lateReleasesOf(await runReleases(schedule, false))[0]).toContain("the lock of dead");
  });
});

describe("promises outlast extensions", () => {
  const trustAnyTiming = (): unknown => vi.spyOn(LeasePromises.prototype, "agreesWith").mockReturnValue(true);
  const forgetTiming = (): unknown => vi.spyOn(LeasePromises.prototype, "noteTiming").mockReturnValue();
  const storeOwnTiming = (): unknown =>
    vi
      .spyOn(LeasePromises.prototype, "timingToStore", "get")
      .mockReturnValue({ tickMs: 2000, syncLimitMs: 10_000 });

  const joinWith =
    (line: string) =>
    async (cluster: ScriptedCluster): Promise<void> => {
      start(cluster, 3);
      startWith(cluster, 2, line);
      await cluster.clock.advance(5000);
    };

  async function restartBehindPause(cluster: ScriptedCluster): Promise<void> {
    await joinWith("")(cluster);
    member(cluster, 3).pause();
    startWith(cluster, 1, "syncLimit=5");
    for (let restarts = 0; restarts < 2; restarts++) {
      member(cluster, 2).kill();
      startWith(cluster, 2, "syncLimit=5");
      await cluster.clock.advance(5000);
    }
    await cluster.clock.advance(20_000);
  }

  it.each([
    ["a follower has a lower syncLimit", joinWith("syncLimit=5"), trustAnyTiming],
    ["a follower has a lower tickTime", joinWith("tickTime=500"), trustAnyTiming],
    ["their voter restarts with a lower syncLimit", restartBehindPause, forgetTiming],
    ["only the stored timing tells their length", restartBehindPause, storeOwnTiming],
  ])("when %s, and the invariant finds a planted bug", async (_name, script, plant) => {
    const run = () =>
      withCluster(["syncLimit=15"], (cluster) => script(cluster).then(() => cluster.world.violation));
    expect(await run()).toBeUndefined();
    plant();
    expect((await run())?.checker).toBe("leases");
  });
});

it.each<[string, string, () => unknown]>([
  ["locks", "leases that never end", () => vi.spyOn(SessionLeases.prototype, "active").mockReturnValue()],
  [
    "leases",
    "promises that a restart erases",
    () => vi.spyOn(LeasePromises.prototype, "assume").mockReturnValue(),
  ],
])("in random fault runs, the checker %s finds %s", async (checker, _name, plant) => {
  plant();
  let found: string | undefined;
  for (let seed = 1; seed <= 40 && found !== checker; seed++)
    found = (await runEnsemble({ seed, mode: "plain", shape: "plain", testsLeases: true })).violation
      ?.checker;
  expect(found).toBe(checker);
});

describe("apacheTiming", () => {
  const idler = (cluster: ScriptedCluster, timeoutMs: number, hosts = ["s1"]): TimedClient =>
    new TimedClient(cluster, { name: `c${timeoutMs}`, hosts, timeoutMs, isWriter: false });

  async function stop(cluster: ScriptedCluster, sid: number): Promise<void> {
    member(cluster, sid).stop();
    expect(await cluster.advanceUntil(5000, () => !member(cluster, sid).isOn)).toBe(true);
  }

  /** Each script returns whether the addition has acted. */
  it.each<[string, (cluster: ScriptedCluster) => Promise<boolean>]>([
    [
      "the hold",
      async (cluster) => {
        const client = idler(cluster, 30_000);
        await cluster.clock.advance(500);
        member(cluster, 3).kill();
        await cluster.clock.advance(2000);
        return client.outcome.disconnectedMs === 0;
      },
    ],
    [
      "early detection",
      async (cluster) => {
        member(cluster, 3).pause();
        await cluster.clock.advance(8000);
        return member(cluster, 1).peer!.currentEpoch > 1;
      },
    ],
    [
      "leases",
      async (cluster) => {
        const client = idler(cluster, 4000);
        await cluster.clock.advance(500);
        for (const sid of [2, 3]) member(cluster, sid).pause();
        await cluster.clock.advance(8000);
        return client.outcome.disconnectedMs > 0;
      },
    ],
    [
      "extended leases",
      async (cluster) => {
        const extend = vi.spyOn(LeaseExtension.prototype, "extend").mockClear();
        member(cluster, 1).kill();
        await cluster.clock.advance(3000);
        return extend.mock.calls.length > 0;
      },
    ],
    [
      "the transfer at a stop",
      async (cluster) => {
        await stop(cluster, 3);
        await cluster.clock.advance(1000);
        return member(cluster, 1).peer!.peerStats.counters.looking_count === 1;
      },
    ],
    [
      "pacing",
      async (cluster) => {
        vi.spyOn(BatchPacer.prototype, "sendAtMs", "get").mockReturnValue(Number.POSITIVE_INFINITY);
        const client = idler(cluster, 30_000);
        await cluster.clock.advance(500);
        return !client.hasSettled(0);
      },
    ],
  ])("turns off %s", async (_name, script) => {
    const actsWith = (value: boolean): Promise<boolean> =>
      withCluster([`apacheTiming=${value}`], async (cluster) => {
        start(cluster, 1, 2, 3);
        await untilServing(cluster, 1, 2, 3);
        expect(leaderOf(cluster)).toBe(3);
        return script(cluster);
      });
    expect([await actsWith(false), await actsWith(true)]).toEqual([true, false]);
  });

  it.each([
    [1, 2, 3],
    [3, 2, 1],
  ])("is turned on and off by restarting %i, %i and %i, while only dead sessions expire", (...order) =>
    withCluster([], async (cluster) => {
      start(cluster, 1, 2, 3);
      await untilServing(cluster, 1, 2, 3);
      const living = idler(cluster, 10_000, ["s1", "s2", "s3"]);
      for (const [step, sid] of [...order, ...order].entries()) {
        const dying = idler(cluster, 4000 + step);
        await cluster.clock.advance(500);
        dying.kill();
        expect(cluster.world.expected.sessions.size).toBe(2);
        await stop(cluster, sid);
        await cluster.clock.advance(2000);
        startWith(cluster, sid, `apacheTiming=${step < 3}`);
        await untilServing(cluster, 1, 2, 3);
        expect(await cluster.advanceUntil(25_000, () => cluster.world.expected.sessions.size === 1)).toBe(
          true,
        );
      }
      expect([living.outcome.isExpired, await cluster.settle(5000)]).toEqual([false, true]);
    }),
  );
});
