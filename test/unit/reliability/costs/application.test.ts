import { expect, test } from "vitest";
import type { Feature } from "../../../../reliability/costs/application/feature.ts";
import { FEATURES, featuresFor } from "../../../../reliability/costs/application/features.ts";
import { startInstance } from "../../../../reliability/costs/application/instance.ts";
import * as recipes from "../../../../src/recipes/index.ts";
import { idleClient } from "../../../support/clients/idle-client.ts";

/** The exports that only recipes create, or that never reach a server. Errors are recognised by their class. */
const NOT_RECIPES = [
  ...["Hold", "LiveConfig", "MultiHold", "QueueWorker", "Registration", "TakenItem"],
  ...["bigintJsonCodec", "formatInstance", "jsonCodec", "parseInstance", "partition", "textCodec"],
];

test("the application uses every recipe", () => {
  const used = new Set<string>(FEATURES.flatMap(({ uses }) => uses));
  const unused = Object.entries(recipes)
    .filter(([name, value]) => !used.has(name) && !(Reflect.get(value, "prototype") instanceof Error))
    .map(([name]) => name);

  expect(unused.toSorted()).toEqual(NOT_RECIPES.toSorted());
});

test("a feature fails if it does not use a recipe that it lists", async () => {
  const feature: Feature = {
    name: "forgetful",
    uses: ["Barrier", "Counter"],
    async start({ recipes: { Barrier }, zk }) {
      return async () => new Barrier(zk, "/gate");
    },
  };
  const instance = await startInstance(recipes, [feature], idleClient(), "one");

  await expect(instance.work()).rejects.toThrow('"forgetful" lists Counter, but does not use it');
});

test("a version runs the features for which it has all recipes and methods", () => {
  const omitted = (exports: object): string[] =>
    FEATURES.filter((feature) => !featuresFor(exports).includes(feature)).map(({ name }) => name);

  expect(omitted(recipes)).toEqual([]);
  expect(omitted({ ...recipes, MultiLease: undefined })).toEqual(["leases"]);
  expect(omitted({ ...recipes, WorkerQueue: class {} })).toEqual(["keyed jobs", "rescheduled jobs"]);
});
