import { expect, test } from "vitest";
import type { Leader } from "../../../../../src/core/zab/leader/leader.ts";
import { PacketType } from "../../../../../src/core/zab/packets.ts";
import { OpCode } from "../../../../../src/protocol/opcode.ts";
import { SyncRequest } from "../../../../../src/protocol/operations/sync.ts";
import { zk } from "../../../../support/core/core-client.ts";
import { connectPayload } from "../../../../support/core/core-harness.ts";
import { servingCluster } from "../../../../support/zab/cluster-fixtures.ts";
import { ENSEMBLE_OPTIONS, TICK_MS } from "../../../../support/zab/ensemble-defaults.ts";
import { followFakeLeader, lead } from "../../../../support/zab/fake-leader.ts";
import { joinAs } from "../../../../support/zab/foreign-messages.ts";

const ALMOST_INIT_LIMIT_MS = (ENSEMBLE_OPTIONS.initLimitTicks - 1) * TICK_MS;

test("a sync that waits for a commit gets its reply although another follower is lost meanwhile", () => {
  const cluster = servingCluster(3);
  const staying = cluster.connect(1);
  const lost = cluster.connect(2);
  const writer = cluster.connect(3);
  cluster.slowDisks.add(1).add(2);
  writer.request(OpCode.create, zk.createBody("/a"));
  for (const client of [staying, lost]) client.request(OpCode.sync, SyncRequest.encode({ path: "/" }));
  cluster.kill(2);
  expect((cluster.peer(3).role as Leader).pendingSyncs).toBe(1);
  expect(staying.frames).toEqual([]);
  cluster.persist(1);
  expect(staying.reply().err).toBe(0);
});

test("a learner waits beyond initLimit for a snapshot as long as bytes of it arrive", () => {
  // The fake leader answers no query on the election port.
  const { cluster, leaders } = followFakeLeader({ ensemble: { detectionTimeMs: 0 } });
  const leader = lead(leaders[0]!, 9).send(PacketType.SNAP, 7);
  for (let slice = 0; slice < 3; slice++) {
    cluster.step(1, { kind: "linkProgress", link: -1 });
    cluster.advance(ALMOST_INIT_LIMIT_MS);
  }
  expect(leader.isClosed).toBe(false);
  cluster.advance(2 * TICK_MS);
  expect(leader.isClosed).toBe(true);
});

test("a leader waits beyond initLimit for a learner as long as the learner keeps reading", () => {
  const cluster = servingCluster(3);
  cluster.kill(1);
  const learner = joinAs(cluster.connectFakePeer(3), 1, 0);
  const { link } = [...(cluster.peer(3).role as Leader).learners.values()].find(({ sid }) => sid === 1)!;
  for (let slice = 0; slice < 3; slice++) {
    cluster.step(3, { kind: "linkProgress", link });
    cluster.advance(ALMOST_INIT_LIMIT_MS);
  }
  expect(learner.isClosed).toBe(false);
  cluster.advance(2 * TICK_MS);
  expect(learner.isClosed).toBe(true);
});

test("two connections that resume one session at a follower leave it with the later one", () => {
  const cluster = servingCluster(3);
  const { sessionId, password } = cluster.connect(3);
  cluster.hold(3, 1);
  const first = cluster.open(1);
  const second = cluster.open(1);
  for (const client of [first, second]) client.send(connectPayload({ session: sessionId, password }));
  cluster.release();
  expect([first.isClosed, second.isClosed, second.frames.length]).toEqual([true, false, 1]);
});

test("a client that closes its session at a follower gets the reply", () => {
  expect(servingCluster(3).connect(1).call(OpCode.closeSession).err).toBe(0);
});
