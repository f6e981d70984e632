// A framework such as Next.js bundles the package once for each route, while all routes share one client.
import { expect, it } from "vitest";
import { Client } from "../../../src/client/client.ts";
import type { CallCase } from "../../support/recipes/contract/call-case.ts";
import { CaseRun } from "../../support/recipes/contract/run-case.ts";
import { tablesIn, useSeparateCopy } from "../../support/recipes/load-recipes.ts";

await useSeparateCopy();
const CASES = await tablesIn<CallCase>("contract/cases", "CASES");

it.each(Object.entries(CASES))("%s works with a client from another copy of the package", async (_, each) => {
  expect((await new CaseRun(each).run()).violations).toEqual([]);
});

it("another copy can name every member of a client", () => {
  const keys: symbol[] = [];
  for (let layer = Client.prototype; layer !== null; layer = Object.getPrototypeOf(layer))
    keys.push(...Object.getOwnPropertySymbols(layer));
  expect(keys.filter((key) => Symbol.keyFor(key) === undefined)).toEqual([Symbol.asyncDispose]);
});
