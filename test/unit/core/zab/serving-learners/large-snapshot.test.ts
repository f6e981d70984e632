import { expect, test, vi } from "vitest";
import type { Leader } from "../../../../../src/core/zab/leader/leader.ts";
import { zk } from "../../../../support/core/core-client.ts";
import { servingCluster } from "../../../../support/zab/cluster-fixtures.ts";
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
