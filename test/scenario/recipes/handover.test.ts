import { afterAll, beforeAll, expect, it } from "vitest";
import type { Client } from "../../../src/client/index.ts";
import { LeaderLatch, ReadWriteLock, ServiceDiscovery } from "../../../src/recipes/index.ts";
import { startTestServer, type TestServer } from "../../../src/testing/index.ts";
import { until } from "../../support/until.ts";

let server: TestServer;
let a: Client;
let b: Client;

beforeAll(async () => {
  server = await startTestServer();
  [a, b] = [await server.connect(), await server.connect()];
});
afterAll(() => server.close());

/** Each round trip lets the client react once to the events before it. */
async function react(client: Client): Promise<void> {
  for (let trip = 0; trip < 5; trip++) await client.sync();
}

it.each(["curator", "kazoo"] as const)("a downgrade stays ahead of a waiting writer (%s)", async (layout) => {
  const path = `/downgrade-${layout}`;
  const lock = new ReadWriteLock(a, path, { layout });
  const write = await lock.acquireWrite();
  const next = new ReadWriteLock(b, path, { layout }).acquireWrite();
  await until("the writer waits", async () => (await a.children(path)).children.length === 2, 20_000);
  const read = await lock.downgrade(write);
  await write.release();
  expect(await Promise.race([next, react(b)])).toBeUndefined();
  await read.release();
  expect((await next).fencingToken).toBeGreaterThan(read.fencingToken);
});

it("a write lock whose znode was deleted cannot be downgraded", async () => {
  const lock = new ReadWriteLock(a, "/deleted");
  const write = await lock.acquireWrite();
  await b.delete(write.path);
  await expect(lock.downgrade(write)).rejects.toMatchObject({ name: "LostError", reason: "deleted" });
  expect((await lock.acquireWrite()).isHeld).toBe(true);
});

it("closing a latch stops the leader's work before anybody else can lead", async () => {
  const latch = new LeaderLatch(a, "/latch").start();
  const hold = await latch.lead();
  const closed = latch.close();
  expect(hold.signal.reason).toMatchObject({ reason: "closed" });
  await closed;
  expect(await b.exists(hold.path)).toBeNull();
});

it("a permanent instance can be registered again, and stays deleted once its registry is closed", async () => {
  for (const address of ["old", "new"]) {
    const services = new ServiceDiscovery(a, "/services");
    await services.register({ name: "web", id: "1", address, serviceType: "PERMANENT" });
    await services.close();
    expect(JSON.parse(Buffer.from((await b.get("/services/web/1")).data!).toString())).toMatchObject({
      address,
    });
  }
  await b.delete("/services/web/1");
  await react(a);
  expect(await a.exists("/services/web/1")).toBeNull();
});

it("removeWatches closes the persistent watches that it removes, and no other", async () => {
  const [removed, other] = [
    await a.watch("/w", { mode: "persistent" }),
    await a.watch("/x", { mode: "persistent" }),
  ];
  const [, later] = await Promise.all([a.removeWatches("/w"), a.watch("/w", { mode: "persistent" })]);
  expect([removed, other, later].map(({ isClosed }) => isClosed)).toEqual([true, false, false]);
});
