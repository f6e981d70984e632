import { expect, test } from "vitest";
import { asOneOperation } from "../../../src/actions/operation.ts";
import { HeldCalls, hasSettled, nextTurn } from "../../support/held-calls.ts";

test.each([
  ["connected", true],
  ["suspended", false],
])("an operation of a %s client waits for its end marker: %s", async (state, waits) => {
  const markers = new HeldCalls();
  const ended = asOneOperation(
    { state, async get() {}, multi: markers.call } as never,
    "/a",
    async () => "written",
  );
  await nextTurn();
  await markers.resolve(0);
  expect(await hasSettled(ended)).toBe(!waits);
  await markers.reject(1, new Error("lost"));
  expect(await ended).toBe("written");
});
