import { expect } from "vitest";

import { scenario } from "../../support/recipes/scenario.ts";

scenario("an update creates a missing znode from an empty or falsy initial value", async ({ zk }) => {
  expect((await zk.updateText("/text", (text) => `${text}!`, { initial: "" })).value).toBe("!");
  for (const [at, initial] of [null, 0, false, ""].entries())
    expect((await zk.updateJson<unknown>(`/${at}`, (value) => [value], { initial })).value).toEqual([
      initial,
    ]);
});

scenario("a znode without data is an empty text, and not a missing one", async ({ zk }) => {
  await zk.create("/a", { data: null });
  expect((await zk.updateText("/a", (text) => `${text}!`, { initial: "new" })).value).toBe("!");
});
