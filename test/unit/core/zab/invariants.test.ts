import { afterEach, expect, test, vi } from "vitest";
import { Leader } from "../../../../src/core/zab/leader/leader.ts";
import { PeerContext } from "../../../../src/core/zab/peer-context.ts";
import { servingCluster } from "../../../support/zab/cluster-fixtures.ts";
import type { PeerCluster } from "../../../support/zab/peer-cluster.ts";

afterEach(() => void vi.restoreAllMocks());

function contextOf(cluster: PeerCluster, sid: number): PeerContext {
  const spy = vi.spyOn(PeerContext.prototype, "checkInvariants");
  cluster.peer(sid).checkInvariants();
  return spy.mock.contexts[0] as PeerContext;
}

test.each<[message: string, sid: number, corrupt: (context: PeerContext) => unknown]>([
  ["the role and its server disagree", 1, (context) => (context.server = null)],
  ["currentEpoch is above acceptedEpoch", 1, (context) => context.currentEpoch++],
  ["the leader's epoch is not the accepted one", 1, (context) => context.acceptedEpoch++],
  ["the leader serves in another epoch", 3, (context) => context.currentEpoch--],
  ["the vote names another", 3, () => vi.spyOn(Leader.prototype, "leaderSid", "get").mockReturnValue(1)],
])("checkInvariants detects that %s", (message, sid, corrupt) => {
  const cluster = servingCluster(3);
  corrupt(contextOf(cluster, sid));
  expect(() => cluster.peer(sid).checkInvariants()).toThrow(message);
});

test("checkInvariants detects a hold beyond a lease, and undecided txns out of order", () => {
  const cluster = servingCluster(3, 0, { ensemble: { holdTimeMs: 2000 } });
  const { sessionId } = cluster.connect(1);
  const { hold, lastZxid, server } = contextOf(cluster, 1);
  cluster.kill(2, 3);
  server!.sessions.get(sessionId)!.confirmedMs -= 60_000;
  expect(() => cluster.peer(1).checkInvariants()).toThrow("held beyond its lease");
  hold.defer([{ zxid: lastZxid, bytes: new Uint8Array() }]);
  expect(() => cluster.peer(1).checkInvariants()).toThrow("do not follow the applied ones");
});
