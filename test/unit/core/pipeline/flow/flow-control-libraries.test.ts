// Habits of real client libraries that must cost them neither a connection nor a reply, and must not prolong a lock.
import { describe, expect, it } from "vitest";
import { OUTPUT_BYTES_MAX } from "../../../../../src/protocol/flow-control.ts";
import { BacklogBudget } from "../../../../../src/transport/client-port/backlog-budget.ts";
import { TIMEOUT_MS } from "../../../../support/flow/flow-client.ts";
import {
  congest,
  EXPIRY_MS,
  expectAllReplies,
  expectExpiry,
  LARGE_READ,
  LARGE_WRITE,
  WRITE,
} from "../../../../support/flow/flow-delays.ts";
import { FlowScene, ROUTES } from "../../../../support/flow/flow-scene.ts";
import { addWatch, closeSession, create, setData } from "../../../../support/wire/requests.ts";

describe.each(ROUTES)("%s", (route) => {
  describe("a client that reads nothing while its write blocks", () => {
    async function blocked(reads: number): Promise<FlowScene> {
      const scene = await new FlowScene(route).lock();
      scene.client.send(LARGE_READ, reads);
      scene.client.send(LARGE_WRITE, 200);
      scene.client.blockOnWrite();
      return scene;
    }

    it("can write on within a third of the timeout, and gets all replies", async () => {
      const scene = await blocked(600);
      await scene.clock.advance(TIMEOUT_MS / 3);
      expect(scene.client.socket.writableLength).toBe(0);
      await expectAllReplies(scene);
    });

    it("loses its session on time if it is dead", async () => {
      const scene = await blocked(600);
      await scene.clock.advance(100);
      scene.killClient();
      // A proxy cannot tell the server that the requests which it reads after the deadlock are old.
      await expectExpiry(scene, EXPIRY_MS + (route === "proxy" ? TIMEOUT_MS / 5 : 0));
    });
  });

  it.each([
    ["few", 1],
    ["more than its link carries", 40],
  ])("a frozen watcher loses its lock on time, although its machine accepts events: %s", async (_, count) => {
    const scene = await new FlowScene(route).lock();
    const { client: watcher, connection, clock, link } = scene;
    const path = `/${"x".repeat(6000)}`;
    watcher.send(create(path));
    watcher.send(addWatch(path, 0));
    scene.network.machine("client").tcpLimits = { ...link };
    await scene.addClient();
    const writer = scene.client;
    Object.assign(scene, { client: watcher, connection });
    Object.assign(link, { bytesPerMs: 50, receiveBufferBytes: 3_000_000 });
    watcher.socket.pause();
    // A proxy whose output is full pings for 2/5 of the timeout after the last request, to probe its server.
    const endMs = scene.nowMs + EXPIRY_MS + (route === "proxy" && count > 1 ? TIMEOUT_MS * 0.4 : 0);
    for (; scene.nowMs < endMs; await clock.advance(100 / count)) writer.send(setData(path));
    expect(connection.activity.eventBytes).toBeGreaterThan(100_000);
    expect(scene.has("/lock")).toBe(false);
  });

  describe("a client that has pinged once during a long pipeline of writes", () => {
    async function pinged(): Promise<FlowScene> {
      const scene = await new FlowScene(route, { outstandingMax: 1 }).lock();
      scene.server.isDiskStalled = true;
      scene.client.send(WRITE, 400);
      await scene.clock.advance(TIMEOUT_MS / 3);
      scene.client.ping();
      await scene.clock.advance(5);
      return scene;
    }

    async function flushSlowly({ clock, server }: FlowScene, forMs: number): Promise<void> {
      for (let ms = 0; ms < forMs; ms += 100, await clock.advance(100)) {
        server.resumeDisk();
        server.isDiskStalled = true;
      }
    }

    it("stays connected while it takes the replies", async () => {
      const scene = await pinged();
      await flushSlowly(scene, 2 * TIMEOUT_MS);
      expect(scene.connection.inbox).toBeDefined();
      await expectAllReplies(scene);
    });

    it("stays connected if a ping has waited behind a request", async () => {
      const scene = await pinged();
      await scene.clock.advance(TIMEOUT_MS / 3);
      await flushSlowly(scene, TIMEOUT_MS / 3);
      scene.client.send(WRITE);
      scene.client.ping();
      await flushSlowly(scene, 2 * TIMEOUT_MS);
      await expectAllReplies(scene);
    });

    it.each([0, 80, 160])("stays connected if a ping crosses a reply that is %i ms later", async (lateMs) => {
      const scene = await pinged();
      await scene.clock.advance(TIMEOUT_MS / 3 + lateMs);
      await flushSlowly(scene, 100);
      scene.client.ping();
      await flushSlowly(scene, 2 * TIMEOUT_MS);
      await expectAllReplies(scene);
    });

    it.each([
      ["between replies", 0],
      ["between replies and then in a gap", 1],
    ])("loses its session on time if it pings again %s, and freezes", async (_, gaps) => {
      const scene = await pinged();
      scene.link.receiveBufferBytes = 128_000;
      await flushSlowly(scene, TIMEOUT_MS / 3);
      scene.client.ping();
      for (let gap = 0; gap < gaps; gap++) {
        await scene.clock.advance(TIMEOUT_MS / 3);
        scene.client.ping();
      }
      scene.client.socket.pause();
      await flushSlowly(scene, EXPIRY_MS);
      expect(scene.hasSession).toBe(false);
    });

    it("loses its session on time if it is dead, although its writes run", async () => {
      const scene = await pinged();
      await flushSlowly(scene, TIMEOUT_MS);
      scene.killClient();
      await flushSlowly(scene, EXPIRY_MS);
      expect(scene.hasSession).toBe(false);
    });
  });

  it.each([1, 10])("a client that pings and freezes under a limit of %i expires on time", async (rate) => {
    const scene = await new FlowScene(route).lock();
    const { client, clock, server } = scene;
    scene.limit(rate);
    server.turnMs = 7;
    client.send(WRITE, 200);
    await clock.advance(TIMEOUT_MS / 3);
    // The Java client sends a ping that is almost due when a reply wakes it.
    for (const before = client.replies.length; client.replies.length === before;) await clock.advance(5);
    client.ping();
    client.socket.pause();
    await expectExpiry(scene, EXPIRY_MS);
  });

  it("a pause costs no connection if reads that cannot wait follow the extended output", async () => {
    const scene = await Object.assign(new FlowScene(route), { outputBytesMax: 8_000_000 }).lock();
    const { client, clock, link, server } = scene;
    link.bytesPerMs = 5000;
    client.socket.pause();
    for (const reads of [550, 400]) {
      client.send(LARGE_READ, reads);
      client.send(WRITE);
    }
    client.send(LARGE_WRITE, 400);
    client.keepPinging();
    clock.after(TIMEOUT_MS / 3, () => client.socket.resume());
    for (let ms = 0; ms < TIMEOUT_MS; ms += 50) {
      server.isDiskStalled = true;
      await clock.advance(50);
      server.resumeDisk();
    }
    await expectAllReplies(scene);
  });

  describe("a client that closes its session on a slow link", () => {
    async function closing(): Promise<FlowScene> {
      const scene = await new FlowScene(route).lock();
      await congest(scene, 300);
      scene.client.send(WRITE, 10);
      scene.client.send(closeSession);
      scene.client.keepPinging();
      await scene.clock.advance(TIMEOUT_MS / 3);
      return scene;
    }

    it("releases its lock at once, and gets all replies", async () => {
      const scene = await closing();
      expect(scene.has("/lock")).toBe(false);
      await scene.clock.advance(70_000);
      expect(scene.client.replies).toEqual(scene.client.requests);
      expect([scene.client.isClosed, scene.server.gateway.size]).toEqual([true, 0]);
    });

    it("releases its lock at once if it closes during an election", async () => {
      const scene = await new FlowScene(route).lock();
      await congest(scene, 300);
      scene.server.beginElection();
      scene.client.send(closeSession);
      await scene.clock.advance(100);
      scene.server.endElection();
      await scene.clock.advance(TIMEOUT_MS / 3);
      expect(scene.has("/lock")).toBe(false);
      await scene.clock.advance(70_000);
      expect(scene.client.replies).toEqual(scene.client.requests);
    });

    it("is reset when it stops taking them", async () => {
      const { client, clock } = await closing();
      await clock.advance(10_000);
      client.socket.pause();
      expect(client.socket.peer.destroyed).toBe(false);
      await clock.advance(1.5 * TIMEOUT_MS);
      expect(client.socket.peer.destroyed).toBe(true);
    });
  });
});

it("a pause behind a full inbox costs no connection, even if the replies exceed the hard limit", async () => {
  const scene = await new FlowScene("plain").lock();
  scene.client.socket.pause();
  scene.client.send(LARGE_READ, 15_000);
  await scene.clock.advance(TIMEOUT_MS / 2);
  expect(scene.server.gateway.get(scene.connection.id)!.outputBytes).toBeGreaterThan(OUTPUT_BYTES_MAX / 2);
  scene.client.socket.resume();
  scene.client.keepPinging();
  await scene.clock.advance(2 * TIMEOUT_MS + 100);
  await expectAllReplies(scene);
});

it("a ping that has waited through a deadlock does not keep the replies after it from counting", async () => {
  const scene = await new FlowScene("plain").lock();
  const { client, clock, connection, link } = scene;
  client.socket.pause();
  client.send(LARGE_READ, 400);
  client.send(LARGE_WRITE, 5);
  client.ping();
  await clock.advance(TIMEOUT_MS / 4);
  expect(connection.inbox).toBeUndefined();
  link.bytesPerMs = 50;
  client.socket.resume();
  await clock.advance(TIMEOUT_MS / 4);
  // If the client were cut off now, it would time out before its session expires.
  expect(client.heardMs - connection.activity.aliveMs).toBeLessThan(TIMEOUT_MS / 3);
});

it("a write just after a deadlock is a sign of life if its client takes all replies between two checks", async () => {
  const { client, clock, connection } = await new FlowScene("plain").lock();
  client.socket.pause();
  client.send(LARGE_READ, 200);
  client.send(LARGE_WRITE, 5);
  while (connection.activity.deadlockedMs < 0) await clock.advance(5);
  client.send(WRITE);
  const sentMs = clock.now().elapsedMs;
  client.socket.resume();
  await clock.advance(TIMEOUT_MS / 8);
  expect(client.replies).toEqual(client.requests);
  expect(connection.activity.aliveMs).toBeGreaterThanOrEqual(sentMs);
});

it.each([
  ["half of maxClientBacklogBytes", 20_000_000, 10_000_000],
  ["two hard limits", 0, 16_000_000],
])(
  "a crowd of clients that block gets no more memory than %s, and stays connected",
  async (_, budget, bytesMax) => {
    const scene = Object.assign(new FlowScene("plain"), {
      outputBytesMax: 8_000_000,
      backlogs: new BacklogBudget(budget),
    });
    await scene.lock();
    for (let clients = 0; clients < 6; clients++) {
      await scene.addClient();
      scene.client.socket.pause();
      scene.client.send(LARGE_READ, 5000);
    }
    await scene.clock.advance(TIMEOUT_MS / 2);
    // Each connection can add the replies of one turn.
    expect(scene.backlogs.bytes).toBeGreaterThan(bytesMax);
    expect(scene.backlogs.bytes).toBeLessThan(bytesMax + 6 * 2 ** 20);
    expect(scene.server.gateway.size).toBe(7);
  },
);

it("the proxy ends a deadlock with its client even if the server buffers no further replies", async () => {
  const scene = await Object.assign(new FlowScene("proxy"), {
    backlogs: new BacklogBudget(4_000_000),
  }).lock();
  scene.client.send(LARGE_READ, 1000);
  scene.client.send(LARGE_WRITE, 200);
  scene.client.blockOnWrite();
  await scene.clock.advance(TIMEOUT_MS / 2);
  expect(scene.client.socket.writableLength).toBe(0);
  await expectAllReplies(scene);
});

describe("a client that closes its session behind more replies than the proxy may buffer", () => {
  async function closing(): Promise<FlowScene> {
    const scene = await Object.assign(new FlowScene("proxy"), { proxyBacklogBytesMax: 8_000_000 }).lock();
    await congest(scene, 700);
    scene.link.bytesPerMs = 200;
    scene.client.send(WRITE, 10);
    scene.client.send(closeSession);
    return scene;
  }

  it("stays connected through a pause in which it pings", async () => {
    const { client, clock } = await closing();
    client.socket.pause();
    client.keepPinging();
    await clock.advance(2 * TIMEOUT_MS);
    expect(client.socket.peer.destroyed).toBe(false);
  });

  it.each(["never", "once", "regularly"])("gets all replies if it pings %s", async (habit) => {
    const { client, clock } = await closing();
    if (habit === "once") client.ping();
    if (habit === "regularly") client.keepPinging();
    await clock.advance(60_000);
    expect(client.replies).toEqual(client.requests);
  });

  it("is reset when it stops taking them", async () => {
    const { client, clock } = await closing();
    await clock.advance(TIMEOUT_MS);
    client.socket.pause();
    expect(client.socket.peer.destroyed).toBe(false);
    await clock.advance(1.5 * TIMEOUT_MS);
    expect(client.socket.peer.destroyed).toBe(true);
  });
});
