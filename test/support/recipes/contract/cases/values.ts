import { expect } from "vitest";
import type { WaitOptions } from "../../../../../src/recipes/index.ts";
import type { Actor } from "../../actor.ts";
import { type CallCase, type CallCases, PATH } from "../call-case.ts";

const shared = ({ recipes, zk }: Actor) => new recipes.SharedValue(zk, PATH, "initial", recipes.textCodec);
const counter = ({ recipes, zk }: Actor) => new recipes.Counter(zk, PATH);
const long = ({ recipes, zk }: Actor) => new recipes.AtomicLong(zk, PATH);

const reading = (call: (actor: Actor, wait: WaitOptions) => Promise<unknown>): CallCase => ({
  prepare: (actor) => ({ call: (wait) => call(actor, wait) }),
});
const writing = (call: (actor: Actor, wait: WaitOptions) => Promise<unknown>): CallCase => ({
  ...reading(call),
  setUp: ({ zk }) => zk.ensurePath(PATH),
  effects: async ({ zk }) => (await zk.exists(PATH))!.version,
});

export const CASES: CallCases = {
  "SharedValue.get": reading((actor, wait) => shared(actor).get(wait)),
  "SharedValue.set": writing((actor, wait) => shared(actor).set("next", wait)),
  "SharedValue.trySet": writing((actor, wait) => shared(actor).trySet("next", 0, wait)),
  "SharedValue.update": writing((actor, wait) => shared(actor).update((text) => `${text}+`, wait)),
  "SharedValue.watch": {
    isUnlimited: true,
    rival: (rival) => shared(rival).set("next"),
    prepare(actor) {
      const value = shared(actor);
      let latest: unknown;
      return {
        call: () => value.watch((seen) => (latest = seen)),
        verify: async (_, observer) => expect(latest).toEqual(await shared(observer).get()),
        close: () => value.close(),
      };
    },
  },
  "Counter.get": reading((actor, wait) => counter(actor).get(wait)),
  "Counter.add": writing((actor, wait) => counter(actor).add(1, wait)),
  "Counter.set": writing((actor, wait) => counter(actor).set(7, wait)),
  "AtomicLong.get": reading((actor, wait) => long(actor).get(wait)),
  "AtomicLong.set": writing((actor, wait) => long(actor).set(7n, wait)),
  "AtomicLong.add": writing((actor, wait) => long(actor).add(2n, wait)),
  "AtomicLong.increment": writing((actor, wait) => long(actor).increment(wait)),
  "AtomicLong.decrement": writing((actor, wait) => long(actor).decrement(wait)),
  "AtomicLong.compareAndSet": writing((actor, wait) => long(actor).compareAndSet(0n, 1n, wait)),
  "AtomicLong.update": writing((actor, wait) => long(actor).update((value) => value + 1n, wait)),
  "UniqueIds.next": reading(({ recipes, zk }, wait) => new recipes.UniqueIds(zk, PATH).next(wait)),
};
