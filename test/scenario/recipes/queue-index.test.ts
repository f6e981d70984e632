// Consumers of a long queue do not list it for each item, and must still take the items in order.
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { createPrng } from "../../../src/base/prng.ts";
import { type Client, op } from "../../../src/client/index.ts";
import { LockingQueue, PriorityQueue, type TakenItem, WorkerQueue } from "../../../src/recipes/index.ts";
import { startTestServer, type TestServer } from "../../../src/testing/index.ts";

let server: TestServer;
let zk: Client;
beforeAll(async () => {
  server = await startTestServer();
  zk = await server.connect();
});
afterAll(() => server.close());

async function fill(parent: string, count: number): Promise<string[]> {
  await zk.ensurePath(parent);
  const create = op.create(`${parent}/entry-100-`, { data: "1", mode: "persistent-sequential" });
  return (await zk.multi(Array.from({ length: count }, () => create))).map(({ path }) => path);
}

// Two disturbances between the takes of one consumer can cancel out, so every consumer takes an item after each.
it.each([1, 2, 3])("each take gets the first available item (seed %i)", async (seed) => {
  const rng = createPrng(seed);
  const available = await fill(`/order-${seed}/entries`, 500);
  const queues = [1, 2, 3].map(() => new LockingQueue(zk, `/order-${seed}`));
  const held: TakenItem[] = [];
  const draw = <T>(from: T[]): T => from.splice(rng.below(from.length), 1)[0]!;
  for (let round = 0; round < 60; round++) {
    for (const turns = [...queues, queues[rng.below(3)]!]; turns.length > 0; ) {
      held.push(await draw(turns).take());
      expect(held.at(-1)!.path, `round ${round}`).toBe(available.sort().shift());
      if (held.length > 5) await draw(held).consume();
    }
    const choice = rng.below(5);
    if (choice === 0) await zk.delete(draw(available));
    else if (choice < 3) {
      const item = draw(held);
      available.push(item.path);
      await item.release();
    } else {
      for (let left = rng.below(8); left > 0; left--)
        available.push(await queues[0]!.put("", { priority: draw([5, 100, 100, 200]) }));
    }
  }
});

it("the first item is not overtaken when later ones are deleted", async () => {
  const paths = await fill("/deleted/entries", 100);
  const queue = new LockingQueue(zk, "/deleted");
  await queue.take();
  for (const at of [2, 90]) await zk.delete(paths[at]!);
  expect((await queue.take()).path).toBe(paths[1]);
});

it("the first item is not overtaken when another consumer releases several", async () => {
  const paths = await fill("/released/entries", 100);
  const [queue, other] = [new LockingQueue(zk, "/released"), new LockingQueue(zk, "/released")];
  await queue.take();
  const held: TakenItem[] = [];
  while (held.length < 4) held.push(await other.take());
  for (const at of [0, 2]) await held[at]!.release();
  expect((await queue.take()).path).toBe(paths[1]);
});

/** Counts a view's reads, and the names that they list or test. */
function countingView() {
  const view = zk.namespace("/");
  const [lists, reads] = [vi.spyOn(view, "children").mock, vi.spyOn(view, "multiRead").mock];
  const names = (): number =>
    lists.settledResults.flatMap(({ value }) => value?.children ?? []).length +
    reads.calls.flatMap(([operations]) => operations).length;
  return { view, names, requests: () => lists.calls.length + reads.calls.length };
}

it.each([1, 20])("%i consumers list a growing queue once each", async (count) => {
  const path = `/cost-${count}`;
  await fill(path, 1000);
  const { view, requests } = countingView();
  const queues = Array.from({ length: count }, () => new PriorityQueue(view, path));
  for (let item = 0; item < 100; item++) {
    await queues[item % count]!.take();
    await queues[0]!.put("", 100);
  }
  expect(view.children).toHaveBeenCalledTimes(count);
  expect(requests()).toBeLessThanOrEqual(200);
});

it("a worker with failing jobs and a wait for the end read a bounded number of names per job", async () => {
  await fill("/jobs/entries", 400);
  const { view, names } = countingView();
  const queue = new WorkerQueue(view, "/jobs");
  await using _ = queue.work((_, { id, attempt }) => attempt > 1 || !id.endsWith("0") || Promise.reject(), {
    backoff: { initialMs: 1 },
  });
  await queue.drained();
  expect(names() / 400).toBeLessThan(15);
});

it("a consumer waits behind many locked items without listing them again", async () => {
  await fill("/locked/entries", 250);
  const { view } = countingView();
  const queue = new LockingQueue(view, "/locked");
  const held: TakenItem[] = [];
  while (held.length < 250) held.push(await queue.take());
  const takeAfter = async (change: () => Promise<string>): Promise<void> => {
    const taken = queue.take();
    for (let trip = 0; trip < 10; trip++) await zk.exists("/");
    expect(await change()).toBe((await taken).path);
  };
  vi.mocked(view.children).mockClear();
  await takeAfter(() => queue.put(""));
  await takeAfter(() => held[7]!.release().then(() => held[7]!.path));
  expect(view.children).not.toHaveBeenCalled();
  expect(await zk.checkWatches("/locked/taken", "any")).toBe(false);
});
