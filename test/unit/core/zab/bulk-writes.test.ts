import { describe, expect, test } from "vitest";
import { PacketType } from "../../../../src/core/zab/packets.ts";
import {
  BULK_READS,
  BULK_WRITES,
  decodeOffer,
  OFFER_PATH_PREFIX,
} from "../../../../src/protocol/bulk-discovery.ts";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { SubtreeRequest } from "../../../../src/protocol/operations/bulk/reads.ts";
import { makeZxid } from "../../../../src/protocol/zxid.ts";
import { bulkMulti, createOp, removeOp } from "../../../support/core/bulk-requests.ts";
import { zk } from "../../../support/core/core-client.ts";
import type { HarnessClient } from "../../../support/core/core-harness.ts";
import { servingCluster } from "../../../support/zab/cluster-fixtures.ts";
import { elect, endSync, followFakeLeader, lead } from "../../../support/zab/fake-leader.ts";
import { APACHE, int, OURS } from "../../../support/zab/foreign-messages.ts";

const offerOf = (client: HarnessClient): number[] => [
  ...decodeOffer(zk.data(client, `${OFFER_PATH_PREFIX}4096`).data),
];

describe("bulk writes in an ensemble", () => {
  test.each([
    ["a follower", 1],
    ["an observer behind a follower", 4],
  ])("are offered and forwarded by %s", (_, sid) => {
    const cluster = servingCluster(3, 1, { ensemble: { observerMasterPort: 2191 } });
    const client = cluster.connect(sid);
    expect(offerOf(client)).toEqual([...BULK_READS, ...BULK_WRITES]);
    for (const path of ["/a", "/a", "/a/b"])
      expect(zk.created(client, path, { opcode: OpCode.createIfNotExists })).toBe(path);
    expect(client.callRecord(OpCode.removeRecursive, SubtreeRequest, { path: "/a", limit: 2 }).err).toBe(0);
    expect(zk.exists(cluster.connect(2), "/a")).toBe(ErrorCode.NONODE);
  });

  test("upgrade a local session that creates an ephemeral", () => {
    const cluster = servingCluster(3, 0, { server: { hasLocalSessions: true, upgradesLocalSessions: true } });
    const client = cluster.connect(1);
    expect(zk.create(client, "/e", { opcode: OpCode.createIfNotExists, flags: 1 })).toBe(0);
    expect(zk.stat(client, "/e").ephemeralOwner).toEqual(client.sessionId);
  });

  test.each([
    ["Apache", APACHE],
    ["a leader without that flag", OURS],
  ])("are neither offered nor forwarded under %s", (_, version) => {
    const { cluster, leaders } = followFakeLeader({
      server: { hasLocalSessions: true, hasKeeperDiscovery: true },
    });
    const leader = leaders[0]!
      .send(PacketType.LEADERINFO, makeZxid(9, 0), int(version))
      .send(PacketType.DIFF, 0);
    endSync(leader, 9);
    const client = cluster.connect(1);
    expect(offerOf(client)).toEqual(BULK_READS);
    expect([...zk.data(client, "/keeper/feature_flags").data!]).toEqual([0xc5, 0xb6]);
    expect(zk.create(client, "/a", { opcode: OpCode.createIfNotExists })).toBe(ErrorCode.UNIMPLEMENTED);
    expect(client.call(OpCode.multi, bulkMulti([createOp("/a"), removeOp("/b")])).err).toBe(
      ErrorCode.UNIMPLEMENTED,
    );
    const forwarded = (): number => leader.received.filter(({ type }) => type === PacketType.REQUEST).length;
    expect(forwarded()).toBe(0);
    client.request(OpCode.multi, bulkMulti([createOp("/a")]));
    client.flush();
    expect(forwarded()).toBe(1);
  });
});

test("ClickHouse keeps its connection through an election that takes no bulk operation away", () => {
  const { cluster, leaders } = followFakeLeader({
    server: { hasLocalSessions: true, hasKeeperDiscovery: true },
  });
  endSync(lead(leaders[0]!, 9).send(PacketType.DIFF, 0), 9);
  const client = cluster.connect(1);
  expect(zk.getData(client, "/keeper/feature_flags")).toBe(0);
  cluster.step(1, { kind: "linkDown", link: -1, reason: "reset" });
  endSync(lead(elect(cluster, leaders, 10), 10).send(PacketType.DIFF, 0), 10);
  expect(client.isClosed).toBe(false);
  expect(zk.exists(client, "/")).toBe(0);
});
