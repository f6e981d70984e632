import { expect, it } from "vitest";
import { compareRoutes, type RouteTrial, trialOf } from "../../sim/moves/compare-routes.ts";
import { ROUTE_FAULTS } from "../../sim/moves/route-faults.ts";
import { regressionsOf } from "../../sim/moves/route-outcome.ts";
import { APP, onSecuredCluster } from "../../sim/moves/secured-cluster.ts";
import { BALANCER, PROXY, startVirtualBalancer, startVirtualProxy } from "../../sim/moves/virtual-relays.ts";
import { hostOf } from "../../sim/world.ts";
import { leaderOf, until } from "./script.ts";

const SEEDS = Number(process.env.ROUTE_SEEDS ?? Object.keys(ROUTE_FAULTS).length);
const USUAL = { seed: 1, faultMs: 0, timeoutMs: 10_000, voters: 3, isBalanced: false };

it.each(Array.from({ length: SEEDS }, (_, at) => trialOf(at + 1)))(
  "moving and proxied clients are no worse off than direct ones: seed $seed, $fault",
  async (trial) => {
    const outcomes = await compareRoutes(trial);
    expect(regressionsOf(trial.timeoutMs, outcomes), JSON.stringify({ trial, outcomes })).toEqual([]);
  },
);

it.each([4000, 12_000, 40_000])(
  "idle and busy sessions of %i ms leave a dead machine within 3 s",
  (sessionTimeoutMs) =>
    onSecuredCluster(1, 3, async (cluster) => {
      const dead = cluster.members.find(({ sid }) => sid !== leaderOf(cluster))!;
      const proxy = await startVirtualProxy(cluster, [1, 2, 3], { credentials: { sasl: APP } });
      const options = { sessionTimeoutMs, sasl: APP, serverOrder: "asListed" } as const;
      const clients = [];
      for (const isBusy of [false, true]) {
        const group = [
          cluster.client([dead.sid, 1, 2, 3], { ...options, movesSession: true }),
          ...[1, 2, 3].map(() => cluster.client([PROXY], options)),
        ];
        if (isBusy)
          for (const each of group) void each.repeat(100, async (client) => void (await client.exists("/")));
        clients.push(...group.map(({ client }) => client));
        await cluster.clock.advance(1100);
      }
      const noticed: string[] = [];
      for (const client of clients) client.on("state", (state) => noticed.push(state));
      dead.powerFailed("lost");
      await cluster.clock.advance(3000);
      expect(clients.filter(({ server }) => server?.startsWith(dead.host))).toEqual([]);
      expect([proxy.status().counters.moves, noticed]).toEqual([2, []]);
    }),
);

it.each<Partial<RouteTrial> & Pick<RouteTrial, "fault"> & { moves: number }>([
  { fault: "all disks are slow", faultMs: 12_000, timeoutMs: 30_000, moves: 0 },
  { fault: "a follower lags", faultMs: 2000, timeoutMs: 30_000, moves: 0 },
  // When this delay begins, the follower hears nothing for 3 s, as if it were cut off. A session then leaves it.
  { fault: "a follower lags", faultMs: 3000, timeoutMs: 30_000, moves: 1 },
  { fault: "all disks are slow and the leader is killed", faultMs: 800, timeoutMs: 30_000, moves: 2 },
  { fault: "a follower loses power", isBalanced: true, moves: 2 },
])(
  "only the sessions of a dead or isolated server move, unnoticed, if $fault",
  async ({ moves, ...trial }) => {
    expect(await compareRoutes({ ...USUAL, ...trial })).toMatchObject({
      proxyMoves: moves,
      moving: { disconnects: 0 },
      proxied: { disconnects: 0 },
    });
  },
);

it("a proxied client that keeps timing out reaches the only server that is fast enough", async () => {
  const trial = { ...USUAL, seed: 124, faultMs: 6361, timeoutMs: 4000 };
  const outcomes = await compareRoutes({ ...trial, fault: "all disks are slow" });
  expect(regressionsOf(trial.timeoutMs, outcomes)).toEqual([]);
});

it("the proxy gets new sessions from an ensemble whose commits take 6 s", async () => {
  const fault = "a follower lags and another is killed";
  const { proxied } = await compareRoutes({ ...USUAL, fault, faultMs: 6000, timeoutMs: 30_000 });
  expect(proxied.connectMs).toBeLessThan(20_000);
});

it("the proxy gets new sessions through a balancer if they take most of their timeout", async () => {
  const trial = { ...USUAL, faultMs: 7800, timeoutMs: 4000, isBalanced: true };
  const { proxied } = await compareRoutes({ ...trial, fault: "all disks are slow" });
  expect(proxied.connectMs).toBeLessThan(trial.timeoutMs);
});

it.each([
  ["dead", [1, 2, 3]],
  ["paused", [1, 2, 3]],
  ["dead", [BALANCER]],
])("new sessions leave a %s machine among %j within 3 s", (state, sids) =>
  onSecuredCluster(1, 3, async (cluster) => {
    await startVirtualBalancer(cluster, [1, 2, 3]);
    await startVirtualProxy(cluster, sids);
    await cluster.clock.advance(1000);
    const silent = cluster.members.find(({ sid }) => sid !== leaderOf(cluster))!;
    if (state === "dead") silent.powerFailed("lost");
    else silent.pause();
    const options = { sessionTimeoutMs: 30_000, sasl: APP, serverOrder: "asListed" } as const;
    const clients = [0, 1, 2].flatMap((at) => [
      cluster.client([PROXY], options).client,
      cluster.client([...sids.slice(at), ...sids], { ...options, movesSession: true }).client,
    ]);
    await cluster.clock.advance(3000);
    expect(clients.map(({ state }) => state)).toEqual(clients.map(() => "connected"));
    expect(clients.filter(({ server }) => server!.startsWith(silent.host))).toEqual([]);
  }),
);

it.each([4000, 40_000])(
  "sessions of %i ms behind a balancer leave a paused machine within 3 s, for good",
  (sessionTimeoutMs) =>
    onSecuredCluster(1, 3, async (cluster) => {
      await startVirtualBalancer(cluster, [1, 2, 3]);
      const proxy = await startVirtualProxy(cluster, [BALANCER]);
      const clients = Array.from({ length: 12 }, () => cluster.client([PROXY], { sessionTimeoutMs }).client);
      await cluster.clock.advance(2000);
      const paused = cluster.members.find(({ sid }) => sid !== leaderOf(cluster))!;
      paused.pause();
      await cluster.clock.advance(3000);
      const { counters } = proxy.status();
      expect(counters).toMatchObject({ moves: 4, failedMoves: 0 });
      // A handshake that has reached the paused server would now take its session back.
      paused.resume();
      await cluster.clock.advance(200);
      for (const client of clients) void client.set("/", "");
      await cluster.clock.advance(500);
      expect(counters).toMatchObject({ moves: 4, failedMoves: 0 });
    }),
);

it("our client gets a session if a commit takes longer than its share of the timeout", async () => {
  const trial = { ...USUAL, faultMs: 6000, timeoutMs: 4000 };
  const { moving } = await compareRoutes({ ...trial, fault: "all disks are slow" });
  expect(moving.connectMs).toBeLessThan(2 * trial.timeoutMs);
});

it("an idle client reconnects only once if the disks are too slow for its move", () =>
  onSecuredCluster(1, 3, async (cluster) => {
    const killed = cluster.members.find(({ sid }) => sid !== leaderOf(cluster))!;
    const options = { sessionTimeoutMs: 4000, movesSession: true, serverOrder: "asListed" } as const;
    const { client } = cluster.client([killed.sid, 1, 2, 3], options);
    await cluster.clock.advance(500);
    const noticed: string[] = [];
    client.on("state", (state) => noticed.push(state));
    for (const member of cluster.members) member.diskSlowerByMs = 3000;
    killed.kill();
    await cluster.clock.advance(8000);
    expect(noticed).toEqual(["suspended", "connected"]);
  }));

it("the proxy keeps the pipelined requests of several clients intact for a move", () =>
  onSecuredCluster(1, 3, async (cluster) => {
    const proxy = await startVirtualProxy(cluster, [1, 2, 3]);
    const clients = [1, 2, 3].map(() => cluster.client([PROXY]));
    await until(cluster, "all can move", () => proxy.status().movableSessions === 3);
    const dead = cluster.members.find(({ sid }) => sid !== leaderOf(cluster))!;
    cluster.network.cut(hostOf(PROXY), dead.host);
    const sent: string[] = [];
    const created: string[] = [];
    for (let round = 0; round < 5; round++) {
      for (const { client, name } of clients) {
        sent.push(`/${name}-${round}`);
        client.create(sent.at(-1)!).then(
          ({ path }) => created.push(path),
          (error) => created.push(String(error)),
        );
      }
      await cluster.clock.advance(5);
    }
    dead.kill();
    await until(cluster, "all are answered", () => created.length === sent.length);
    expect(created.sort()).toEqual(sent.sort());
    expect(proxy.status()).toMatchObject({ movableSessions: 3, counters: { moves: 1, failedMoves: 0 } });
  }));
