// The later runs of scheduled jobs and partition handlers, after earlier ones have ended in various ways.
import { expect } from "vitest";
import { op } from "../../../../src/client/index.ts";
import { MULTI_IF_UNCHANGED } from "../../../../src/protocol/children-scan.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { beforeCall } from "../../../support/clients/before-call.ts";
import { abortOf, treeOf } from "../../../support/recipes/actor.ts";
import { faultAt, offline, resultOf, scenario, within } from "../../../support/recipes/scenario.ts";

const P = "/recipe";

scenario("lastRun does not take a run that ends between its two reads for a lost one", async (a, b) => {
  const run = new b.recipes.ScheduledJob(b.zk, P).run(1, () => b.sleep(500));
  await a.sleep(100);
  beforeCall(a.zk, "get", "running", () => run);
  expect((await new a.recipes.ScheduledJob(a.zk, P).lastRun())?.outcome).toBe("succeeded");
});

scenario("a run stores its outcome although the record is rewritten just before", async (a, b) => {
  const job = new a.recipes.ScheduledJob(a.zk, P);
  beforeCall(a.zk, MULTI_IF_UNCHANGED, "succeeded", () => b.zk.updateText(`${P}/last-run`, (text) => text));
  await job.run(1, () => {});
  expect([(await job.lastRun())?.outcome, await a.zk.ephemerals()]).toEqual(["succeeded", []]);
});

scenario("a run frees its lock although the record was damaged meanwhile", async (a, b) => {
  await new a.recipes.ScheduledJob(a.zk, P).run(1, () => b.zk.set(`${P}/last-run`, "damaged"));
  expect(await a.zk.ephemerals()).toEqual([]);
});

scenario("the delayed end of a run does not delete the lock of its successor", async (a, b) => {
  const next = new b.recipes.ScheduledJob(b.zk, P);
  beforeCall(a.zk, MULTI_IF_UNCHANGED, "succeeded", async () => {
    await b.zk.delete(`${P}/running`);
    await within(
      b,
      100,
      next.run(2, () => b.sleep(5000)),
    );
  });
  await new a.recipes.ScheduledJob(a.zk, P).run(1, () => {});
  expect(await next.lastRun()).toMatchObject({ dueMs: 2, outcome: "running" });
});

scenario(
  "a due time waits for the end of the previous run to be stored, and an older one does not displace it",
  async (a) => {
    const job = new a.recipes.ScheduledJob(a.zk, P);
    beforeCall(a.zk, MULTI_IF_UNCHANGED, "succeeded", () => a.sleep(500));
    await within(
      a,
      100,
      job.run(1, () => {}),
    );
    expect(await Promise.all([3, 2].map((due) => job.run(due, () => {})))).toMatchObject([
      { hasRun: true },
      { hasRun: false },
    ]);
  },
);

scenario("a run that has outlasted its session still prevents the next on its machine", async (a) => {
  const job = new a.recipes.ScheduledJob(a.zk, P);
  const run = job.run(1, async () => {
    await offline(a, 40_000);
    await a.zk.when("connected");
    expect(await job.run(2, () => {})).toEqual({ hasRun: false, reason: "overlap" });
  });
  await expect(run).rejects.toMatchObject({ name: "LostError" });
});

scenario(
  "the next run reports every due time whose claim was undone, and the run after it none",
  async (a) => {
    const job = new a.recipes.ScheduledJob(a.zk, P);
    for (const due of [1, 2]) {
      faultAt(a, [OpCode.multi], "loseReply", 1000);
      await resultOf(job.run(due, () => {}, { deadlineMs: 200 }));
      await a.sleep(5000);
    }
    for (const due of [3, 4]) await job.run(due, () => {});
    expect(a.reports).toMatchObject([1, 2].map((dueMs) => ({ dueMs, reason: "abandoned" })));
  },
);

scenario("a handler's pauses double with its failures, and start over after a long run", async (a) => {
  const runsMs = [0, 0, 0, 30_000, 0];
  const pauses: number[] = [];
  let failedAtMs: number | undefined;
  await new a.recipes.PartitionWorker(a.zk, P, {
    partitions: ["p"],
    async handler(_, { signal }) {
      if (failedAtMs !== undefined) pauses.push(Math.round((a.nowMs - failedAtMs) / 100) * 100);
      if (runsMs.length === 0) return abortOf(signal);
      await a.sleep(runsMs.shift()!);
      failedAtMs = a.nowMs;
      throw new Error("failed");
    },
  }).start();
  await a.sleep(35_000);
  expect(pauses).toEqual([100, 200, 400, 100, 200]);
  // The notice lasts for twice the longest failed run.
  await a.sleep(60_000);
  expect(Object.values(await treeOf(a.zk, `${P}/workers`)).join()).not.toContain("handler-failed");
});

scenario("a worker joins although another creates their list of partitions first", async (a, b) => {
  const [first, second] = [a, b].map(
    ({ recipes, zk }) =>
      new recipes.PartitionWorker(zk, P, {
        partitions: ["p", "q"],
        handler: (_, { signal }) => abortOf(signal),
      }),
  );
  beforeCall(a.zk, "multi", "container", () => second!.start());
  await first!.start();
  expect(await a.zk.ephemerals(`${P}/workers`)).toHaveLength(1);
});

scenario("a partitioner starts a new round when any of its locks is deleted", async (a, b) => {
  const partitioner = new a.recipes.SetPartitioner(a.zk, P, { items: [..."xyz"], settleMs: 100 }).start();
  for (const item of "zyx") {
    const { signal } = await partitioner.acquired();
    await b.zk.deleteAll(`${P}/locks/${item}`);
    expect(await within(a, 1000, abortOf(signal))).toBe("ok");
  }
});

scenario(
  "a partitioner rebalances when one member replaces another, and frees what it has locked so far",
  async (a, b) => {
    await b.zk.createAll(`${P}/party/1-z`);
    await new b.recipes.Lock(b.zk, `${P}/locks/3`).acquire();
    const partitioner = new a.recipes.SetPartitioner(a.zk, P, {
      items: [..."123"],
      identifier: "m-1",
      settleMs: 100,
    }).start();
    await a.sleep(1000);
    await b.zk.multi([op.delete(`${P}/party/1-z`), op.create(`${P}/party/2-a-z`)]);
    expect((await partitioner.acquired()).items).toEqual(["2"]);
    expect(await a.zk.ephemerals(`${P}/locks`)).toHaveLength(1);
  },
);

scenario("a coordinator keeps the runs of several tasks and due times apart", async (a) => {
  const coordinator = new a.recipes.CronCoordinator(a.zk, P);
  const keyOf = (name: string, dueMs: number) => `${name}:${new Date(dueMs).toISOString()}`;
  const names = ["report:daily", "report:a/b"];
  for (const name of names) expect(await coordinator.shouldRun(keyOf(name, 1))).toBe(true);
  await coordinator.onComplete(keyOf(names[0]!, 1));
  await coordinator.onComplete(keyOf(names[1]!, 0));
  expect(await Promise.all(names.map((name) => coordinator.shouldRun(keyOf(name, 2))))).toEqual([
    true,
    false,
  ]);
});

for (const znode of ["assignments", "workers", "owners", "planner"])
  scenario(`a group gets its partitions back after each deletion of its ${znode}`, async (a, b) => {
    const options = {
      partitions: [..."pqrs"],
      handler: (_: string, hold: { signal: AbortSignal }) => abortOf(hold.signal),
    };
    const workers = await Promise.all(
      [a, b].map(({ recipes, zk }) => new recipes.PartitionWorker(zk, P, options).start()),
    );
    await a.sleep(3000);
    for (const _ of ["first", "second"]) {
      await b.zk.deleteAll(`${P}/${znode}`);
      await a.sleep(5000);
      expect(workers.map(({ owned }) => owned.length)).toEqual([2, 2]);
      for (const parent of ["assignments", "owners"])
        expect(await b.zk.countDescendants(`${P}/${parent}`)).toBe(parent === "owners" ? 4 : 2);
    }
  });

scenario("the delayed plan of a replaced planner is not stored", async (a, b) => {
  beforeCall(a.zk, "multi", '"set"', async () => {
    a.route.stalledUntilMs = a.nowMs + 100;
    await b.zk.deleteAll(`${P}/planner`);
    await new b.recipes.LeaderLatch(b.zk, `${P}/planner`).start().lead();
  });
  await new a.recipes.PartitionWorker(a.zk, P, { partitions: ["p"], handler() {} }).start();
  await a.sleep(400);
  expect((await b.zk.childrenWithData(`${P}/assignments`)).children).toMatchObject([
    { stat: { version: 0 } },
  ]);
});
