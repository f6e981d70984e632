import { describe, expect, test } from "vitest";
import { decodeNotification } from "../../../../../src/core/election/notification.ts";
import { busyPings } from "../../../../../src/core/zab/failure-detection/busy-ping.ts";
import { encodeStatus, statusIn } from "../../../../../src/core/zab/failure-detection/status-message.ts";
import { Learner } from "../../../../../src/core/zab/learner/learner.ts";
import { OpCode } from "../../../../../src/protocol/opcode.ts";
import { zk } from "../../../../support/core/core-client.ts";
import type { HarnessClient } from "../../../../support/core/core-harness.ts";
import { roleIn, servingCluster } from "../../../../support/zab/cluster-fixtures.ts";
import { hasNode } from "../../../../support/zab/findings.ts";
import type { PeerCluster } from "../../../../support/zab/peer-cluster.ts";

// In every cluster the last voter leads epoch 1. All sessions have the shortest timeout of the sample configuration.
const TIMEOUT_MS = 4000;
const STEP_MS = 50;
const RELAYED = { ensemble: { observerMasterPort: 2191 } };

/** Idle clients that ping after a third of the timeout, each at another moment. */
class Idlers {
  readonly #all: HarnessClient[];
  readonly #cluster: PeerCluster;
  #steps = 0;

  constructor(cluster: PeerCluster, ...sids: number[]) {
    this.#cluster = cluster;
    this.#all = sids.flatMap((sid) => Array.from({ length: 9 }, () => cluster.connect(sid, TIMEOUT_MS)));
    this.run(2000);
  }

  get closed(): number {
    return this.#all.filter(({ isClosed }) => isClosed).length;
  }

  readonly ping = (): void => {
    this.#steps++;
    for (const [at, client] of this.#all.entries())
      if ((this.#steps + 3 * at) % 27 === 0 && !client.isClosed) client.request(OpCode.ping);
  };

  run(ms: number): void {
    for (let passed = 0; passed < ms; passed += STEP_MS) {
      this.#cluster.advance(STEP_MS);
      this.ping();
    }
  }
}

const epochs = (cluster: PeerCluster, ...sids: number[]): number[] =>
  sids.map((sid) => cluster.peer(sid).currentEpoch);
const searches = (cluster: PeerCluster): number[] =>
  [...cluster.nodes.keys()].map((sid) => cluster.peer(sid).peerStats.counters.looking_count);

describe("a silent leader is replaced within 1.5 s, and no client of another member is disconnected", () => {
  test.each([
    ["three voters and an observer", 3, {}],
    ["five voters and an observer", 5, {}],
    ["an observer behind an observer master", 3, RELAYED],
  ])("with %s", (_name, voters, options) => {
    const cluster = servingCluster(voters, 1, options);
    const others = [...cluster.nodes.keys()].filter((sid) => sid !== voters);
    const idlers = new Idlers(cluster, ...others);
    const writer = cluster.connect(1);
    cluster.mute(voters);
    writer.request(OpCode.create, zk.createBody("/written"));
    idlers.run(1500);
    expect(writer.reply().err).toBe(0);
    idlers.run(12_000);
    expect(idlers.closed).toBe(0);
  });

  test("if it still sends pings but receives nothing", () => {
    const cluster = servingCluster(3);
    const idlers = new Idlers(cluster, 1, 2);
    for (const sid of [1, 2]) cluster.block(sid, 3);
    idlers.run(1500);
    expect(epochs(cluster, 1, 2)).toEqual([2, 2]);
    idlers.run(4000);
    expect(idlers.closed).toBe(0);
  });

  test("if one follower has lost its link and is already looking", () => {
    const cluster = servingCluster(3);
    const idlers = new Idlers(cluster, 2);
    cluster.cut(1, 3);
    idlers.run(4000);
    cluster.mute(3);
    idlers.run(1500);
    expect([epochs(cluster, 1, 2), idlers.closed]).toEqual([[2, 2], 0]);
  });
});

test("a leader that returns after any short freeze costs no client its connection, not even its own", () => {
  for (let freezeMs = 900; freezeMs <= 1600; freezeMs += STEP_MS) {
    const cluster = servingCluster(3, 1);
    const idlers = new Idlers(cluster, 1, 2, 3, 4);
    cluster.stall(3, freezeMs, idlers.ping, STEP_MS);
    idlers.run(4000);
    expect({ freezeMs, closed: idlers.closed }).toEqual({ freezeMs, closed: 0 });
    if (freezeMs < 1000) expect(epochs(cluster, 1, 2, 3)).toEqual([1, 1, 1]);
    if (freezeMs > 1200) expect(cluster.leader()).toBe(2);
  }
});

test("an observer leaves a silent observer master as soon as that costs a connection", () => {
  const cluster = servingCluster(3, 1, RELAYED);
  const idlers = new Idlers(cluster, 4);
  const master = (): number => roleIn(cluster, 4, Learner).masterSid;
  const silent = master();
  cluster.mute(silent);
  idlers.run(1500);
  expect([master(), idlers.closed]).toEqual([silent, 0]);
  idlers.run(1500);
  expect([master(), cluster.peer(4).isServing, epochs(cluster, 3)]).toEqual([3 - silent, true, [1]]);
});

test("a follower that has just heard the leader again leaves it together with the other one", () => {
  const cluster = servingCluster(3);
  const client = cluster.connect(1);
  cluster.block(1, 2, 3);
  cluster.block(3, 1);
  cluster.advance(1300);
  cluster.release();
  const payload = encodeStatus(2, { kind: "silent", leaderSid: 3, epoch: 1, token: 0 });
  expect(zk.create(client, "/heard")).toBe(0);
  cluster.step(1, { kind: "notification", from: 2, payload });
  let hasLeft = false;
  cluster.stepped = ({ sid, peer }) => void (hasLeft ||= sid === 1 && peer?.state === "looking");
  cluster.advance(1);
  expect(hasLeft).toBe(true);
});

describe("no member looks for a leader", () => {
  const FAULTS: readonly [string, number, (cluster: PeerCluster) => void][] = [
    ["one follower is cut off from the leader", 3, (cluster) => [cluster.block(1, 3), cluster.block(3, 1)]],
    ["a follower and an observer are cut off", 3, (cluster) => cluster.block(3, 1, 4)],
    ["two of five voters are cut off", 5, (cluster) => cluster.block(5, 1, 2)],
    ["the links to both followers are congested", 3, (cluster) => cluster.hold(3, 1, 2)],
    ["the only follower is cut off", 2, (cluster) => cluster.mute(1)],
    ["a follower is paused", 3, (cluster) => cluster.stall(1, 4000, () => {})],
    [
      "every disk is stuck",
      3,
      (cluster) => {
        const writer = cluster.connect(1);
        for (const sid of [1, 2, 3]) cluster.slowDisks.add(sid);
        writer.request(OpCode.create, zk.createBody("/slow"));
      },
    ],
  ];
  test.each(FAULTS)("if %s for 8 s", (_name, voters, fault) => {
    const cluster = servingCluster(voters, 1);
    const before = searches(cluster);
    fault(cluster);
    cluster.advance(8000);
    expect(searches(cluster)).toEqual(before);
  });

  test("if all members were paused together, and the followers run first", () => {
    const cluster = servingCluster(3);
    const before = searches(cluster);
    cluster.pauseAll(8000);
    cluster.stall(3, 500, () => {});
    cluster.advance(2000);
    expect(searches(cluster)).toEqual(before);
  });

  test("if the leader is in one long turn, or stalls soon after one", () => {
    const cluster = servingCluster(3);
    const before = searches(cluster);
    cluster.stall(3, 5000, () => {
      for (const send of busyPings(cluster.peer(3).role)) cluster.network.send(cluster.nodes.get(3)!, send);
    });
    cluster.advance(2000);
    cluster.stall(3, 4000, () => {});
    expect(searches(cluster)).toEqual(before);
    // The extra patience ends when the leader has been responsive for a while.
    cluster.advance(10_000);
    cluster.stall(3, 1500, () => {});
    expect(epochs(cluster, 1, 2)).toEqual([2, 2]);
  });

  test("and the followers of a leader in a long turn forward fewer requests for a while", () => {
    const cluster = servingCluster(3);
    const limits = () => [1, 2, 3].map((sid) => cluster.peer(sid).server!.outstandingLimit.requests);
    cluster.advance(2000);
    expect(limits()).toEqual([1000, 1000, 1000]);
    cluster.stall(3, 500, () => {
      for (const send of busyPings(cluster.peer(3).role)) cluster.network.send(cluster.nodes.get(3)!, send);
    });
    expect(limits()).toEqual([250, 250, 1000]);
    cluster.advance(7000);
    expect(limits()).toEqual([1000, 1000, 1000]);
  });

  test("if the followers lose the leader one after the other", () => {
    const cluster = servingCluster(3);
    const before = searches(cluster);
    for (const sid of [1, 2, 1]) {
      cluster.block(3, sid);
      cluster.advance(2000);
      cluster.release();
      cluster.advance(200);
    }
    expect(searches(cluster)).toEqual(before);
  });

  test("because of reports about another leader or epoch", () => {
    const cluster = servingCluster(3);
    const before = searches(cluster);
    for (const about of [
      { leaderSid: 3, epoch: 0 },
      { leaderSid: 2, epoch: 1 },
    ])
      for (const from of [1, 2])
        cluster.step(3, {
          kind: "notification",
          from,
          payload: encodeStatus(from, { kind: "silent", ...about, token: 0 }),
        });
    cluster.advance(100);
    expect(searches(cluster)).toEqual(before);
  });

  test("before syncLimit if leaderChange.detectionTime is 0", () => {
    const cluster = servingCluster(3, 0, { ensemble: { detectionTimeMs: 0 } });
    const before = searches(cluster);
    cluster.mute(3);
    cluster.advance(8900);
    expect(searches(cluster)).toEqual(before);
    cluster.until(() => cluster.peer(1).currentEpoch === 2, 2000);
  });
});

describe("after an early election", () => {
  test("the next leader has syncLimit until the longest session has had time to expire", () => {
    const cluster = servingCluster(3);
    cluster.connect(1, 20_000);
    cluster.stall(3, 1500, () => {});
    const idlers = new Idlers(cluster, 1, 3);
    idlers.run(20_000);
    cluster.stall(2, 8000, idlers.ping, STEP_MS);
    idlers.run(5000);
    expect([epochs(cluster, 1, 2, 3), idlers.closed]).toEqual([[2, 2, 2], 0]);
    cluster.stall(2, 1500, () => {});
    expect(epochs(cluster, 1, 3)).toEqual([3, 3]);
  });

  test("the next leader is replaced early if the first has stayed silent for syncLimit", () => {
    const cluster = servingCluster(5);
    cluster.connect(1, 40_000);
    cluster.mute(5);
    cluster.advance(14_000);
    cluster.stall(4, 1500, () => {});
    expect(epochs(cluster, 1, 2, 3)).toEqual([3, 3, 3]);
  });
});

test("a follower that has left alone still reports its leader afterwards", () => {
  const cluster = servingCluster(3);
  cluster.mute(1);
  cluster.advance(2000);
  cluster.heal();
  cluster.advance(3000);
  cluster.stall(3, 1500, () => {});
  expect(epochs(cluster, 1, 2)).toEqual([2, 2]);
});

test("a member whose disk hangs is no candidate", () => {
  const cluster = servingCluster(5);
  cluster.slowDisks.add(4);
  cluster.mute(5);
  cluster.advance(2000);
  expect([cluster.peer(3).state, cluster.peer(3).isServing]).toEqual(["leading", true]);
});

describe("a member that gets the votes after an exit, and cannot flush its epoch,", () => {
  function exitBesideHungDisk(...alsoHung: number[]): PeerCluster {
    const cluster = servingCluster(5);
    for (const sid of [4, ...alsoHung]) {
      cluster.slowDisks.add(sid);
      cluster.slowEpochs.add(sid);
    }
    cluster.kill(5);
    return cluster;
  }

  test("withdraws for a quorum with working disks", () => {
    const cluster = exitBesideHungDisk();
    cluster.advance(2500);
    expect([cluster.peer(3).state, cluster.peer(3).isServing]).toEqual(["leading", true]);
  });

  test("stays if the working disks are no quorum", () => {
    const cluster = exitBesideHungDisk(1);
    cluster.advance(9000);
    expect([1, 2, 3, 4].map((sid) => cluster.peer(sid).leaderSid)).toEqual([4, 4, 4, 4]);
  });
});

test("members whose disks all hang elect a leader as soon as they have flushed", () => {
  const cluster = servingCluster(3);
  cluster.slowDisks.add(1).add(2);
  cluster.mute(3);
  cluster.advance(11_000);
  cluster.slowDisks.clear();
  for (const sid of [1, 2]) cluster.step(sid, { kind: "flushProbed" });
  cluster.advance(500);
  expect(epochs(cluster, 1, 2)).toEqual([2, 2]);
});

describe("a member that lags 8 s behind", () => {
  test.each([
    ["a follower", 1, {}, [3]],
    ["an observer", 4, {}, [3]],
    ["an observer behind an observer master", 4, RELAYED, [1, 2]],
  ])("keeps its clients: %s", (_name, sid, options, sources) => {
    const cluster = servingCluster(3, 1, options);
    const idlers = new Idlers(cluster, sid);
    const sessions = cluster.peer(3).database.sessions.size;
    for (const from of sources) cluster.hold(from, sid);
    idlers.run(8000);
    cluster.release();
    idlers.run(4000);
    expect([idlers.closed, cluster.peer(3).database.sessions.size]).toEqual([0, sessions]);
  });

  test("closes them in time once the leader stops reading its probes, although the election port works", () => {
    const cluster = servingCluster(3, 1);
    const idlers = new Idlers(cluster, 4);
    expect(zk.create(cluster.connect(4, TIMEOUT_MS), "/lock", { flags: 1 })).toBe(0);
    cluster.hold(3, 4);
    idlers.run(500);
    cluster.hold(4, 3);
    idlers.run(3350);
    expect([idlers.closed, hasNode(cluster, 3, "/lock")]).toEqual([9, true]);
  });
});

test("a status message is an abstention to a server that does not know it, and survives a trailer", () => {
  const message = { kind: "confirmed", leaderSid: 2 ** 40, epoch: 7, token: -5 } as const;
  const payload = encodeStatus(1, message);
  expect(decodeNotification(payload)).toMatchObject({ state: "observing", version: 1, config: null });
  expect(statusIn(Buffer.concat([payload, Buffer.alloc(30, 1)]))).toEqual(message);
  expect(statusIn(payload.subarray(0, -1))).toBeUndefined();
});
