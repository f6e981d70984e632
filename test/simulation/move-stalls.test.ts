import { describe, expect, it, onTestFinished } from "vitest";
import { patched } from "../../sim/bugs/of-moves.ts";
import { CONFIG_FILE } from "../../sim/virtual/virtual-config.ts";
import { VirtualLink } from "../../sim/virtual/virtual-link.ts";
import { hostOf } from "../../sim/world.ts";
import { OPEN_ACL } from "../../src/client/index.ts";
import { Xid } from "../../src/protocol/opcode.ts";
import { type MoveScene, moveScene } from "../support/move/move-scene.ts";
import type { RelayedApplication } from "../support/move/relayed-application.ts";
import { member, untilServing } from "./script.ts";

const creation = (path: string) => ({ path, data: null, acl: OPEN_ACL, flags: 0 });

function cutOff({ cluster }: MoveScene, names: readonly string[], sids = [1, 2, 3]): () => void {
  for (const name of names) for (const sid of sids) cluster.network.cut(name, hostOf(sid));
  return () => cluster.network.healAll();
}

function freeze({ cluster }: MoveScene, sids: readonly number[]): () => void {
  for (const sid of sids) member(cluster, sid).pause();
  return () => sids.forEach((sid) => void member(cluster, sid).resume());
}

/** Each begins a stall of the first follower's clients, and returns the function that ends it. */
const STALLS: Record<string, (scene: MoveScene, names: readonly string[]) => () => void> = {
  "no server can be reached": cutOff,
  "all servers are frozen": (scene) => freeze(scene, [1, 2, 3]),
  "the server is frozen": (scene) => freeze(scene, [scene.followers[0]]),
  "the server is frozen and the leader has no other follower": (scene) => {
    member(scene.cluster, scene.followers[1]).kill();
    return freeze(scene, [scene.followers[0]]);
  },
  "the server is frozen and no other has the txns since": (scene) => {
    for (const sid of [scene.leader, scene.followers[1]]) {
      const { journal, lastProcessedZxid } = member(scene.cluster, sid).database!;
      journal!.after = (lastProcessedZxid + 1) as typeof lastProcessedZxid;
    }
    return freeze(scene, [scene.followers[0]]);
  },
};

describe.each(Object.keys(STALLS))("a stall in which %s", (stall) => {
  // The sessions last 4 s, so a client pings after 1,333 ms and gives up after 2,667 ms.
  it("costs no connection if it ends just before a client without moves gives up", () =>
    moveScene(
      async (scene) => {
        const { cluster, followers, leader, settled, wait } = scene;
        const clients = [false, true, false, true].map((movesSession) =>
          cluster.client([followers[0], leader, followers[1]], { movesSession, serverOrder: "asListed" }),
        );
        const all = <T>(call: (client: (typeof clients)[0]["client"]) => Promise<T>) =>
          settled(Promise.all(clients.map(({ client }) => call(client))));
        await all((client) => client.exists("/"));
        const noticed: string[] = [];
        for (const [at, { client }] of clients.entries())
          client.on("state", (state) => noticed.push(`${at} ${state}`));
        await wait(1300);
        await all((client) => client.exists("/"));
        await wait(1250);
        const end = STALLS[stall]!(
          scene,
          clients.map(({ name }) => name),
        );
        await wait(150);
        const writes = clients.slice(2).map(({ client }, at) => client.create(`/stalled-${at}`));
        // After a cut, TCP takes up to 200 ms to retransmit.
        await wait(STALLS[stall] === cutOff ? 850 : 1080);
        end();
        await settled(Promise.all(writes));
        await all((client) => client.create("/after-", { mode: "persistent-sequential" }));
        await wait(1500);
        expect(noticed).toEqual([]);
      },
      { settings: ["leaderChange.detectionTime=0"] },
    ));
});

it("answers each write once if the server that a client is leaving replies during the move", () =>
  moveScene(
    async ({ cluster, followers, leader, other, settled, wait }) => {
      const { client, name } = cluster.client(followers, { movesSession: true, serverOrder: "asListed" });
      await settled(client.create("/w"));
      cluster.network.cut(hostOf(followers[0]), name);
      const writes = [1, 2].map(() => client.create("/w/", { mode: "persistent-sequential" }));
      await wait(200);
      // The move begins after 2 s, and waits for the leader.
      member(cluster, leader).pause();
      await wait(1950);
      cluster.network.healAll();
      await wait(250);
      member(cluster, leader).resume();
      const paths = (await settled(Promise.all(writes))).map(({ path }) => path.slice("/w/".length));
      expect(client.server).toContain(hostOf(followers[1]));
      expect((await settled(other.children("/w"))).children.toSorted()).toEqual(paths);
    },
    { settings: ["leaderChange.detectionTime=0"] },
  ));

async function pinged({ until }: MoveScene, application: RelayedApplication): Promise<void> {
  const frames = application.frames.length;
  application.send("ping", undefined, Xid.ping);
  await until(
    "a frame or the loss",
    () => application.frames.length > frames || application.loss !== undefined,
  );
}

describe("a proxied session", () => {
  it.each([
    [
      "probes other servers",
      (application: RelayedApplication) => application.send("ping", undefined, Xid.ping),
    ],
    ["leaves a stopping server", (application: RelayedApplication) => application.askToLeave()],
  ])("survives a stall of the network in which it %s", (_name, act) =>
    moveScene(async (scene) => {
      const application = await scene.application();
      const heal = cutOff(scene, [application.name]);
      act(application);
      await scene.wait(1900);
      heal();
      await pinged(scene, application);
      expect(application.loss).toBeUndefined();
    }),
  );

  it("sees the loss when the server that it is leaving closes the connection after the lease", () =>
    moveScene(async (scene) => {
      const { cluster, followers, leader, wait } = scene;
      // Its last confirmed request is old, so its lease ends long before its read timeout.
      const application = await scene.application([followers[0], leader]);
      await wait(2000);
      await pinged(scene, application);
      cutOff(scene, [application.name], [leader]);
      application.askToLeave();
      await wait(600);
      member(cluster, followers[0]).kill();
      await wait(1100);
      expect(application.loss).toMatch(/could not move/);
    }));
});

describe("after its program has reconnected to a member that records no move, a proxied connection", () => {
  async function replaced(scene: MoveScene): Promise<RelayedApplication> {
    const { cluster, followers, leader } = scene;
    const plain = member(cluster, followers[1]);
    plain.kill();
    // Like an Apache server, it resumes sessions without a txn.
    plain.configure(`${Buffer.from(plain.disk.get(CONFIG_FILE)!)}\nleaderChange.holdTime=0\n`);
    plain.start();
    await untilServing(cluster, 1, 2, 3);
    const abandoned = await scene.application([followers[0], leader]);
    await scene.application([followers[1]], abandoned.session);
    return abandoned;
  }

  async function expectNoLateWrite(
    { other, settled, until, wait }: MoveScene,
    abandoned: RelayedApplication,
  ) {
    abandoned.send("create", creation("/late"));
    await until("it has moved or ended", () => abandoned.movedTo.length > 0 || abandoned.loss !== undefined);
    await wait(100);
    expect(await settled(other.exists("/late"))).toBeFalsy();
  }

  it("does not repeat a write that the leader has rejected", () => {
    // A simulated close can lose the last frame. The other rule is for that case.
    onTestFinished(patched(VirtualLink.prototype, { destroy: VirtualLink.prototype.close }));
    return moveScene(async (scene) => expectNoLateWrite(scene, await replaced(scene)));
  });

  it("does not move after a pause of the proxy in which its server has died", () =>
    moveScene(async (scene) => {
      const abandoned = await replaced(scene);
      abandoned.withhold();
      member(scene.cluster, scene.followers[0]).kill();
      await scene.wait(2500);
      abandoned.breakAfter();
      await expectNoLateWrite(scene, abandoned);
    }));
});
