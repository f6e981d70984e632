import assert from "node:assert/strict";
import type { Client } from "../../../src/client/index.ts";
import type { Feature, Recipes, Work } from "./feature.ts";

/** One running copy of the application. */
export interface Instance {
  readonly zk: Client;
  /** Does one round of the work of all features, side by side. */
  work(): Promise<void>;
  stop(): Promise<void>;
}

/** Starts the features on a client, which the instance closes when it stops. */
export async function startInstance(
  recipes: Recipes,
  features: readonly Feature[],
  zk: Client,
  id: string,
): Promise<Instance> {
  const resources = new AsyncDisposableStack();
  resources.use(zk);
  const parts: { feature: Feature; work: Work; unused: Set<string> }[] = [];
  for (const feature of features) {
    const unused = new Set(feature.uses.filter((use) => !use.includes(".")));
    const context = { recipes: observed(recipes, unused), zk, id, resources };
    parts.push({ feature, work: await feature.start(context), unused });
  }
  let rounds = 0;
  return {
    zk,
    async work() {
      const round = rounds++;
      await Promise.all(parts.map(({ work }) => work(round)));
      for (const { feature, unused } of parts)
        assert(unused.size === 0, `the feature "${feature.name}" lists ${[...unused]}, but does not use it`);
    },
    stop: () => resources.disposeAsync(),
  };
}

/** Returns a view of `recipes` that removes a recipe's name from `unused` when it is constructed or called. */
function observed(recipes: Recipes, unused: Set<string>): Recipes {
  const proxies = [...unused].map((name) => {
    const noting =
      <Args extends unknown[], Result>(perform: (...args: Args) => Result) =>
      (...args: Args): Result => {
        unused.delete(name);
        return perform(...args);
      };
    const traps = { construct: noting(Reflect.construct), apply: noting(Reflect.apply) };
    return [name, new Proxy(Reflect.get(recipes, name), traps)];
  });
  return { ...recipes, ...Object.fromEntries(proxies) };
}
