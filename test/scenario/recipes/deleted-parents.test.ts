// Every recipe that waits is left waiting, its whole subtree is deleted, and then it is given what it waits for.
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { type Client, op } from "../../../src/client/index.ts";
import * as recipes from "../../../src/recipes/index.ts";
import { startTestServer, type TestServer } from "../../../src/testing/index.ts";
import { eventually } from "../../support/servers/recipe-world.ts";

interface World {
  /** The client that waits, and another one. Both are views of the subtree that is deleted. */
  readonly zk: Client;
  readonly other: Client;
  /** Resolves once the subtree has been deleted under the waiting client. */
  readonly deleted: () => Promise<void>;
}

const P = "/parent/recipe";
const { jsonCodec, textCodec } = recipes;

/** `wait` is blocked until the deletion, and must resolve after `unblock`. */
async function waiting<T>(
  { zk, deleted }: World,
  wait: Promise<T>,
  unblock?: () => Promise<unknown>,
): Promise<T> {
  let hasEnded = false;
  const end = () => (hasEnded = true);
  wait.then(end, end);
  await idle(zk);
  expect(hasEnded).toBe(false);
  await deleted();
  return (await Promise.all([wait, unblock?.()]))[0];
}

/** The other client holds what `acquire` asks for. The deletion takes it away. */
const contended = (acquire: (client: Client) => Promise<unknown>) => async (world: World) => {
  await acquire(world.other);
  await waiting(world, acquire(world.zk));
};

/** Both clients have to arrive. */
const together = (arrive: (client: Client) => Promise<unknown>) => (world: World) =>
  waiting(world, arrive(world.zk), () => arrive(world.other));

/** `start` begins something that has to bring the znode `path` back. */
const restored =
  (path: string, start: (client: Client) => Promise<unknown>) =>
  async ({ zk, other, deleted }: World) => {
    await start(zk);
    await deleted();
    await eventually(async () => (await other.exists(path)) !== null);
  };

/** `start` returns a function that reads what a follower knows of the znode `P/a`. */
const followed =
  (start: (client: Client) => Promise<() => unknown>) =>
  async ({ zk, other, deleted }: World) => {
    await other.putJson(`${P}/a`, 1);
    const read = await start(zk);
    await deleted();
    await other.putJson(`${P}/a`, 2);
    await eventually(() => read() === 2);
  };

const inLayouts = (name: string, run: (layout: recipes.Layout) => (world: World) => Promise<unknown>) => ({
  [name]: run("curator"),
  [`${name} in kazoo's layout`]: run("kazoo"),
});

const CASES: Readonly<Record<string, (world: World) => Promise<unknown>>> = {
  ...inLayouts("Lock", (layout) => contended((zk) => new recipes.Lock(zk, P, { layout }).acquire())),
  ...inLayouts("ReadWriteLock", (layout) =>
    contended((zk) => new recipes.ReadWriteLock(zk, P, { layout }).acquireWrite()),
  ),
  ...inLayouts("Semaphore", (layout) =>
    contended((zk) => new recipes.Semaphore(zk, P, { maxLeases: 1, layout }).acquire()),
  ),
  ...inLayouts("DoubleBarrier", (layout) =>
    together((zk) => new recipes.DoubleBarrier(zk, P, { members: 2, layout }).enter()),
  ),
  MultiLock: contended((zk) => new recipes.MultiLock(zk, [`${P}/a`, `${P}/b`]).acquire()),
  MemberQueue: together((zk) => new recipes.MemberQueue(zk, P, { members: 2 }).join()),
  async "DoubleBarrier.leave"(world) {
    const [own, other] = [world.zk, world.other].map(
      (zk) => new recipes.DoubleBarrier(zk, P, { members: 2 }),
    );
    await Promise.all([own!.enter(), other!.enter()]);
    await waiting(world, own!.leave());
  },
  async LeaderLatch(world) {
    await world.other.createAll(`${P}/_c_first-latch-`, { mode: "ephemeral-sequential" });
    await waiting(world, new recipes.LeaderLatch(world.zk, P).start().lead());
  },
  async LeaderSelector(world) {
    await new recipes.Lock(world.other, P).acquire();
    await waiting(
      world,
      new recipes.LeaderSelector(world.zk, P).run(async () => {}, { terms: 1 }),
    );
  },
  async Lease(world) {
    await new recipes.Lock(world.other, P, { layout: "kazoo" }).acquire();
    expect(
      await waiting(world, new recipes.Lease(world.zk, P, { holder: "a", durationMs: 60_000 }).obtain()),
    ).toBeDefined();
  },
  async MultiLease(world) {
    await new recipes.Lock(world.other, `${P}/0`, { layout: "kazoo" }).acquire();
    const leases = new recipes.MultiLease(world.zk, P, { holder: "a", durationMs: 60_000, count: 1 });
    expect(await waiting(world, leases.obtain())).toBeDefined();
  },
  async Barrier(world) {
    await new recipes.Barrier(world.other, P).close();
    await waiting(world, new recipes.Barrier(world.zk, P).wait());
  },
  async Queue(world) {
    const queue = (zk: Client) => new recipes.Queue(zk, P, { codec: textCodec });
    expect(await waiting(world, queue(world.zk).take(), () => queue(world.other).put("a"))).toBe("a");
  },
  async PriorityQueue(world) {
    const queue = (zk: Client) => new recipes.PriorityQueue(zk, P, { codec: textCodec });
    expect(await waiting(world, queue(world.zk).take(), () => queue(world.other).put("a", 1))).toBe("a");
  },
  async LockingQueue(world) {
    const queue = (zk: Client) => new recipes.LockingQueue(zk, P, { codec: textCodec });
    expect((await waiting(world, queue(world.zk).take(), () => queue(world.other).put("a"))).value).toBe("a");
  },
  async WorkerQueue(world) {
    const onError = vi.fn();
    const handled = new Promise((resolve) => new recipes.WorkerQueue(world.zk, P, { onError }).work(resolve));
    expect(await waiting(world, handled, () => new recipes.WorkerQueue(world.other, P).put("a"))).toBe("a");
    expect(onError).not.toHaveBeenCalled();
  },
  async "WorkerQueue.drained"(world) {
    const queue = new recipes.WorkerQueue(world.zk, P);
    await queue.put("a");
    await waiting(world, queue.drained());
  },
  async TwoPhaseCommit(world) {
    const [own, other] = [world.zk, world.other].map((zk) => new recipes.TwoPhaseCommit(zk, P));
    await other!.begin(["a"]);
    const again = async () => {
      await other!.begin(["a", "b"]);
      await other!.vote("a", "commit");
      await idle(world.zk);
      await other!.vote("b", "abort");
    };
    expect(await waiting(world, Promise.all([own!.decide(), own!.outcome()]), again)).toEqual([
      "abort",
      "abort",
    ]);
  },
  async SetPartitioner({ zk, other, deleted }) {
    await new recipes.Lock(other, `${P}/locks/a`, { layout: "kazoo" }).acquire();
    await using partitioner = new recipes.SetPartitioner(zk, P, { items: ["a"], settleMs: 1 }).start();
    await eventually(async () => (await other.countDescendants(`${P}/locks/a`)) === 2);
    await deleted();
    expect((await partitioner.acquired()).items).toEqual(["a"]);
  },
  async Party({ zk, deleted }) {
    const party = await new recipes.Party(zk, P, { identifier: "a" }).join();
    await deleted();
    await eventually(async () => (await party.members()).join() === "a");
  },
  PartitionWorker: restored(`${P}/owners/a`, (zk) =>
    new recipes.PartitionWorker(zk, P, { partitions: ["a"], handler() {} }).start(),
  ),
  async ScheduledJob({ zk, deleted }) {
    const job = new recipes.ScheduledJob(zk, P);
    await job.run(1, deleted);
    expect((await job.run(2, () => {})).hasRun).toBe(true);
  },
  PersistentNode: restored(P, (zk) => new recipes.PersistentNode(zk, P).start()),
  GroupMember: restored(`${P}/a`, (zk) => new recipes.GroupMember(zk, P, "a").start()),
  ServiceDiscovery: restored(`${P}/db/a`, (zk) =>
    new recipes.ServiceDiscovery(zk, P).register({ name: "db", id: "a", address: "h" }),
  ),
  DubboRegistry: restored(`${P}/s/providers/u`, (zk) =>
    new recipes.DubboRegistry(zk, P).register("s", "providers", "u"),
  ),
  NodeCache: followed((zk) =>
    new recipes.NodeCache(zk, `${P}/a`, { codec: jsonCodec() })
      .start()
      .then((cache) => () => cache.current?.value),
  ),
  ChildrenCache: followed((zk) =>
    new recipes.ChildrenCache(zk, P, { codec: jsonCodec() })
      .start()
      .then((cache) => () => cache.get("a")?.value),
  ),
  TreeCache: followed((zk) =>
    new recipes.TreeCache(zk, P, { codec: jsonCodec() })
      .start()
      .then((cache) => () => cache.get(`${P}/a`)?.value),
  ),
  LiveConfig: followed((zk) =>
    recipes.liveConfig(zk, `${P}/a`, { default: 0 }).then((config) => () => config.value),
  ),
  SharedValue: followed(async (zk) => {
    let latest: unknown;
    await new recipes.SharedValue(zk, `${P}/a`, 0, jsonCodec()).watch(({ value }) => (latest = value));
    return () => latest;
  }),
};

/** Classes that are results of the recipes above, or that never wait for another client. */
const NOT_WAITING = [
  "AtomicLong",
  "Counter",
  "Hold",
  "JobError",
  "LostError",
  "CronCoordinator",
  "MissedRunError",
  "PartitionError",
  "MultiHold",
  "PersistentTtlNode",
  "QueueWorker",
  "Registration",
  "TakenItem",
  "UnrecoverableError",
  "UniqueIds",
  "WorkerIds",
];

/** Every round trip lets a recipe make one more step, and none needs this many to reach its wait. */
async function idle(zk: Client): Promise<void> {
  for (let i = 0; i < 40; i++) await zk.exists("/");
}

/** Deletes the subtree in one txn, so that no recipe gets through between two deletions. */
async function deleteAtOnce(zk: Client, root: string): Promise<void> {
  const paths = [root];
  for (const path of paths)
    paths.push(...(await zk.children(path)).children.map((name) => `${path}/${name}`));
  await zk.multi(paths.toReversed().map((path) => op.delete(path)));
}

let server: TestServer;
beforeAll(async () => {
  server = await startTestServer();
});
afterAll(() => server.close());

it("the table has every recipe", () => {
  const tested = Object.keys(CASES).filter((name) => /^\w+$/.test(name));
  expect([...tested, ...NOT_WAITING].sort()).toEqual(
    Object.keys(recipes)
      .filter((name) => /^[A-Z]/.test(name))
      .sort(),
  );
});

it.each(Object.entries(CASES))("%s survives the deletion of its parents", async (name, run) => {
  await using zk = await server.connect();
  await using other = await server.connect();
  const root = `/${name}`;
  const deleted = async (): Promise<void> => {
    await idle(zk);
    await deleteAtOnce(other, root);
  };
  await run({ zk: zk.namespace(root), other: other.namespace(root), deleted });
});
