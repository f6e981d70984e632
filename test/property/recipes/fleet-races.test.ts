// Scheduled jobs and partition workers whose znodes change between two of their steps.
import { expect } from "vitest";
import { MULTI_IF_UNCHANGED } from "../../../src/protocol/children-scan.ts";
import { beforeCall } from "../../support/clients/before-call.ts";
import { abortOf } from "../../support/recipes/actor.ts";
import { type Process, scenario, within } from "../../support/recipes/scenario.ts";

const P = "/recipe";

async function join({ recipes, zk, sleep }: Process, stopMs = 0) {
  const errors: unknown[] = [];
  const worker = await new recipes.PartitionWorker(zk, P, {
    partitions: ["x", "y"],
    handler: (_, { signal }) => abortOf(signal).then(() => sleep(stopMs)),
    onError: (error) => errors.push(error),
  }).start();
  await sleep(1000);
  return { worker, errors };
}

async function deleteChildren({ zk }: Process, path: string): Promise<void> {
  for (const name of (await zk.children(path)).children) await zk.delete(`${path}/${name}`);
}

scenario("a job runs although its record is deleted just before the claim", async (a, b) => {
  beforeCall(a.zk, MULTI_IF_UNCHANGED, "running", () => b.zk.delete(`${P}/last-run`));
  expect(await new a.recipes.ScheduledJob(a.zk, P).run(1, () => 7)).toEqual({ hasRun: true, value: 7 });
});

for (const name of ["running", "last-run"])
  scenario(`a run ends cleanly although ${name} is deleted just before`, async (a, b) => {
    const errors: unknown[] = [];
    const job = new a.recipes.ScheduledJob(a.zk, P, { onError: (error) => errors.push(error) });
    beforeCall(a.zk, MULTI_IF_UNCHANGED, "succeeded", () => b.zk.delete(`${P}/${name}`));
    await job.run(1, () => {});
    expect((await job.lastRun())?.outcome).toBe(name === "running" ? "succeeded" : undefined);
    expect([await a.zk.ephemerals(), errors]).toEqual([[], []]);
  });

scenario("a due time that another machine has finished during the claim does not run again", async (a, b) => {
  beforeCall(a.zk, MULTI_IF_UNCHANGED, "running", () => new b.recipes.ScheduledJob(b.zk, P).run(1, () => {}));
  expect(await new a.recipes.ScheduledJob(a.zk, P).run(1, () => {})).toEqual({
    hasRun: false,
    reason: "claimed",
  });
});

scenario("a coordinator closes only when the runs of all its jobs have returned", async (a) => {
  const coordinator = new a.recipes.CronCoordinator(a.zk, P);
  for (const ms of [100, 3000, 200])
    void coordinator.job(`job${ms}`).run(1, ({ signal }) => abortOf(signal).then(() => a.sleep(ms)));
  await a.sleep(500);
  await coordinator.close();
  expect(await a.zk.ephemerals()).toEqual([]);
});

scenario(
  "a worker joins again after each deletion of its assignment, while its handlers still stop",
  async (a, b) => {
    const { worker, errors } = await join(a, 3000);
    const { length } = await a.zk.ephemerals();
    for (let round = 0; round < 2; round++) {
      await deleteChildren(b, `${P}/assignments`);
      await a.sleep(8000);
      expect(worker.owned).toEqual(["x", "y"]);
      expect(await a.zk.ephemerals()).toHaveLength(length);
    }
    expect(await within(a, 20_000, worker.close())).toBe("ok");
    expect([await a.zk.ephemerals(), errors]).toEqual([[], []]);
  },
);

scenario(
  "a worker locks its partitions although the parent of the locks is deleted after its join",
  async (a, b) => {
    let isDeleted = false;
    beforeCall(a.zk, "multi", "planner", async () => {
      await b.zk.delete(`${P}/owners`);
      isDeleted = true;
    });
    const { worker, errors } = await join(a);
    expect([isDeleted, worker.owned, errors]).toEqual([true, ["x", "y"], []]);
  },
);

scenario(
  "a planner keeps its term if a worker leaves just before its assignment is written",
  async (a, b) => {
    const { worker, errors } = await join(a);
    const planners = await a.zk.children(`${P}/planner`);
    // Only the newcomer has no partitions.
    beforeCall(a.zk, "multi", 'partitions\\":[]', () => a.sleep(100).then(() => b.zk.close()));
    await join(b);
    expect([await a.zk.children(`${P}/planner`), worker.owned, errors]).toEqual([planners, ["x", "y"], []]);
  },
);
