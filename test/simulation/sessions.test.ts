import { expect, it, onTestFinished, vi } from "vitest";
import { allCheckers } from "../../sim/checkers/all-checkers.ts";
import { Locks } from "../../sim/checkers/clients/locks.ts";
import { ScriptedCluster } from "../../sim/damage/scripted-cluster.ts";
import type { WorkloadClient } from "../../sim/run/ensemble-workload.ts";
import type { VirtualMember } from "../../sim/virtual/virtual-member.ts";
import { createPrng } from "../../src/base/prng.ts";
import { SessionLeases } from "../../src/core/pipeline/connections/session-leases.ts";
import { leaderOf, member, start, until, untilServing } from "./script.ts";

// The timing of the sample configuration. Every session has the shortest timeout, 4 s.
const settings = ["tickTime=2000", "leaderChange.detectionTime=1200"];

interface Scene {
  readonly cluster: ScriptedCluster;
  readonly leader: VirtualMember;
  readonly followers: readonly VirtualMember[];
  /** Starts idle clients that know only this server. */
  idlers(server: VirtualMember): Promise<WorkloadClient[]>;
  /** The clients that have been disconnected. */
  readonly disconnected: ReadonlySet<string>;
  wait(ms: number): Promise<void>;
}

function scene(seed: number, steps: (scene: Scene) => Promise<void>, locks = new Locks()): Promise<void> {
  const options = { seed, settings, restartsMembers: false, checkers: [...allCheckers(), locks] };
  return ScriptedCluster.run(options, async (cluster) => {
    start(cluster, 1, 2, 3);
    await untilServing(cluster, 1, 2, 3);
    const leader = member(cluster, leaderOf(cluster)!);
    const disconnected = new Set<string>();
    const wait = async (ms: number): Promise<void> => {
      await cluster.advanceUntil(ms, () => false);
      await until(cluster, "no checker has failed", () => true);
    };
    const idlers = async ({ sid }: VirtualMember): Promise<WorkloadClient[]> => {
      const clients = [0, 1, 2].map(() => cluster.client([sid]));
      for (const each of clients) {
        void each.idle();
        await wait(450);
        each.client.on("state", () => disconnected.add(each.name));
      }
      return clients;
    };
    const followers = cluster.members.filter((each) => each !== leader);
    await steps({ cluster, leader, followers, idlers, disconnected, wait });
  });
}

const epochsOf = ({ members }: ScriptedCluster): unknown[] => members.map(({ peer }) => peer?.currentEpoch);

it.each([
  ["freezes", (leader: VirtualMember) => leader.pause()],
  ["loses power", (leader: VirtualMember) => leader.powerFailed("lost")],
])("writes resume within 2 s and no client is disconnected when the leader %s", (_name, fault) =>
  scene(1, async ({ cluster, leader, followers, idlers, disconnected, wait }) => {
    const clients = [...(await idlers(followers[0]!)), ...(await idlers(followers[1]!))];
    fault(leader);
    let isWritten = false;
    void clients[0]!.client.set("/", "x").then(() => (isWritten = true));
    expect(await cluster.advanceUntil(2000, () => isWritten)).toBe(true);
    await wait(12_000);
    expect([...disconnected]).toEqual([]);
  }),
);

it.each([1000, 1100, 1150, 1200, 1300])(
  "no client is disconnected when the leader returns after %i ms",
  (ms) =>
    scene(ms, async ({ cluster, leader, idlers, disconnected, wait }) => {
      for (const each of cluster.members) await idlers(each);
      leader.pause();
      await wait(ms);
      leader.resume();
      await wait(4000);
      expect([...disconnected]).toEqual([]);
    }),
);

it.each([2, 6])(
  "a leader that is cut off while it is frozen confirms no session with old packets (%i)",
  (seed) =>
    scene(seed, async ({ cluster: { network }, leader, followers, idlers, disconnected, wait }) => {
      const clients = [...(await idlers(leader)), ...(await idlers(leader))];
      await wait(seed * 300);
      leader.pause();
      await wait(400);
      for (const { host } of followers) {
        network.cut(host, leader.host);
        network.cut(leader.host, host);
      }
      await wait(1400 + seed * 100);
      leader.resume();
      await wait(8000);
      expect(disconnected.size).toBe(clients.length);
    }),
);

it("a leader whose followers' packets are suddenly 3 s late confirms no session with them", () =>
  scene(1, async ({ cluster: { network }, leader, followers, idlers, disconnected, wait }) => {
    const clients = [...(await idlers(leader)), ...(await idlers(leader))];
    for (const { host } of followers) network.path(host, leader.host).slowerByMs = 3000;
    await wait(8000);
    expect(disconnected.size).toBe(clients.length);
  }));

it("a network whose round trip exceeds the detection time causes at most one election", () =>
  scene(1, async ({ cluster, wait }) => {
    const { members, network } = cluster;
    await wait(3000);
    for (const from of members) for (const to of members) network.path(from.host, to.host).slowerByMs = 700;
    await wait(45_000);
    expect(members.map(({ peer }) => peer!.isServing && peer!.currentEpoch <= 2)).toEqual([true, true, true]);
  }));

it("slow disks, and packets that take seconds to arrive, cause no election", () =>
  scene(1, async ({ cluster, leader, followers, idlers, wait }) => {
    const { client } = (await idlers(leader))[0]!;
    const before = epochsOf(cluster);
    for (const each of cluster.members) each.diskSlowerByMs = 1500;
    client.set("/", "x").catch(() => {});
    await wait(5000);
    for (const each of cluster.members) each.diskSlowerByMs = 0;
    for (const { host } of followers) cluster.network.path(leader.host, host).bytesPerMs = 100;
    const { client: writer } = (await idlers(leader))[0]!;
    writer.set("/", Buffer.alloc(300_000)).catch(() => {});
    await wait(5000);
    expect(epochsOf(cluster)).toEqual(before);
  }));

it("a client that does not read costs the other clients of a stopping server no time", () =>
  scene(1, async ({ cluster, followers: [follower], idlers, disconnected, wait }) => {
    const [deaf, ...others] = await idlers(follower!);
    await Promise.all([deaf!.client.set("/", Buffer.alloc(500_000)), wait(500)]);
    cluster.network.cut(follower!.host, deaf!.name);
    for (let count = 0; count < 60; count++) deaf!.client.get("/").catch(() => {});
    await wait(100);
    follower!.stop();
    await wait(100);
    expect(disconnected).toEqual(new Set(others.map(({ name }) => name)));
  }));

/** Cuts and slows random directions between the servers. Returns the number of sessions that have expired. */
async function partitionAtRandom(seed: number): Promise<number> {
  const locks = new Locks();
  const rng = createPrng(seed);
  await scene(
    seed,
    async ({ cluster: { members, network }, idlers, wait }) => {
      for (let round = 0; round < 3; round++) {
        const clients: WorkloadClient[] = [];
        const aside = members[rng.below(3)]!;
        // The leases are extended while another voter is absent. It returns during the partition.
        const absent = round === 1 ? members[(aside.sid + rng.below(2)) % 3] : undefined;
        absent?.kill();
        await wait(1000);
        for (const each of members) if (each !== absent) clients.push(...(await idlers(each)));
        for (const { host } of members.filter((each) => each !== aside)) {
          for (const [from, to] of [
            [aside.host, host],
            [host, aside.host],
          ] as const) {
            if (rng.below(4) > 0) network.cut(from, to);
            else network.path(from, to).slowerByMs = rng.below(600);
          }
        }
        absent?.start();
        await wait(absent === undefined ? 9000 : 17_000);
        network.healAll();
        await wait(12_000);
        for (const { client } of clients) client.close().catch(() => {});
      }
    },
    locks,
  );
  return locks.expired;
}

it("no session expires while its client is connected, however the servers are partitioned", async () => {
  let expired = 0;
  for (let seed = 1; seed <= Number(process.env.LOCK_SEEDS ?? 4); seed++)
    expired += await partitionAtRandom(seed);
  expect(expired).toBeGreaterThan(10);
}, 280_000);

it("that check fails without the leases", async () => {
  const spies = [
    vi.spyOn(SessionLeases.prototype, "tick").mockImplementation(() => {}),
    vi.spyOn(SessionLeases.prototype, "nextDeadline", "get").mockReturnValue(Number.POSITIVE_INFINITY),
  ];
  onTestFinished(() => spies.forEach((spy) => void spy.mockRestore()));
  await expect(partitionAtRandom(1)).rejects.toThrow(/^locks failed/);
});
