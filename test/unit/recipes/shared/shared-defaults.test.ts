import { hostname } from "node:os";
import { expect, test } from "vitest";
import * as recipes from "../../../../src/recipes/index.ts";
import { startTestServer } from "../../../../src/testing/index.ts";

const HANDLERS = { onError() {}, onWarning() {} };
const LEASE = { holder: "a", durationMs: 1000 };
/** The arguments after the path. The last one gets the handlers. */
const ARGUMENTS: Readonly<Record<string, readonly unknown[]>> = {
  DoubleBarrier: [{ members: 2 }],
  GroupMember: ["a", {}],
  Lease: [LEASE],
  MemberQueue: [{ members: 2 }],
  MultiLease: [{ ...LEASE, count: 2 }],
  PartitionWorker: [{ partitions: ["a"], handler() {} }],
  PersistentTtlNode: [{ ttlMs: 10_000 }],
  Semaphore: [{ maxLeases: 2 }],
  SetPartitioner: [{ items: ["a"] }],
  SharedValue: ["initial", {}],
};
/** Recipes return instances of these classes. */
const RESULTS = /Error$|Hold$|^(LiveConfig|QueueWorker|Registration|TakenItem)$/;

test("one object of handlers fits every recipe", async () => {
  await using server = await startTestServer();
  const zk = await server.connect();
  const classes = Object.entries(recipes).filter(([name]) => /^[A-Z]/.test(name) && !RESULTS.test(name));
  expect(classes.length).toBeGreaterThan(30);
  for (const [name, Recipe] of classes) {
    const args = ARGUMENTS[name] ?? [{}];
    const all = [
      zk,
      name === "MultiLock" ? ["/a"] : "/a",
      ...args.with(-1, { ...args.at(-1)!, ...HANDLERS }),
    ];
    expect(() => Reflect.construct(Recipe as () => void, all), name).not.toThrow();
  }
  await using _ = await recipes.liveConfig(zk, "/config", { default: 1, ...HANDLERS });
  await new recipes.SharedValue(zk, "/bytes", Buffer.from("a"), HANDLERS).update(() => Buffer.from("b"));
  expect((await zk.getText("/bytes")).value).toBe("b");
});

test("recipes show the client's name, and the ids of its replicas still differ", async () => {
  await using server = await startTestServer();
  const zk = (await server.connect({ name: "eu/billing" })).namespace("/");
  const holds = [
    await new recipes.Lock(zk, "/lock").acquire(),
    await new recipes.ReadWriteLock(zk, "/rw").acquireRead(),
    await new recipes.Semaphore(zk, "/semaphore", { maxLeases: 1 }).acquire(),
    await new recipes.Lock(zk, "/unnamed", { data: "" }).acquire(),
  ];
  const data = await Promise.all(holds.map(async ({ path }) => (await zk.getText(path)).value));
  expect(data).toEqual(["eu/billing", "eu/billing", "eu/billing", ""]);
  await Promise.all(holds.map((hold) => hold.release()));
  expect(new recipes.Party(zk, "/party").identifier).toBe("eu/billing");
  expect(new recipes.Party(zk, "/party", { kind: "shallow" }).identifier).toBe("eu_billing");
  for (const { id } of [new recipes.LeaderLatch(zk, "/a"), new recipes.LeaderSelector(zk, "/b")])
    expect(id).toMatch(/^eu\/billing@[0-9a-f-]{36}$/);
  const thisProcess = `eu/billing@${hostname()}:${process.pid}`;
  expect(new recipes.PartitionWorker(zk, "/p", { partitions: ["a"], handler() {} }).identifier).toBe(
    thisProcess,
  );
  const job = new recipes.ScheduledJob(zk, "/job");
  await job.run(60_000, () => {});
  expect((await job.lastRun())?.identifier).toBe(thisProcess);
});
