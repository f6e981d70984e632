import type { RecordedWorkload } from "../consistency/recorded-workload.ts";
import type { ServerProcess } from "../servers/server-process.ts";
import { until } from "../until.ts";
import type { EnsembleProcesses } from "./ensemble.ts";

/** The number of acknowledged writes that prove that the ensemble is serving. */
const SERVICE = 40;

/** The timeout of a session that is left to expire. A new leader restarts it, and the final check waits for it. */
const LEFT_TIMEOUT_MS = 4_000;

/** A fault of an ensemble under load. The ensemble has recovered when it resolves. */
export interface FaultScript {
  readonly name: string;
  readonly run: (ensemble: EnsembleProcesses, workload: RecordedWorkload) => Promise<void>;
}

async function aFollower(ensemble: EnsembleProcesses): Promise<ServerProcess> {
  const leader = await ensemble.leader();
  return ensemble.participants.find((each) => each !== leader)!;
}

/** Resolves when the others have elected a leader other than `before`, and acknowledge writes. */
async function failover(
  ensemble: EnsembleProcesses,
  workload: RecordedWorkload,
  before: ServerProcess,
): Promise<void> {
  await ensemble.leaderOtherThan(before.sid);
  await workload.acknowledged(SERVICE);
}

/** Resolves when the leader has one follower fewer. */
async function dropped(ensemble: EnsembleProcesses): Promise<void> {
  const left = ensemble.participants.length - 2;
  await until(
    "the leader drops the follower",
    // A stall can move the leadership meanwhile.
    async () => Number(await (await ensemble.leader()).monitored("zk_synced_followers")) === left,
    20_000,
  );
}

/** Clears every fault, and resolves when all servers are serving and writes are acknowledged. */
async function recovered(ensemble: EnsembleProcesses, workload: RecordedWorkload): Promise<void> {
  await ensemble.heal();
  await workload.acknowledged(SERVICE);
}

/** A leader fault. The others continue without it. */
function leaderScript(
  name: string,
  inject: (leader: ServerProcess, ensemble: EnsembleProcesses) => Promise<void> | void,
): FaultScript {
  return {
    name,
    run: async (ensemble, workload) => {
      const leader = await ensemble.leader();
      await inject(leader, ensemble);
      await failover(ensemble, workload, leader);
      await recovered(ensemble, workload);
    },
  };
}

/** A fault in a minority that excludes the leader. Writes continue immediately. */
function followerScript(
  name: string,
  inject: (follower: ServerProcess, ensemble: EnsembleProcesses) => Promise<void> | void,
): FaultScript {
  return {
    name,
    run: async (ensemble, workload) => {
      await inject(await aFollower(ensemble), ensemble);
      await workload.acknowledged(SERVICE);
      await recovered(ensemble, workload);
    },
  };
}

const killLeader = leaderScript("the leader is killed", (leader) => leader.kill());
const stopLeader = leaderScript("the leader is stopped", (leader) => leader.stop());
const pauseLeader = leaderScript("the leader is paused", (leader) => leader.pause());
const cutLeader = leaderScript("the leader's links break", ({ sid }, ensemble) => {
  for (const link of ensemble.linksAround(sid)) link.cut();
});
const silenceLeader = leaderScript("the leader's links fall silent", ({ sid }, ensemble) => {
  for (const link of ensemble.linksAround(sid)) link.silence();
});
const muteLeader = leaderScript("the leader's outgoing traffic is dropped", ({ sid }, ensemble) => {
  for (const link of ensemble.linksAround(sid)) link.silence(sid);
});
export const blockLeaderInput = leaderScript(
  "the leader's incoming traffic is dropped",
  ({ sid }, ensemble) => {
    for (const link of ensemble.linksAround(sid)) link.silence(link.sids.find((each) => each !== sid));
  },
);

const killFollower = followerScript("a follower is killed", (follower) => follower.kill());
const stopFollower = followerScript("a follower is stopped", (follower) => follower.stop());
const pauseFollower = followerScript("a follower is paused", (follower) => follower.pause());
const pauseFollowerLong = followerScript(
  "a follower is paused until it is dropped",
  async (follower, ensemble) => {
    follower.pause();
    await dropped(ensemble);
  },
);
export const cutFollower = followerScript("a follower's links break", ({ sid }, ensemble) => {
  for (const link of ensemble.linksAround(sid)) link.cut();
});
const muteFollower = followerScript(
  "a follower's outgoing traffic is lost until it is dropped",
  async ({ sid }, ensemble) => {
    for (const link of ensemble.linksAround(sid)) link.silence(sid);
    await dropped(ensemble);
  },
);
const cutBetweenFollowers: FaultScript = {
  name: "the links between followers break",
  run: async (ensemble, workload) => {
    const leader = await ensemble.leader();
    for (const link of ensemble.links) if (!link.sids.includes(leader.sid)) link.cut();
    await workload.acknowledged(SERVICE);
    await recovered(ensemble, workload);
  },
};

/** Partitions off the leader with the largest possible minority. */
const cutMinority: FaultScript = {
  name: "a minority with the leader is cut off",
  run: async (ensemble, workload) => {
    const leader = await ensemble.leader();
    const size = Math.ceil(ensemble.participants.length / 2) - 1;
    const others = ensemble.participants.filter((each) => each !== leader).slice(0, size - 1);
    for (const link of ensemble.linksAround(leader.sid, ...others.map(({ sid }) => sid))) link.cut();
    await failover(ensemble, workload, leader);
    await recovered(ensemble, workload);
  },
};

const slowLinks: FaultScript = {
  name: "all links are slow",
  run: async (ensemble, workload) => {
    for (const link of ensemble.links) link.delay(40);
    await workload.acknowledged(SERVICE);
    await recovered(ensemble, workload);
  },
};

const killAll: FaultScript = {
  name: "all servers are killed at once",
  run: async (ensemble, workload) => {
    await ensemble.kill(...ensemble.members.map(({ sid }) => sid));
    await recovered(ensemble, workload);
  },
};

/** Consecutive leaders fail, each before the previous one is back. */
const killLeaders: FaultScript = {
  name: "as many leaders as can be spared are killed one after the other",
  run: async (ensemble, workload) => {
    const spared = Math.ceil(ensemble.participants.length / 2) - 1;
    for (let i = 0; i < spared; i++) {
      const leader = await ensemble.leader();
      await leader.kill();
      await failover(ensemble, workload, leader);
    }
    await recovered(ensemble, workload);
  },
};

/** One session is closed and one expires, while the others continue. */
const sessionsEnd: FaultScript = {
  name: "sessions end",
  run: async (_, workload) => {
    const left = await workload.addSession(LEFT_TIMEOUT_MS);
    const ended = await workload.addSession();
    await workload.acknowledged(3 * SERVICE);
    await left.abandon();
    await ended.close();
  },
};

/** One of each kind, for runs that have no time for all. */
export const MAIN_FAULTS: readonly FaultScript[] = [
  sessionsEnd,
  killLeader,
  killFollower,
  pauseLeader,
  pauseFollowerLong,
  cutLeader,
  muteLeader,
  killAll,
];

export const ALL_FAULTS: readonly FaultScript[] = [
  sessionsEnd,
  killLeader,
  killFollower,
  pauseLeader,
  cutLeader,
  stopFollower,
  silenceLeader,
  pauseFollower,
  pauseFollowerLong,
  muteLeader,
  cutFollower,
  blockLeaderInput,
  stopLeader,
  muteFollower,
  cutBetweenFollowers,
  slowLinks,
  killLeaders,
  cutMinority,
  killAll,
];
