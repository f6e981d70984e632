// The compiler checks this file: callbacks of `run` may be synchronous, and wrappers may treat them as asynchronous.
import { expect, expectTypeOf, it } from "vitest";
import type { Hold, LeaderSelector, Lock } from "../../../src/recipes/index.ts";

const hold = { path: "/held" } as Hold;

it("a double and a wrapper of Lock.run keep the type of the result", async () => {
  const lock: Pick<Lock, "run"> = { run: (work) => work(hold) };
  const timed: Lock["run"] = (work, options) => lock.run((held) => work(held).finally(() => {}), options);
  expectTypeOf(lock.run(() => 1)).toEqualTypeOf<Promise<number>>();
  expectTypeOf(lock.run(async () => 1)).toEqualTypeOf<Promise<number>>();
  const pair: readonly [string, 1] = await timed(async ({ path }) => [path, 1]);
  expect(pair).toEqual(["/held", 1]);
});

it("a double and a wrapper of LeaderSelector.run compile", async () => {
  type Lead = Parameters<LeaderSelector["run"]>[0];
  const selector: Pick<LeaderSelector, "run"> = { run: (lead) => lead(hold, hold.signal) };
  const paths: string[] = [];
  const quiet =
    (lead: Lead): Lead =>
    (held, signal) =>
      lead(held, signal).catch(() => {});
  await selector.run(({ path }) => void paths.push(path));
  await selector.run(quiet(async ({ path }) => void paths.push(path)));
  expect(paths).toEqual(["/held", "/held"]);
});

it("a generic wrapper of Lock.run keeps the type of the result", async () => {
  const lock: Pick<Lock, "run"> = { run: async (work) => work(hold) };
  const traced = <Arguments extends unknown[], Result>(call: (...args: Arguments) => Result) => call;
  const count: number = await traced(lock.run.bind(lock))(async () => 1);
  expect(count).toBe(1);
});
