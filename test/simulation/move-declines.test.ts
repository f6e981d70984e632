import { describe, expect, it, onTestFinished, vi } from "vitest";
import { patched } from "../../sim/bugs/of-moves.ts";
import { hostOf } from "../../sim/world.ts";
import { OPEN_ACL } from "../../src/client/index.ts";
import { ConnectionTracker } from "../../src/client/move/connection-tracker.ts";
import { Declined, Replay } from "../../src/core/move/replay.ts";
import { ServerMachine } from "../../src/core/pipeline/server-machine.ts";
import { DeclineReason } from "../../src/protocol/move-wire.ts";
import { OpCode, Xid } from "../../src/protocol/opcode.ts";
import { RULES_REPORT_PATH, WRITERS_REPORT_PATH } from "../../src/protocol/rules.ts";
import { type MoveScene, moveScene } from "../support/move/move-scene.ts";
import { framesOf, type RelayedApplication } from "../support/move/relayed-application.ts";
import { leaderOf, member, untilServing } from "./script.ts";

const UNCHECKED = { checkers: [] };
const creation = (path: string) => ({ path, data: null, acl: OPEN_ACL, flags: 0 });

const untilAnswered = ({ until }: MoveScene, application: RelayedApplication, xid: number) =>
  until("the request is answered", () => application.errOf(xid) !== undefined);

describe.each([
  ["getData", RULES_REPORT_PATH],
  ["getData", WRITERS_REPORT_PATH],
  ["getData", "/zookeeper/quota/q/zookeeper_stats"],
  ["exists", "/zookeeper/quota/q/zookeeper_stats"],
] as const)("%s %s, whose reply is not in the journal, before a write", (name, path) => {
  const interrupted = (check: (application: RelayedApplication, first: Buffer) => void) =>
    moveScene(async (scene) => {
      const { other, settled, wait } = scene;
      await settled(other.create("/q"));
      await settled(other.create("/zookeeper/quota/q"));
      await settled(other.create("/zookeeper/quota/q/zookeeper_limits", { data: "count=9,bytes=-1" }));
      await settled(other.create("/zookeeper/quota/q/zookeeper_stats", { data: "count=0,bytes=0" }));
      const application = await scene.application();
      application.withhold();
      application.send(name, { path, watch: false });
      application.send("create", { ...creation("/q/a"), data: Buffer.alloc(100) });
      await wait(100);
      const [first] = framesOf(application.withheld!);
      await scene.interrupt(application);
      await wait(100);
      check(application, first!);
    }, UNCHECKED);

  it("gets the reply of the first server", () =>
    interrupted((application, first) => {
      expect(application.frames[0]!.subarray(12)).toEqual(first.subarray(12));
      expect(application.errOf(application.xid)).toBe(0);
    }));

  it("is declined if the mover has not held the write back", () => {
    onTestFinished(patched(ConnectionTracker.prototype, { admits: () => true }));
    return interrupted(({ frames, loss }) => expect([frames, loss]).toEqual([[], expect.any(String)]));
  });
});

it("a connection that its program has replaced cannot write through a server that has no journal of that", () =>
  moveScene(async (scene) => {
    const { cluster, followers, leader, other, settled, until, wait } = scene;
    const abandoned = await scene.application(followers);
    abandoned.withhold();
    await scene.application([leader], abandoned.session);
    member(cluster, followers[1]).kill();
    member(cluster, followers[1]).start();
    await untilServing(cluster, 1, 2, 3);
    abandoned.breakAfter();
    abandoned.send("create", creation("/late"));
    await until("the move has ended", () => abandoned.movedTo.length > 0 || abandoned.loss !== undefined);
    await wait(100);
    expect(await settled(other.exists("/late"))).toBeFalsy();
  }));

it("a replay that is too large for the server's memory is declined", () =>
  moveScene(async (scene) => {
    await scene.settled(scene.other.create("/large", { data: Buffer.alloc(100_000) }));
    const application = await scene.application();
    for (const { database } of scene.cluster.members)
      Object.assign(database!.budget, { bufferBytesMax: 100_000 });
    const interruptAfter = async (reads: number): Promise<string | undefined> => {
      application.withhold();
      for (let left = reads; left > 0; left--) application.send("getData", { path: "/large", watch: false });
      application.send("create", creation(`/after-${reads}`));
      await scene.wait(300);
      await scene.interrupt(application);
      return application.loss;
    };
    expect(await interruptAfter(3)).toBeUndefined();
    expect(await interruptAfter(5)).toMatch(/has no room/);
  }, UNCHECKED));

it("a session with more watches than a small server takes moves only when its connection has closed", () =>
  moveScene(async (scene) => {
    const application = await scene.application();
    for (const top of ["a", "b"]) {
      const existWatches = Array.from({ length: 150 }, (_, at) => `/${top}${at}`.padEnd(4000, "x"));
      const lists = { relativeZxid: 0, dataWatches: [], existWatches, childWatches: [] };
      application.send("setWatches", lists, Xid.setWatches);
    }
    await untilAnswered(scene, application, application.send("sync", { path: "/" }));
    scene.cluster.network.cut(hostOf(scene.followers[0]), application.name);
    await scene.wait(2200);
    expect(application.link.server?.host).toBe(hostOf(scene.followers[0]));
    await scene.interrupt(application);
    expect(application.loss).toBeUndefined();
  }, UNCHECKED));

it.each(["/", "/missing", "/later", "invalid"])(
  "a renewal of %s, which has no txn, gets the reply of the first server, and so does the write after it",
  (path) =>
    moveScene(async (scene) => {
      const application = await scene.application();
      await untilAnswered(scene, application, application.send("create", { ...creation("/held"), flags: 1 }));
      const before = application.frames.length;
      application.withhold();
      application.send("multi", { kind: "write", ops: [{ type: OpCode.check, path, version: -1 }] });
      application.send("create", creation("/later"));
      await scene.wait(100);
      const first = framesOf(application.withheld!);
      await scene.interrupt(application);
      await scene.wait(100);
      expect([application.loss, first.length]).toEqual([undefined, 2]);
      expect(application.frames.slice(before)).toEqual(first);
    }, UNCHECKED),
);

it("a move that one server declines because a renewal has no txn, as 0.11.0 does, continues on another", () =>
  moveScene(async (scene) => {
    const application = await scene.application();
    await untilAnswered(scene, application, application.send("create", { ...creation("/held"), flags: 1 }));
    const before = application.frames.length;
    application.withhold();
    application.send("multi", { kind: "write", ops: [{ type: OpCode.check, path: "/", version: -1 }] });
    application.send("create", creation("/later"));
    await scene.wait(100);
    const first = framesOf(application.withheld!);
    using replay = vi.spyOn(Replay.prototype, "run").mockImplementationOnce(() => {
      throw new Declined(DeclineReason.mismatch);
    });
    await scene.interrupt(application);
    await scene.wait(500);
    expect([application.loss, first.length, replay.mock.calls.length]).toEqual([undefined, 2, 2]);
    expect(application.frames.slice(before)).toEqual(first);
  }, UNCHECKED));

describe("under a leader with which sessions cannot move", () => {
  /** Every member that begins to follow takes its leader for an Apache server. */
  function followApache(): () => void {
    const { get, set } = Object.getOwnPropertyDescriptor(ServerMachine.prototype, "offersBulkWrites")!;
    const restore = patched(ServerMachine.prototype, {
      get offersBulkWrites() {
        return get!.call(this);
      },
      set offersBulkWrites(_) {
        set!.call(this, false);
      },
    });
    onTestFinished(restore);
    return restore;
  }

  it("a session that was held through the election stays on its server", () =>
    moveScene(async (scene) => {
      const { cluster, followers, leader, until, wait } = scene;
      const applications = [await scene.application([followers[0]]), await scene.application([followers[1]])];
      followApache();
      member(cluster, leader).kill();
      await until("there is another leader", () => followers.includes(leaderOf(cluster)!));
      await untilServing(cluster, ...followers);
      await wait(50);
      const at = followers.findIndex((sid) => sid !== leaderOf(cluster));
      const application = applications[at]!;
      await untilAnswered(scene, application, application.send("create", creation("/a")));
      await scene.interrupt(application);
      expect(application.loss).toMatch(/could not move/);
    }, UNCHECKED));

  it("a new session becomes movable on its connection once that leader is replaced", () =>
    moveScene(async (scene) => {
      const { cluster, followers, leader, until } = scene;
      const restore = followApache();
      member(cluster, followers[0]).kill();
      member(cluster, followers[0]).start();
      await untilServing(cluster, 1, 2, 3);
      const application = await scene.application();
      await untilAnswered(scene, application, application.send("create", creation("/a")));
      expect(application.link.isMovable).toBe(false);
      restore();
      member(cluster, leader).kill();
      await until("it can move", () => application.link.isMovable);
      await scene.interrupt(application);
      expect(application.movedTo).toEqual([hostOf(followers[1])]);
    }, UNCHECKED));

  it("the loss of a dead server is reported as soon as the others have declined", () =>
    moveScene(async (scene) => {
      const { cluster, followers, wait } = scene;
      followApache();
      member(cluster, followers[1]).kill();
      member(cluster, followers[1]).start();
      await untilServing(cluster, 1, 2, 3);
      const application = await scene.application(followers);
      member(cluster, followers[0]).kill();
      await wait(400);
      expect(application.loss).toMatch(/could not move/);
    }, UNCHECKED));
});

it("our client does not wait again for the servers that a failed move has found silent", () =>
  moveScene(async ({ cluster, followers, settled, until }) => {
    const servers = [followers[0], 7, 8, followers[1]];
    const { client, name } = cluster.client(servers, { movesSession: true, serverOrder: "asListed" });
    for (const sid of [7, 8]) cluster.network.cut(name, hostOf(sid));
    await settled(client.create("/a"));
    member(cluster, followers[0]).kill();
    await until("it is suspended", () => client.state === "suspended");
    await cluster.advanceUntil(500, () => client.state === "connected");
    expect(client.state).toBe("connected");
  }));

it.each([100, 1200])("an idle client leaves a server that falls silent %i ms after a ping", (afterMs) =>
  moveScene(async ({ cluster, followers, other, settled, until, wait }) => {
    const { client, name } = cluster.client(followers, { movesSession: true, serverOrder: "asListed" });
    await settled(client.when("connected"));
    const noticed: string[] = [];
    client.on("state", (state) => noticed.push(state));
    // It pings every third of its timeout. Meanwhile, writes of others make the server send it positions.
    await wait(2 * 1350 + afterMs - 100);
    await settled(other.create("/a"));
    await wait(50);
    cluster.network.cut(hostOf(followers[0]), name);
    await until("it has left", () => client.server?.startsWith(hostOf(followers[1])) === true);
    expect(noticed).toEqual([]);
  }),
);
