import { describe, expect, test } from "vitest";
import { serving, servingCluster, startServing, write } from "../../../../support/zab/cluster-fixtures.ts";
import { membershipOf } from "../../../../support/zab/ensemble-defaults.ts";
import { hasNode } from "../../../../support/zab/findings.ts";
import { type ClusterOptions, PeerCluster } from "../../../../support/zab/peer-cluster.ts";

/** The lengths of the periods in which one of these servers does not serve, during the next `ms`. */
function pausesOf(cluster: PeerCluster, sids: number[], ms: number): number[] {
  const pauses = [0];
  for (let passed = 0; passed < ms; passed += 100) {
    cluster.advance(100);
    if (!serving(cluster, ...sids)) pauses[pauses.length - 1]! += 100;
    else if (pauses.at(-1) !== 0) pauses.push(0);
  }
  return pauses.filter(Boolean);
}

const within = (limitMs: number) => expect.toSatisfy((ms: number) => ms < limitMs, `below ${limitMs}`);

describe.each(["drop", "reject"] as const)("a firewall that %ss connections to the quorum port", (filter) => {
  /** All members serve, under the highest voter without a filter. The last member is an observer. */
  function filtered(voters: number, sids: number[], ensemble: ClusterOptions["ensemble"] = {}): PeerCluster {
    const cluster = new PeerCluster(membershipOf(voters, 1), { ensemble });
    for (const sid of sids) cluster.network.filters.set(sid, filter);
    startServing(cluster, ...[...cluster.nodes.keys()].filter((sid) => !sids.includes(sid)));
    startServing(cluster, ...sids);
    return cluster;
  }

  test.each([1, 3])("of the preferred member %i causes one short pause", (sid) => {
    const cluster = filtered(3, [sid], { preferredLeaders: [sid] });
    expect(pausesOf(cluster, [1, 2, 3, 4], 400_000)).toEqual([within(5000)]);
  });

  test.each([[[]], [[3]]])("of the winner causes one short pause after a kill, with the list %j", (list) => {
    const cluster = filtered(3, [3], { preferredLeaders: list });
    cluster.kill(2);
    expect(pausesOf(cluster, [1, 3, 4], 60_000)).toEqual([within(5000)]);
  });

  test("of two members of five does not let them take turns", () => {
    const cluster = filtered(5, [4, 5]);
    cluster.kill(3);
    expect(pausesOf(cluster, [1, 2, 4, 5], 60_000)).toEqual([within(7000)]);
  });

  test("costs one initLimit without early detection", () => {
    const cluster = filtered(3, [3], { detectionTimeMs: 0 });
    cluster.kill(2);
    expect(pausesOf(cluster, [1, 3], 60_000)).toEqual([within(23_000)]);
  });

  /** Only server 3 and the dead leader have /newest. */
  function withNewestLog(): PeerCluster {
    const cluster = filtered(3, [3]);
    cluster.kill(1);
    write(cluster, 2, "/newest");
    cluster.kill(2);
    cluster.start(1);
    expect(pausesOf(cluster, [1], 30_000)).toEqual([30_000]);
    return cluster;
  }

  test("does not keep the only member with the newest log from winning once it is open", () => {
    const cluster = withNewestLog();
    cluster.network.filters.clear();
    cluster.until(() => serving(cluster, 1, 3), 25_000);
    expect(hasNode(cluster, 1, "/newest")).toBe(true);
  });

  test("of that member is bypassed when another one with that log returns", () => {
    const cluster = withNewestLog();
    cluster.start(2);
    cluster.until(() => serving(cluster, 1, 2, 3), 10_000);
    expect(hasNode(cluster, 1, "/newest")).toBe(true);
  });

  test("does not prevent a requested transfer once it is open", () => {
    const cluster = filtered(3, [3], { preferredLeaders: [3] });
    cluster.advance(30_000);
    cluster.network.filters.clear();
    cluster.step(1, { kind: "transferRequested", successor: 3 });
    cluster.advance(500);
    expect(cluster.leader()).toBe(3);
  });

  test("makes a stopping leader choose another successor", () => {
    const cluster = filtered(3, [3], { preferredLeaders: [3] });
    cluster.advance(30_000);
    const leader = cluster.leader()!;
    cluster.step(leader, { kind: "stopping" });
    cluster.step(leader, { kind: "transferRequested", successor: undefined });
    cluster.advance(500);
    expect(cluster.leader()).toBe(3 - leader);
  });
});

/** Server 3 has led, and all three have its first write. */
function withData(): PeerCluster {
  const cluster = servingCluster(3);
  write(cluster, 3, "/first");
  return cluster;
}

test("a restarted voter joins its leader within a second although the other follower is frozen", () => {
  const cluster = withData();
  cluster.kill(1);
  cluster.mute(2);
  cluster.start(1);
  cluster.until(() => serving(cluster, 1), 1000);
  expect(cluster.peer(3).currentEpoch).toBe(1);
});

test("a winner that pauses until its follower has stopped dialling serves within a second", () => {
  const cluster = withData();
  cluster.kill(1, 2, 3);
  cluster.start(1, 2);
  cluster.stall(2, 1500, () => {}, 100);
  expect(JSON.stringify(cluster.events)).toContain("cannot connect to leader 2");
  cluster.until(() => serving(cluster, 1, 2), 1000);
});
