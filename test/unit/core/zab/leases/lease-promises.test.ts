import { expect, onTestFinished, test, vi } from "vitest";
import type { Leader } from "../../../../../src/core/zab/leader/leader.ts";
import { LeasePromises } from "../../../../../src/core/zab/leases/lease-promises.ts";
import { UPTODATE_BULK_PACKET } from "../../../../../src/core/zab/packets.ts";
import { OpCode } from "../../../../../src/protocol/opcode.ts";
import { zk } from "../../../../support/core/core-client.ts";
import { connectPayload, type HarnessClient } from "../../../../support/core/core-harness.ts";
import { servingCluster } from "../../../../support/zab/cluster-fixtures.ts";
import { ENSEMBLE_OPTIONS } from "../../../../support/zab/ensemble-defaults.ts";
import { hasNode } from "../../../../support/zab/findings.ts";
import type { PeerCluster } from "../../../../support/zab/peer-cluster.ts";
import { memberLine, RECONFIG_OPEN, reconfig } from "../../../../support/zab/reconfiguring.ts";

const TIMEOUT_MS = 4000;
const STEP_MS = 250;

/** An ensemble that the last voter leads, with a client of server `sid` that holds a lock. */
function lockedAt(sid: number, down: readonly number[], voters = 3): [PeerCluster, HarnessClient] {
  const ensemble = { detectionTimeMs: 1200, rules: { ...ENSEMBLE_OPTIONS.rules, allowsStandalone: false } };
  const cluster = servingCluster(voters, 0, { ensemble, server: RECONFIG_OPEN });
  cluster.kill(...down);
  const client = cluster.connect(sid, TIMEOUT_MS);
  expect(zk.create(client, "/lock", { flags: 1 })).toBe(0);
  run(cluster, client, 2000);
  return [cluster, client];
}

/** Lets the client ping until its connection closes, for at most `ms`. */
function run(cluster: PeerCluster, client: HarnessClient, ms: number): void {
  for (let left = ms; left > 0 && !client.isClosed; left -= STEP_MS) {
    client.request(OpCode.ping);
    cluster.advance(STEP_MS);
  }
}

function isolate(cluster: PeerCluster, sid: number): void {
  for (const other of cluster.nodes.keys()) {
    if (other === sid) continue;
    cluster.block(sid, other);
    cluster.block(other, sid);
  }
}

test.each([
  ["the leader", 3, 2, [1], 3],
  ["a follower", 2, 3, [1], 3],
  ["one of five voters", 3, 4, [1, 2], 5],
])("%s keeps its clients until syncLimit if no voter is to spare", (_name, sid, silent, down, voters) => {
  const [cluster, client] = lockedAt(sid, down, voters);
  isolate(cluster, silent);
  run(cluster, client, 9000);
  cluster.release();
  run(cluster, client, 8000);
  expect([client.isClosed, hasNode(cluster, sid, "/lock")]).toEqual([false, true]);
});

test("such a leader resumes the sessions of its silent follower", () => {
  const [cluster, { sessionId: session, password }] = lockedAt(2, [1]);
  isolate(cluster, 2);
  cluster.advance(3000);
  const again = cluster.open(3);
  again.send(connectPayload({ timeoutMs: TIMEOUT_MS, session, password }));
  run(cluster, again, 5000);
  expect([again.frames.length, again.isClosed]).toEqual([21, false]);
});

/** Cuts off server `sid` before it learns that the absent voter has returned. */
function replace(cluster: PeerCluster, sid: number): void {
  // A voter joins a serving leader only with the votes of its quorum.
  if (sid === 2) cluster.hold(3, 2);
  else cluster.mute(3);
  cluster.start(1);
  cluster.advance(STEP_MS);
  cluster.mute(sid);
}

/** Returns whether the lock outlasts the connection of its holder, whose server is replaced. */
function outlastsConnection(sid: number, restarts: number): boolean {
  const [cluster, client] = lockedAt(sid, [1]);
  const other = 5 - sid;
  replace(cluster, sid);
  for (let left = restarts; left > 0; left--) {
    run(cluster, client, 500);
    cluster.kill(other);
    cluster.start(other);
  }
  run(cluster, client, 13_000);
  expect([client.isClosed, cluster.peer(other).isServing]).toEqual([true, true]);
  cluster.advance(TIMEOUT_MS / 6);
  const isKept = hasNode(cluster, other, "/lock");
  cluster.advance(8000);
  expect(hasNode(cluster, other, "/lock")).toBe(false);
  return isKept;
}

test.each([
  [3, 0],
  [2, 0],
  [3, 2],
  [2, 2],
])("a returning voter expires no session that server %i still serves, after %i restarts", (sid, restarts) => {
  expect(outlastsConnection(sid, restarts)).toBe(true);
  const spy = vi.spyOn(LeasePromises.prototype, "holders", "get").mockReturnValue([]);
  onTestFinished(() => spy.mockRestore());
  expect(outlastsConnection(sid, restarts)).toBe(false);
});

test("a follower keeps its promise under a leader that asks for no consent", () => {
  vi.spyOn(LeasePromises.prototype, "holders", "get").mockReturnValue([]);
  const [cluster, client] = lockedAt(1, [2, 3], 5);
  // The next leader sends an UPTODATE without flags, as Apache does.
  const toggleConsent = (): unknown => (UPTODATE_BULK_PACKET[19]! ^= 4);
  toggleConsent();
  onTestFinished(() => void [toggleConsent(), vi.restoreAllMocks()]);
  cluster.mute(1);
  cluster.kill(5);
  cluster.start(2, 5);
  run(cluster, client, 9000);
  expect([cluster.peer(4).state, client.isClosed, hasNode(cluster, 5, "/lock")]).toEqual([
    "following",
    false,
    true,
  ]);
});

test.each([
  ["the leader is killed", [], [3]],
  ["its server is killed", [], [2]],
  ["a voter is absent", [1], []],
  ["the leader is killed just after a voter has returned", [1], [3]],
])("a dead client's session expires as on Apache when %s", (_name, down, killed) => {
  const [cluster, client] = lockedAt(2, down);
  if (killed.length > 0) cluster.start(...down);
  run(cluster, client, 500);
  cluster.drop(client);
  cluster.kill(...killed);
  // A report waits for half a tick, and expiry for the end of a tick.
  cluster.advance(TIMEOUT_MS + 3000);
  expect(hasNode(cluster, cluster.leader()!, "/lock")).toBe(false);
});

test("the extension ends when the absent voter returns", () => {
  const [cluster, client] = lockedAt(3, [1]);
  cluster.start(1);
  run(cluster, client, 500);
  cluster.mute(3);
  run(cluster, client, 3500);
  expect(client.isClosed).toBe(true);
});

test.each<[string, number[], (cluster: PeerCluster, client: HarnessClient) => void]>([
  [
    "a reconfig removes an absent voter",
    [1],
    (_cluster, client) => expect(reconfig(client, { leavingServers: "1" })).toBe(0),
  ],
  [
    "a voter becomes an observer",
    [],
    (_cluster, client) => expect(reconfig(client, { joiningServers: memberLine(1, "observer") })).toBe(0),
  ],
  [
    "the followers restart while a voter is absent",
    [1],
    (cluster) => {
      for (const sid of [2, 3, 4]) {
        cluster.kill(sid);
        cluster.start(sid);
        cluster.until(() => cluster.peer(sid).isServing);
      }
    },
  ],
])("assumed promises are released when %s", (_name, down, change) => {
  const [cluster, client] = lockedAt(5, down, 5);
  run(cluster, client, 14_000);
  change(cluster, cluster.connect(5));
  cluster.drop(client);
  cluster.advance(TIMEOUT_MS + 3000);
  expect(hasNode(cluster, 5, "/lock")).toBe(false);
});

test("a removed voter gives its extension up, because a restart erases the promises to it", () => {
  const [cluster] = lockedAt(1, [], 2);
  const leftMs = () => cluster.peer(1).promises.extension.untilMs - cluster.nowOf(1).elapsedMs;
  expect(leftMs()).toBeGreaterThan(TIMEOUT_MS);
  expect(reconfig(cluster.connect(2), { leavingServers: "1" })).toBe(0);
  isolate(cluster, 1);
  cluster.advance(1000);
  cluster.kill(2);
  cluster.start(2);
  cluster.until(() => cluster.peer(2).isServing);
  expect(leftMs()).toBeLessThanOrEqual(0);
});

test("a removed voter gets no extension from a round that still names it", () => {
  const [cluster, client] = lockedAt(1, [], 2);
  run(cluster, client, 1000);
  cluster.advance(1200);
  expect(reconfig(cluster.connect(2), { leavingServers: "1" })).toBe(0);
  cluster.advance(550);
  client.request(OpCode.ping);
  cluster.mute(1);
  run(cluster, client, 1000);
  cluster.kill(2);
  cluster.start(2);
  run(cluster, client, TIMEOUT_MS);
  expect([client.isClosed, hasNode(cluster, 2, "/lock")]).toEqual([true, true]);
});

test("a removed voter gets no extension during a silence", () => {
  const [cluster, client] = lockedAt(1, [], 4);
  expect(reconfig(cluster.connect(4), { leavingServers: "1" })).toBe(0);
  cluster.block(4, 1);
  cluster.block(1, 4);
  run(cluster, client, 2000);
  cluster.stall(4, 900, () => {}, 100);
  expect(cluster.peer(1).promises.extension.untilMs).toBeLessThan(cluster.nowOf(1).elapsedMs);
});

test("a promise to a member that has just left is not released in a long term", () => {
  const [cluster, client] = lockedAt(2, [1]);
  run(cluster, client, 14_000);
  const leader = cluster.peer(3).role as Leader;
  const [link] = leader.learners.keys();
  replace(cluster, 2);
  cluster.step(3, { kind: "linkDown", link: link!, reason: "reset" });
  run(cluster, client, 9000);
  expect([client.isClosed, hasNode(cluster, 3, "/lock")]).toEqual([false, true]);
});

test.each<[string, (cluster: PeerCluster) => void]>([
  [
    "restarts",
    (cluster) => {
      cluster.kill(1);
      cluster.start(1);
    },
  ],
  ["is removed", (cluster) => expect(reconfig(cluster.connect(3), { leavingServers: "1,2" })).toBe(0)],
])("a promise made during a silence holds if its voter %s", (_name, change) => {
  const [cluster, client] = lockedAt(2, []);
  cluster.block(3, 2);
  cluster.block(2, 3);
  run(cluster, client, 2000);
  // Server 1 misses the leader for long enough to make a promise, but not to report it.
  cluster.stall(3, 900, () => {}, 100);
  change(cluster);
  run(cluster, client, 2000);
  expect([cluster.peer(3).currentEpoch, client.isClosed]).toEqual([1, false]);
  run(cluster, client, 3000);
  cluster.advance(TIMEOUT_MS / 6);
  expect([client.isClosed, hasNode(cluster, 3, "/lock")]).toEqual([true, true]);
});
