import { setTimeout as sleep } from "node:timers/promises";
import type { ReadMode } from "../../sim/objects/object-session.ts";
import { type ObjectOperation, OperationRecorder } from "../../sim/objects/operation-recorder.ts";
import { createPrng } from "../../src/base/prng.ts";
import { FAULTS, faultContextOf, type InjectableFault } from "../faults/faults.ts";
import { createTestbed } from "../faults/testbed.ts";
import { saveJson } from "../reports/files.ts";
import type { CheckVerdict } from "../reports/report.ts";
import { linearizability } from "./checker.ts";
import { mustReject } from "./controls.ts";
import { useObjects } from "./object-clients.ts";
import { addSecurePorts } from "./secure-ports.ts";

/** Restarted followers elect a leader immediately, while the old one keeps serving until its syncLimit expires. */
const DEPOSED: InjectableFault = {
  kind: "partition",
  name: "leader replaced before it notices",
  async inject({ testbed, leader }) {
    const followers = testbed.ensemble.members.filter((member) => member !== leader);
    for (const follower of followers) {
      testbed.drop(leader, follower);
      testbed.drop(follower, leader);
    }
    await Promise.all(followers.map((follower) => follower.kill()));
    for (const follower of followers) follower.launch();
    await testbed.ensemble.leaderOtherThan(leader.sid);
  },
};

const USED = [
  DEPOSED,
  ...FAULTS.filter(({ kind }) => kind === "kill" || kind === "pause" || kind === "partition"),
];
const CONTROL_ROUNDS_MAX = 10;
const HOLD_MS = 1_500;

/** Checks the history of busy clients on three server processes that suffer `count` kills, pauses and partitions. */
export async function checkProcesses(
  count: number,
  seed: number,
  folder: string,
  ioThreads?: number,
): Promise<CheckVerdict[]> {
  const faults = Array.from({ length: count }, (_, i) => USED[i % USED.length]!);
  const operations = await record(faults, seed, "synced", ioThreads);
  saveJson(folder, "objects", operations);
  return linearizability("processes", operations, folder);
}

/**
 * An isolated follower serves stale data to plain reads until it detects the partition. The checker must catch that.
 */
export async function checkStaleReads(seed: number): Promise<CheckVerdict> {
  const isolation = FAULTS.find(({ name }) => name === "follower isolated")!;
  const operations: ObjectOperation[] = [];
  // A stale value can equal the current one, as in an empty queue, so one round may not be enough.
  for (let round = 1; ; round++) {
    for (const operation of await record([isolation, isolation], seed + round, "plain"))
      operations.push({ ...operation, object: `round-${round}${operation.object}` });
    const verdict = mustReject("plain reads at an isolated follower", operations);
    if (verdict.findings.length === 0 || round === CONTROL_ROUNDS_MAX) return verdict;
  }
}

async function record(
  faults: readonly InjectableFault[],
  seed: number,
  reads: ReadMode,
  ioThreads?: number,
): Promise<ObjectOperation[]> {
  const testbed = await createTestbed();
  const recorder = new OperationRecorder();
  const ending = new AbortController();
  const rng = createPrng(seed);
  try {
    const secure = ioThreads === undefined ? {} : await addSecurePorts(testbed.ensemble, ioThreads);
    await testbed.heal();
    if (
      ioThreads &&
      !testbed.ensemble.members.every((member) => member.log().includes("served on I/O threads"))
    )
      throw new Error("the servers have no I/O threads, which need Node.js 26");
    const servers = testbed.ensemble.members.map(({ address }) => address);
    const load = useObjects({
      servers,
      ...secure,
      recorder,
      rng,
      reads,
      intervalMs: 25,
      signal: ending.signal,
    });
    for (const fault of faults) {
      await sleep(HOLD_MS);
      const faultContext = await faultContextOf(testbed, rng);
      await fault.inject(faultContext);
      await sleep(HOLD_MS);
      // A paused leader is replaced only after syncLimit, and the history must include that change.
      if (faultContext.leader.isPaused) await testbed.ensemble.leaderOtherThan(faultContext.leader.sid);
      await testbed.heal();
    }
    await sleep(HOLD_MS);
    ending.abort();
    await load;
  } finally {
    await testbed.dispose();
  }
  return [...recorder.operations];
}
