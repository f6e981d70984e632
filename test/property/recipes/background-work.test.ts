// How handlers and persistent nodes end their background work.
import { expect } from "vitest";
import { gate } from "../../support/recipes/fleet/fleet.ts";
import { scenario } from "../../support/recipes/fleet/virtual-world.ts";

scenario("a partition's handler that works in the background is only logged", async (world) => {
  const { zk, recipes, reports, sleep } = world.observer;
  const errors: unknown[] = [];
  let isWorking = false;
  const worker = await new recipes.PartitionWorker(zk, "/group", {
    partitions: ["p"],
    handler: (_, { signal }) => {
      isWorking = true;
      signal.addEventListener("abort", () => (isWorking = false));
    },
    onError: (error) => errors.push(error),
  }).start();
  await sleep(1000);
  expect(isWorking).toBe(true);
  await worker.close();
  expect([errors, isWorking]).toEqual([[], false]);
  expect(reports).toMatchObject([{ message: expect.stringContaining("partition p has returned") }]);
});

scenario("a partition's handler that the program's shutdown ends is not reported", async (world) => {
  const errors: unknown[] = [];
  const shutdown = gate();
  const worker = await world.join("a", ["p"], {
    handler: () => shutdown.opened,
    onError: (error) => errors.push(error),
  });
  await world.observer.sleep(1000);
  expect(worker.owned).toEqual(["p"]);
  shutdown.open();
  await worker.close();
  expect(errors).toEqual([]);
});

scenario(
  "a persistent node does not stay on the znode of an ephemeral one that has closed",
  async (world) => {
    const { zk, recipes, sleep } = world.observer;
    const ephemeral = await new recipes.PersistentNode(zk, "/n", { mode: "ephemeral" }).start();
    const persistent = await new recipes.PersistentNode(zk, "/n", { mode: "persistent" }).start();
    await ephemeral.close();
    await sleep(1000);
    expect((await zk.exists("/n"))?.ephemeralOwner.isZero()).toBe(true);
    await persistent.close();
  },
);

scenario("a persistent node that closes does not delete the znode of an ephemeral one", async (world) => {
  const { zk, recipes, sleep } = world.observer;
  await new recipes.PersistentNode(zk, "/n", { mode: "ephemeral", data: "own" }).start();
  const { czxid } = (await zk.get("/n")).stat;
  const persistent = await new recipes.PersistentNode(zk, "/n", {
    mode: "persistent",
    data: "other",
  }).start();
  await persistent.close();
  await sleep(1000);
  const { stat, data } = await zk.get("/n");
  expect([stat.czxid, String(data)]).toEqual([czxid, "own"]);
});
