import { afterEach, expect, it } from "vitest";
import { type Client, connect } from "../../../src/client/index.ts";
import {
  LeaderLatch,
  LeaderSelector,
  Lock,
  LockingQueue,
  MultiLock,
  PriorityQueue,
  Queue,
  ReadWriteLock,
  Semaphore,
} from "../../../src/recipes/index.ts";
import { dataDirWithCounters } from "../../support/data/sequence-counters.ts";
import { childCount } from "../../support/servers/recipe-world.ts";
import { startInProcessServer, stopInProcessServers } from "../../support/servers/test-server.ts";

const END = 2 ** 31 - 1;
const MESSAGE = /the sequence counter of \/r\S* has reached its end/;

const clients: Client[] = [];
afterEach(async () => {
  await Promise.all(clients.splice(0).map((client) => client.close()));
  await stopInProcessServers();
});

async function clientWith(counters: Readonly<Record<string, number>>): Promise<Client> {
  const { port } = await startInProcessServer({
    dataDir: await dataDirWithCounters(counters),
    preAllocSize: "64",
  });
  clients.push(await connect(`127.0.0.1:${port}`));
  return clients.at(-1)!;
}

it("a lock serves contenders from before the sequence ended one at a time, and works again with a new parent", async () => {
  const zk = await clientWith({ "/r": END - 3 });
  let inside = 0;
  const work = async (): Promise<number> => {
    const holders = ++inside;
    await zk.sync("/");
    inside--;
    return holders;
  };
  const results = await Promise.allSettled(Array.from({ length: 8 }, () => new Lock(zk, "/r").run(work)));
  expect(
    results.map((result) => (result.status === "fulfilled" ? result.value : result.reason.message)),
  ).toEqual([1, 1, 1, ...Array(5).fill(expect.stringMatching(MESSAGE))]);
  await zk.delete("/r");
  expect(await new Lock(zk, "/r").run(work)).toBe(1);
});

const ATTEMPTS: Readonly<Record<string, [parent: string, attempt: (zk: Client) => Promise<unknown>]>> = {
  "Lock.tryAcquire": ["/r", (zk) => new Lock(zk, "/r").tryAcquire()],
  "a lock in kazoo's layout": ["/r", (zk) => new Lock(zk, "/r", { layout: "kazoo" }).acquire()],
  MultiLock: ["/r", (zk) => new MultiLock(zk, ["/r"]).acquire()],
  "a read lock": ["/r", (zk) => new ReadWriteLock(zk, "/r").acquireRead()],
  "a write lock": ["/r", (zk) => new ReadWriteLock(zk, "/r").acquireWrite()],
  Semaphore: ["/r/locks", (zk) => new Semaphore(zk, "/r", { maxLeases: 2 }).acquire()],
  LeaderLatch: ["/r", (zk) => new LeaderLatch(zk, "/r").start().lead()],
  LeaderSelector: ["/r", (zk) => new LeaderSelector(zk, "/r").run(async () => {})],
  Queue: ["/r", (zk) => new Queue(zk, "/r").put("item")],
  PriorityQueue: ["/r", (zk) => new PriorityQueue(zk, "/r").put("item", 1)],
  LockingQueue: ["/r/entries", (zk) => new LockingQueue(zk, "/r").put("item")],
};

it.each(Object.entries(ATTEMPTS))(
  "%s fails at the end of the sequence and leaves no znode",
  async (_name, [parent, attempt]) => {
    const zk = await clientWith({ "/r": 1, [parent]: END });
    // Creates that are in flight together get negative numbers.
    await Promise.all([1, 2, 3].map(() => expect(attempt(zk)).rejects.toThrow(MESSAGE)));
    expect(await childCount(zk, parent)).toBe(0);
  },
);

it.each(["qn-2147483647", "qn--2147483648"])(
  "a queue delivers its earlier items, and then reports %s",
  async (name) => {
    const zk = await clientWith({ "/r": END - 1 });
    const queue = new Queue(zk, "/r", { layout: "zookeeper" });
    await queue.put("last");
    await zk.create(`/r/${name}`, { data: "from another library" });
    await expect(queue.put("late")).rejects.toThrow(MESSAGE);
    expect(Buffer.from(await queue.take()).toString()).toBe("last");
    await expect(queue.take()).rejects.toThrow(MESSAGE);
    expect((await zk.children("/r")).children).toEqual([name]);
  },
);
