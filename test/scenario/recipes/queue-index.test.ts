// Consumers of a long queue do not list it for each item, and must still take the items in order.
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { createPrng } from "../../../src/base/prng.ts";
import { type Client, op } from "../../../src/client/index.ts";
import {
  jsonCodec,
  LockingQueue,
  PriorityQueue,
  Queue,
  type TakenItem,
  WorkerQueue,
} from "../../../src/recipes/index.ts";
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

// The model is the sorted list of the items that exist and have no lock.
it.each([1, 2, 3, 4, 5, 6])("each take gets the first available item (seed %i)", async (seed) => {
  const rng = createPrng(seed);
  const [path, hasLocks] = [`/order-${seed}`, seed > 2];
  const available = await fill(`${path}/entries`, 500);
  const { view } = countingView();
  const [held, deleted]: [TakenItem[], string[]] = [[], []];
  const consumers = [1, 2, 3].map(() =>
    hasLocks ? new LockingQueue(view, path) : new Queue(view, `${path}/entries`, { layout: "kazoo" }),
  );
  const draw = <T>(from: T[], among = from.length): T => from.splice(rng.below(among), 1)[0]!;
  const put = async (priority: number) =>
    available.push(await new LockingQueue(zk, path).put("", { priority }));
  const remove = (item: string) => zk.delete(item).then(() => deleted.push(item));
  const unlock = async (how: (item: TakenItem) => Promise<unknown>): Promise<void> => {
    if (held.length === 0) return;
    const item = draw(held);
    available.push(item.path);
    await how(item);
  };
  const common = [
    () => remove(draw(available)),
    () => remove(draw(available, 4)),
    () => put(100),
    () => held.length > 3 && draw(held).consume(),
    () => unlock((item) => item.release()),
    () => unlock((item) => zk.delete(item.path.replace("entries", "taken"))),
  ];
  const rare = [
    () => put(draw([5, 50, 99, 200])),
    () => zk.create(`${path}/entries/other-`, { mode: "persistent-sequential" }),
    async () => deleted.length > 0 && available.push((await zk.create(draw(deleted))).path),
  ];
  const TAKES = 150;
  for (let take = 0; take < TAKES; take++) {
    const item = await consumers[rng.below(3)]!.take();
    const first = available.sort().shift()!;
    if (item instanceof Uint8Array) expect(await zk.exists(first), `take ${take}`).toBeNull();
    else {
      expect(item.path, `take ${take}`).toBe(first);
      held.push(item);
    }
    for (let left = rng.below(5); left > 0; left--) await draw([...(rng.below(25) === 0 ? rare : common)])();
  }
  const listings = vi.mocked(view.children).mock.calls.filter(([parent]) => parent.endsWith("entries"));
  expect(listings.length).toBeLessThan(TAKES / 2);
});

it("a repaired item keeps its place", async () => {
  const paths = await fill("/repaired/entries", 100);
  await zk.set(paths[0]!, "{");
  const queue = new LockingQueue(zk, "/repaired", { codec: jsonCodec(), onError() {} });
  expect((await queue.take()).path).toBe(paths[1]);
  await zk.set(paths[0]!, "1");
  expect((await queue.take()).path).toBe(paths[0]);
});

it("a worker next takes a job whose lock was lost while another job was deleted", async () => {
  const paths = await fill("/lost/entries", 100);
  const other = await server.connect();
  await new LockingQueue(other, "/lost").take();
  const queue = new WorkerQueue(zk, "/lost");
  const started: string[] = [];
  await using _ = queue.work(async (_, { id }) => {
    if (started.push(`/lost/entries/${id}`) === 2) await Promise.all([other.close(), zk.delete(paths[90]!)]);
  });
  await queue.drained();
  expect(started.slice(0, 4)).toEqual([1, 2, 0, 3].map((at) => paths[at]));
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
