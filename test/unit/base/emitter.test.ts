import { expect, test } from "vitest";
import { Emitter } from "../../../src/base/emitter.ts";
import { nextTurn } from "../../support/held-calls.ts";

test("an event later reaches the listeners that existed when it was emitted", async () => {
  const emitter = new Emitter<number>();
  const seen: string[] = [];
  const remove = emitter.on((event) => seen.push(`a${event}`));
  emitter.emit(1);
  emitter.on((event) => seen.push(`b${event}`));
  emitter.emit(2);
  remove();
  emitter.emit(3);
  expect(seen).toEqual([]);
  await nextTurn();
  expect(seen).toEqual(["a1", "a2", "b2", "b3"]);
});
