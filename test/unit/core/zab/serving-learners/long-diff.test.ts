import { expect, test, vi } from "vitest";
import type { Leader } from "../../../../../src/core/zab/leader/leader.ts";
import { OpCode } from "../../../../../src/protocol/opcode.ts";
import { BATCH_BYTES_MAX } from "../../../../../src/storage/log/txn-log.ts";
import { zk } from "../../../../support/core/core-client.ts";
import { override } from "../../../../support/override.ts";
import { servingCluster, write } from "../../../../support/zab/cluster-fixtures.ts";
import { TICK_MS } from "../../../../support/zab/ensemble-defaults.ts";

const MIB = 1024 * 1024;

/** Server 1 is down, and has missed txns whose log files are larger than the snapshot of leader 3. */
function withAbsentMember(keepsHistory = true) {
  const cluster = servingCluster(3, 0, { commitLogCount: 2, ensemble: { keepsHistory } });
  write(cluster, 3, "/before");
  cluster.kill(1);
  write(cluster, 3, "/a", "/b", "/c", "/d");
  cluster.disks.logBytes = 64 * MIB;
  const learner = () =>
    [...((cluster.peer(3).role as Leader | null)?.learners?.values() ?? [])].find(({ sid }) => sid === 1);
  return { cluster, learner };
}

/** The DIFF to server 1 has begun, and does not end on this link. */
function duringLongDiff(logBytes = 64 * MIB) {
  const { cluster, learner } = withAbsentMember();
  cluster.disks.logBytes = logBytes;
  const role = cluster.peer(3).role as Leader;
  const { logInspected } = role;
  vi.spyOn(role, "logInspected").mockImplementationOnce((inspection) => {
    cluster.hold(1, 3);
    logInspected.call(role, inspection);
  });
  cluster.start(1);
  cluster.until(() => learner()?.phase === "syncing");
  expect(learner()!.syncMode).toBe("DIFF");
  return { cluster, learner, link: learner()!.link };
}

test.each([
  [true, "DIFF"],
  [false, "SNAP"],
])("with history.keep %s, a member that returns beside a serving quorum gets %s", (keepsHistory, mode) => {
  const { cluster, learner } = withAbsentMember(keepsHistory);
  cluster.start(1);
  cluster.until(() => cluster.peer(1).isServing);
  expect(learner()!.syncMode).toBe(mode);
});

test("a member that the quorum needs gets a snapshot", () => {
  const { cluster, learner } = withAbsentMember();
  cluster.kill(2);
  cluster.start(1);
  cluster.until(() => cluster.peer(1).isServing);
  expect(learner()!.syncMode).toBe("SNAP");
});

test.each([
  [4, 16],
  [1024, 256],
])("with buffers of %i MiB, the log is limited to %i MiB", (bufferMiB, limitMiB) => {
  const { cluster } = withAbsentMember();
  const leader = cluster.peer(3);
  override(leader.database, { budget: { ...leader.database.budget, bufferBytesMax: bufferMiB * MIB } });
  const takeReady = vi.spyOn(leader, "takeReady");
  cluster.start(1);
  cluster.until(() => cluster.peer(1).isServing);
  expect(takeReady.mock.results.flatMap(({ value }) => value.inspections)).toMatchObject([
    { snapshotSizeFactor: 0, diffBytesMax: limitMiB * MIB, txnBytes: 600 },
  ]);
});

test.each([
  [[200, 200, 200], 20 * BATCH_BYTES_MAX],
  [[0, 400, 800, 400], 10 * BATCH_BYTES_MAX],
  [[800, 0, 800, 800], 256 * MIB],
])("after flushes of %j ms, the log is limited to %i bytes", (flushesMs, diffBytesMax) => {
  const { cluster } = withAbsentMember();
  const leader = cluster.peer(3);
  override(leader.database, { budget: { ...leader.database.budget, bufferBytesMax: 1024 * MIB } });
  const client = cluster.connect(3);
  cluster.slowDisks.add(3);
  for (const [at, ms] of flushesMs.entries()) {
    client.request(OpCode.create, zk.createBody(`/slow-${at}`));
    cluster.advance(ms);
    cluster.persist(3);
  }
  cluster.slowDisks.delete(3);
  const takeReady = vi.spyOn(leader, "takeReady");
  cluster.start(1);
  cluster.until(() => cluster.peer(1).isServing);
  expect(takeReady.mock.results.flatMap(({ value }) => value.inspections)).toMatchObject([{ diffBytesMax }]);
});

test("the transfer continues while the other follower responds", () => {
  const { cluster, learner, link } = duringLongDiff();
  cluster.advance(4 * TICK_MS);
  cluster.release();
  cluster.until(() => cluster.peer(1).isServing);
  expect(learner()).toMatchObject({ link, syncMode: "DIFF" });
});

test.each(["kill", "mute"] as const)(
  "writes resume within three ticks if the other follower fails (%s)",
  (fault) => {
    const { cluster, learner, link } = duringLongDiff();
    const sinceMs = cluster.nowOf(3).elapsedMs;
    cluster[fault](2);
    cluster.until(() => learner()?.link !== link);
    cluster.release();
    cluster.until(() => cluster.peer(1).isServing);
    expect(zk.create(cluster.connect(1), "/after")).toBe(0);
    expect(cluster.nowOf(3).elapsedMs - sinceMs).toBeLessThanOrEqual(3 * TICK_MS);
  },
);

test("a transfer that is faster than a snapshot continues although the quorum needs it", () => {
  const { cluster, learner, link } = duringLongDiff(1);
  cluster.mute(2);
  cluster.advance(3 * TICK_MS);
  expect(learner()).toMatchObject({ link, phase: "syncing" });
});

test("the transfer ends within two ticks if the other follower's disk hangs", () => {
  const { cluster, learner, link } = duringLongDiff();
  const client = cluster.connect(3);
  cluster.slowDisks.add(2);
  client.request(OpCode.create, zk.createBody("/waiting"));
  cluster.advance(2 * TICK_MS);
  expect(learner()?.link).not.toBe(link);
  cluster.release();
  cluster.until(() => client.frames.length > 0, TICK_MS);
  expect(client.reply().err).toBe(0);
});

test("a member that fails twice to store the log gets a snapshot, and the log after its next absence", () => {
  const { cluster, learner } = withAbsentMember();
  const role = cluster.peer(3).role as Leader;
  const { logInspected } = role;
  for (let attempt = 0; attempt < 2; attempt++) {
    vi.spyOn(role, "logInspected").mockImplementationOnce((inspection) => {
      cluster.hold(3, 1);
      logInspected.call(role, inspection);
    });
    cluster.start(1);
    cluster.until(() => learner()?.phase === "syncing");
    expect(learner()!.syncMode).toBe("DIFF");
    cluster.kill(1);
    cluster.release();
  }
  for (const mode of ["SNAP", "DIFF"]) {
    cluster.start(1);
    cluster.until(() => cluster.peer(1).isServing);
    expect(learner()!.syncMode).toBe(mode);
    write(cluster, 3, `/${mode}`);
    cluster.kill(1);
    write(cluster, 3, ...["a", "b", "c", "d"].map((name) => `/${mode}/${name}`));
  }
});
