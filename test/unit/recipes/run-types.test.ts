// The compiler checks this file: callbacks of `run` may be synchronous.
import { expect, expectTypeOf, it } from "vitest";
import type { Hold, Lock } from "../../../src/recipes/index.ts";

const hold = { path: "/held" } as Hold;

it("a double and a wrapper of Lock.run keep the type of the result", async () => {
  const lock: Pick<Lock, "run"> = { run: async (work) => work(hold) };
  const timed: Lock["run"] = (work, options) => lock.run(async (held) => work(held), options);
  expectTypeOf(lock.run(() => 1)).toEqualTypeOf<Promise<number>>();
  expectTypeOf(lock.run(async () => 1)).toEqualTypeOf<Promise<number>>();
  const pair: readonly [string, 1] = await timed(async ({ path }) => [path, 1]);
  expect(pair).toEqual(["/held", 1]);
});

it("a generic wrapper of Lock.run keeps the type of the result", async () => {
  const lock: Pick<Lock, "run"> = { run: async (work) => work(hold) };
  const traced = <Arguments extends unknown[], Result>(call: (...args: Arguments) => Result) => call;
  const count: number = await traced(lock.run.bind(lock))(async () => 1);
  expect(count).toBe(1);
});
