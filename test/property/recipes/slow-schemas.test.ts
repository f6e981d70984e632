import { expect } from "vitest";
import type { StandardSchema } from "../../../src/client/index.ts";
import { treeOf } from "../../support/recipes/actor.ts";
import { type Process, scenario, within } from "../../support/recipes/scenario.ts";

const PATH = "/recipe";
const WAIT = { deadlineMs: 100 };

/** Takes ten seconds for the value "slow". */
const slowSchema = ({ sleep }: Process): { schema: StandardSchema<unknown> } => ({
  schema: {
    "~standard": {
      version: 1,
      validate: async (value) => (value === "slow" ? sleep(10_000).then(() => ({ value })) : { value }),
    },
  },
});
const sharedValue = (a: Process, name: string) =>
  new a.recipes.SharedValue(a.zk, `${PATH}/${name}`, "", slowSchema(a));

const CALLS: Record<string, (a: Process) => Promise<unknown>> = {
  "SharedValue.get": (a) => sharedValue(a, "slow").get(WAIT),
  "SharedValue.set": (a) => sharedValue(a, "fast").set("slow", WAIT),
  "SharedValue.trySet": (a) => sharedValue(a, "fast").trySet("slow", 0, WAIT),
  "SharedValue.update": (a) => sharedValue(a, "fast").update(() => "slow", WAIT),
  "Queue.put": (a) => new a.recipes.Queue(a.zk, PATH, slowSchema(a)).put("slow", WAIT),
  "LockingQueue.take": (a) => new a.recipes.LockingQueue(a.zk, PATH, slowSchema(a)).take(WAIT),
  "WorkerQueue.put": (a) => new a.recipes.WorkerQueue(a.zk, PATH, slowSchema(a)).put("slow", WAIT),
  "WorkerQueue.deadLetters": (a) => new a.recipes.WorkerQueue(a.zk, PATH, slowSchema(a)).deadLetters(WAIT),
};

for (const [name, call] of Object.entries(CALLS))
  scenario(`${name} keeps its deadline while a schema validates`, async (a, b) => {
    for (const path of ["slow", "entries/entry-100-0000000000", "dead/entry-100-0000000000-1", "taken"])
      await b.zk.putJson(`${PATH}/${path}`, "slow");
    await b.zk.putJson(`${PATH}/fast`, "fast");
    const before = await treeOf(b.zk, PATH);
    expect(await within(a, 101, call(a))).toBe("DeadlineError not-applied");
    await a.sleep(30_000);
    expect(await treeOf(b.zk, PATH)).toEqual(before);
  });

scenario("a configuration that is closed while its schema validates keeps its value", async (a, b) => {
  await b.zk.putJson(PATH, "first");
  const config = await a.recipes.liveConfig(a.zk, PATH, { default: "default", ...slowSchema(a) });
  await b.zk.putJson(PATH, "slow");
  await a.sleep(100);
  await b.zk.delete(PATH);
  await a.sleep(100);
  expect(await within(a, 100, Promise.all([config.settled(), config.close()]))).toBe("ok");
  await a.sleep(30_000);
  expect([config.value, config.error, a.reports]).toEqual(["first", undefined, []]);
});

scenario("puts keep their order if only the first has a deadline", async (a) => {
  const queue = new a.recipes.Queue(a.zk, PATH, slowSchema(a));
  await a.zk.ensurePath(PATH);
  await Promise.all([queue.put("first", { deadlineMs: 5000 }), queue.put("second")]);
  expect([await queue.take(), await queue.take()]).toEqual(["first", "second"]);
});

scenario("sets keep their order if only the first has a deadline", async (a) => {
  const shared = new a.recipes.SharedValue(a.zk, PATH, "", slowSchema(a));
  await shared.get();
  await Promise.all([shared.set("old", { deadlineMs: 5000 }), shared.set("new")]);
  expect((await shared.get()).value).toBe("new");
});
