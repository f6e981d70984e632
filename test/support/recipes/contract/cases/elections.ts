import { expect } from "vitest";
import { type Actor, abortOf } from "../../actor.ts";
import { type CallCase, type CallCases, PATH, prepared } from "../call-case.ts";

const latchOf = ({ recipes, zk, id, onError }: Actor) => new recipes.LeaderLatch(zk, PATH, { id, onError });
const selectorOf = ({ recipes, zk, id }: Actor) => new recipes.LeaderSelector(zk, PATH, { id });

const leading: CallCase = {
  hasIdentity: true,
  rejections: ["MisuseError"],
  prepare(actor) {
    const latch = latchOf(actor);
    return { call: async (wait) => latch.start().lead(wait), close: () => latch.close(), isRunning: true };
  },
};

const partitionerOf = ({ recipes, zk, id, onError }: Actor) =>
  new recipes.SetPartitioner(zk, PATH, { items: ["x", "y"], identifier: id, settleMs: 20, onError });

export const CASES: CallCases = {
  "LeaderLatch.start": leading,
  "LeaderLatch.lead: behind a leader": {
    ...leading,
    async setUp(observer) {
      const latch = latchOf(observer).start();
      await latch.lead();
      return () => latch.close();
    },
  },
  "LeaderLatch.lead: after a release": {
    rejections: ["MisuseError"],
    async prepare(actor) {
      const latch = latchOf(actor).start();
      const first = await latch.lead();
      return prepared({
        call(wait) {
          void first.release();
          return latch.lead(wait);
        },
        verify: (next) => expect(next.fencingToken).toBeGreaterThan(first.fencingToken),
        close: () => latch.close(),
        isRunning: true,
      });
    },
  },
  "LeaderLatch.close": {
    isRelease: true,
    async prepare(actor) {
      const latch = latchOf(actor).start();
      await latch.lead();
      return { call: () => latch.close(), isRunning: true };
    },
  },
  "LeaderLatch.participants": {
    isUnlimited: true,
    prepare: (actor) => ({ call: () => latchOf(actor).participants() }),
  },
  "LeaderSelector.run": {
    isUnlimited: true,
    prepare(actor) {
      const selector = selectorOf(actor);
      return { call: () => selector.run(() => actor.sleep(20), { terms: 2 }), close: () => selector.close() };
    },
  },
  "LeaderSelector.close": {
    isRelease: true,
    prepare(actor) {
      const selector = selectorOf(actor);
      const running = selector.run(async (hold) => void (await abortOf(hold.signal))).catch(() => {});
      return { call: () => Promise.all([selector.close(), running]), isRunning: true };
    },
  },
  "LeaderSelector.participants": {
    isUnlimited: true,
    prepare: (actor) => ({ call: () => selectorOf(actor).participants() }),
  },
  "SetPartitioner.start": {
    hasIdentity: true,
    prepare(actor) {
      const partitioner = partitionerOf(actor);
      return {
        call: async (wait) => partitioner.start().acquired(wait),
        close: () => partitioner.close(),
        isRunning: true,
      };
    },
  },
  "SetPartitioner.acquired: a rule that throws": {
    prepare({ recipes, zk }) {
      const partition = () => expect.unreachable("a faulty rule");
      const partitioner = new recipes.SetPartitioner(zk, PATH, {
        items: ["x"],
        settleMs: 20,
        partition,
        onError() {},
      });
      return {
        call: async (wait) =>
          partitioner
            .start()
            .acquired(wait)
            .catch(() => {}),
      };
    },
  },
  "SetPartitioner.close": {
    isRelease: true,
    async prepare(actor) {
      const partitioner = partitionerOf(actor).start();
      await partitioner.acquired();
      return { call: () => partitioner.close(), isRunning: true };
    },
  },
};
