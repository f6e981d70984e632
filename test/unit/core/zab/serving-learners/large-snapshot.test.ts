import { expect, test, vi } from "vitest";
import type { Leader } from "../../../../../src/core/zab/leader/leader.ts";
import { zk } from "../../../../support/core/core-client.ts";
import { servingCluster, write } from "../../../../support/zab/cluster-fixtures.ts";
import { ENSEMBLE_OPTIONS, TICK_MS } from "../../../../support/zab/ensemble-defaults.ts";

const INIT_LIMIT_MS = ENSEMBLE_OPTIONS.initLimitTicks * TICK_MS;

/** Server 2 is down, and the new leader 3 sends 4 GB to server 1. */
function sendingLargeTree() {
  const cluster = servingCluster(3, 0, { ensemble: { forcesSnapshotSync: true } });
  cluster.kill(1);
  zk.create(cluster.connect(3), "/a");
  cluster.kill(2, 3);
  cluster.slowSnapshots.add(3);
  cluster.start(1, 3);
  const learner = () => [...((cluster.peer(3).role as Leader | null)?.learners?.values() ?? [])][0];
  cluster.until(() => learner()?.syncMode === "SNAP");
  const { tree } = cluster.peer(3).database;
  vi.spyOn(tree, "memory").mockReturnValue({ ...tree.memory(), usedBytes: 4e9 });
  cluster.step(3, { kind: "linkProgress", link: learner()!.link });
  return cluster;
}

test("a new leader waits beyond initLimit for the follower that receives its large tree", () => {
  const cluster = sendingLargeTree();
  const { role } = cluster.peer(3);
  for (let slice = 0; slice < 6; slice++) {
    // Each dial attempt has consumed one link number.
    for (let link = -1; link > -10; link--) cluster.step(1, { kind: "linkProgress", link });
    cluster.advance(INIT_LIMIT_MS / 2);
  }
  expect(cluster.peer(3).isServing).toBe(false);
  cluster.finishSnapshots(3);
  cluster.until(() => cluster.peer(1).isServing);
  expect(cluster.peer(3).role).toBe(role);
});

test("a late vote of that follower does not shorten the wait", () => {
  const cluster = sendingLargeTree();
  const leader = cluster.peer(3).role as Leader;
  cluster.advance(50);
  leader.disloyal([1]);
  for (const link of leader.learners.keys()) cluster.step(3, { kind: "linkProgress", link });
  cluster.mute(1);
  let { role } = cluster.peer(3);
  cluster.stall(1, 2 * INIT_LIMIT_MS, () => {
    ({ role } = cluster.peer(3));
  });
  expect(role === leader).toBe(true);
});

test("if that follower fails, a returning voter waits only for initLimit", () => {
  const cluster = sendingLargeTree();
  cluster.mute(1);
  cluster.slowSnapshots.clear();
  cluster.start(2);
  let isServing = false;
  cluster.stall(1, INIT_LIMIT_MS + 2 * TICK_MS, () => {
    isServing = cluster.peer(2).isServing;
  });
  expect(isServing).toBe(true);
});

test("so does that follower itself, if the leader has not noticed its crash", () => {
  const cluster = sendingLargeTree();
  vi.spyOn(cluster.peer(3).role!, "linkDown").mockReturnValue();
  cluster.slowSnapshots.clear();
  cluster.kill(1);
  cluster.advance(TICK_MS);
  cluster.start(1);
  cluster.advance(INIT_LIMIT_MS + TICK_MS);
  expect(cluster.peer(1).isServing).toBe(true);
});

test("with five voters, a synced follower waits beyond initLimit for the one that completes the quorum", () => {
  const cluster = servingCluster(5, 0, { commitLogCount: 2, ensemble: { snapshotSizeFactor: -1 } });
  cluster.kill(1);
  write(cluster, 5, "/a", "/b", "/c", "/d");
  cluster.kill(2, 3, 4, 5);
  cluster.slowSnapshots.add(5);
  cluster.start(5, 4, 1);
  const receiver = () =>
    [...((cluster.peer(5).role as Leader | null)?.learners?.values() ?? [])].find(
      ({ syncMode }) => syncMode === "SNAP",
    );
  cluster.until(() => receiver() !== undefined);
  const { link: transfer } = receiver()!;
  const { role } = cluster.peer(4);
  for (let slice = 0; slice < 6; slice++) {
    cluster.step(5, { kind: "linkProgress", link: transfer });
    for (let link = -1; link > -10; link--) cluster.step(1, { kind: "linkProgress", link });
    cluster.advance(INIT_LIMIT_MS / 2);
  }
  cluster.finishSnapshots(5);
  cluster.until(() => cluster.peer(4).isServing);
  expect(cluster.peer(4).role).toBe(role);
});
