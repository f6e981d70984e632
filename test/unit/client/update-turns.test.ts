import { expect, test } from "vitest";
import { UpdateTurns } from "../../../src/client/values/update-turns.ts";
import { hasSettled } from "../../support/held-calls.ts";
import { ManualTimer } from "../../support/manual-timer.ts";

test("the time limit of an updater does not end the turn during the write that follows", async () => {
  const timer = new ManualTimer();
  const turns = new UpdateTurns(timer);
  const first = turns.of("/a");
  await first.take(Infinity, undefined);
  const second = turns.of("/a").take(Infinity, undefined);
  await first.update(async () => {});
  await timer.fire();
  expect(await hasSettled(second)).toBe(false);
  first.end();
  expect(await hasSettled(second)).toBe(true);
});
