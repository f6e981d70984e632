import { expect, it, onTestFinished } from "vitest";
import { patched } from "../../sim/bugs/of-moves.ts";
import type { ScriptedCluster } from "../../sim/damage/scripted-cluster.ts";
import { APP, OTHER, onSecuredCluster, restartWithUsers } from "../../sim/moves/secured-cluster.ts";
import { BALANCER, PROXY, startVirtualBalancer, startVirtualProxy } from "../../sim/moves/virtual-relays.ts";
import { hostOf } from "../../sim/world.ts";
import type { SaslOptions } from "../../src/client/options.ts";
import { SaslManager } from "../../src/core/sasl/sasl-manager.ts";
import type { SessionProxy } from "../../src/proxy/proxy.ts";
import { member, until, untilServing } from "./script.ts";

async function proxiedClient(cluster: ScriptedCluster, sasl: SaslOptions | undefined) {
  const { client } = cluster.client([PROXY], { sasl, sessionTimeoutMs: 30_000 });
  await cluster.clock.advance(1000);
  expect(client.state).toBe("connected");
  const noticed: string[] = [];
  client.on("state", (state) => noticed.push(state));
  async function users(): Promise<string[]> {
    const [identities] = await Promise.all([client.whoAmI(), cluster.clock.advance(2000)]);
    return identities.filter(({ scheme }) => scheme === "sasl").map(({ user }) => user);
  }
  return { noticed, users };
}

async function breakConnections({ clock, members, network }: ScriptedCluster): Promise<void> {
  for (const { host } of members) network.reset(hostOf(PROXY), host);
  await clock.advance(2000);
}

/** Restarts every member with other users, the one with the proxy's session last. */
async function changeUsers(
  cluster: ScriptedCluster,
  proxy: SessionProxy,
  users: SaslOptions[],
): Promise<void> {
  const home = proxy.status().servers.find(({ sessions }) => sessions.size > 0)!.target.host;
  for (const each of cluster.members.toSorted((a, b) => Number(a.host === home) - Number(b.host === home))) {
    restartWithUsers(each, users);
    await cluster.clock.advance(2000);
    await untilServing(cluster, 1, 2, 3);
  }
}

it.each([
  { name: "the proxy's user", sasl: APP, lendsSasl: false, users: ["app"], moves: true },
  { name: "the proxy's user", sasl: APP, lendsSasl: true, users: ["app"], moves: true },
  { name: "another user", sasl: OTHER, lendsSasl: false, users: ["other"], moves: false },
  { name: "another user", sasl: OTHER, lendsSasl: true, users: ["other"], moves: false },
  { name: "nobody", sasl: undefined, lendsSasl: false, users: [], moves: true },
  { name: "nobody", sasl: undefined, lendsSasl: true, users: ["app"], moves: true },
])(
  "a client that logs in as $name keeps its identity (lendsSasl: $lendsSasl)",
  ({ sasl, lendsSasl, users, moves }) =>
    onSecuredCluster(1, 3, async (cluster) => {
      await startVirtualProxy(cluster, [1, 2, 3], { credentials: { sasl: APP }, lendsSasl });
      const client = await proxiedClient(cluster, sasl);
      for (let round = 0; round < 2; round++) {
        await breakConnections(cluster);
        expect(await client.users()).toEqual(users);
      }
      expect(client.noticed.includes("suspended")).toBe(!moves);
    }),
);

const RENEWED = { ...APP, password: "new-s3cr3t" };

it.each([
  ["whose user has been removed", APP, OTHER],
  ["whose password has changed, although the proxy has the new one", RENEWED, RENEWED],
])("a client %s is not admitted again", (_name, sasl, remaining) =>
  onSecuredCluster(1, 3, async (cluster) => {
    const proxy = await startVirtualProxy(cluster, [1, 2, 3], { credentials: { sasl } });
    const { noticed } = await proxiedClient(cluster, APP);
    await changeUsers(cluster, proxy, [remaining]);
    await until(cluster, "its login has failed", () => noticed.includes("authFailed"));
    expect(proxy.status().counters.moves).toBe(0);
  }),
);

it("a session does not move if the proxy's login turns out to be another principal's", () =>
  onSecuredCluster(1, 3, async (cluster) => {
    const proxy = await startVirtualProxy(cluster, [1, 2, 3], { credentials: { sasl: APP } });
    await proxiedClient(cluster, APP);
    const { respond } = SaslManager.prototype;
    onTestFinished(
      patched(SaslManager.prototype, {
        respond(...args) {
          const step = respond.apply(this, args);
          return step?.kind === "accepted" ? { ...step, user: "admin" } : step;
        },
      }),
    );
    await breakConnections(cluster);
    expect(proxy.status().counters).toMatchObject({ moves: 0, failedMoves: 1 });
  }));

it.each([[[1, 2, 3]], [[BALANCER]]])(
  "a server that rejects the lent login keeps no client out of %j",
  (sids) =>
    onSecuredCluster(1, 3, async (cluster) => {
      restartWithUsers(member(cluster, 1), [OTHER]);
      await untilServing(cluster, 1, 2, 3);
      await startVirtualBalancer(cluster, [1, 2, 3]);
      const proxy = await startVirtualProxy(cluster, sids, { credentials: { sasl: APP }, lendsSasl: true });
      for (let count = 0; count < 4; count++) await proxiedClient(cluster, undefined);
      // Each client has sent one handshake, so none has had to retry.
      expect(proxy.status()).toMatchObject({ movableSessions: 4, counters: { requests: 4 } });
    }),
);
