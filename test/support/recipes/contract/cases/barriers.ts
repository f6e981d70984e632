import { expect } from "vitest";
import { type Actor, treeOf } from "../../actor.ts";
import { type CallCases, PATH, prepared } from "../call-case.ts";

const barrier = ({ recipes, zk }: Actor) => new recipes.Barrier(zk, PATH);
const double = ({ recipes, zk }: Actor, members: number) => new recipes.DoubleBarrier(zk, PATH, { members });
const gathering = ({ recipes, zk }: Actor, members: number) => new recipes.MemberQueue(zk, PATH, { members });
const commit = ({ recipes, zk }: Actor) => new recipes.TwoPhaseCommit(zk, PATH);
const creates = (path: string) => ({
  effects: async ({ zk }: Actor) => Number((await zk.exists(path)) !== null),
  sharesEffect: true,
});
const deletes = (path: string) => ({
  effects: async ({ zk }: Actor) => Number((await zk.exists(path)) === null),
  sharesEffect: true,
});
const begin = (observer: Actor) => commit(observer).begin(["a", "b"]);
const inTransaction = {
  setUp: begin,
  rival: (rival: Actor) =>
    commit(rival)
      .forget()
      .then(() => begin(rival)),
  rejections: ["NONODE", "BADVERSION", "MisuseError"],
};

export const CASES: CallCases = {
  "Barrier.close": {
    ...creates(PATH),
    setUp: ({ zk }) => zk.ensurePath("/app"),
    prepare: (actor) => ({ call: (wait) => barrier(actor).close(wait) }),
  },
  "Barrier.open": {
    ...deletes(PATH),
    setUp: (observer) => barrier(observer).close(),
    prepare: (actor) => ({ call: (wait) => barrier(actor).open(wait) }),
    rival: (rival) => barrier(rival).close(),
  },
  "Barrier.wait": {
    setUp: (observer) =>
      barrier(observer)
        .close()
        .then(() => () => barrier(observer).open()),
    prepare: (actor) => ({ call: (wait) => barrier(actor).wait(wait) }),
  },
  "DoubleBarrier.enter": {
    ...creates(`${PATH}/ready`),
    undoesEffect: true,
    prepare(actor) {
      const member = double(actor, 1);
      return { call: (wait) => member.enter(wait), end: () => member.leave() };
    },
  },
  "DoubleBarrier.enter: after a round whose members died": {
    mayStarve: true,
    async setUp(observer) {
      await observer.zk.createAll(`${PATH}/ready`);
      const member = double(observer, 2);
      return () =>
        member
          .enter()
          .then(() => observer.sleep(1000))
          .then(() => member.leave());
    },
    prepare(actor) {
      const member = double(actor, 2);
      return {
        call: (wait) => member.enter(wait),
        async verify(_, { zk }) {
          const parent = await zk.exists(PATH);
          expect(parent!.cversion, "creates and deletes").toBeGreaterThanOrEqual(5);
        },
        end: () => member.leave({ deadlineMs: 5000 }).catch(() => {}),
      };
    },
  },
  "DoubleBarrier.leave": {
    async setUp(observer) {
      const member = double(observer, 1);
      await member.enter();
      return () => member.leave();
    },
    async prepare(actor) {
      const member = double(actor, 1);
      await member.enter();
      return { call: (wait) => member.leave(wait), isRunning: true };
    },
  },
  "MemberQueue.join": {
    ...creates(`${PATH}/start`),
    prepare: (actor) =>
      prepared({ call: (wait) => gathering(actor, 1).join(wait), end: (member) => member.leave() }),
  },
  "MemberQueue.join: first": {
    mayStarve: true,
    setUp: async (observer) => () => gathering(observer, 2).join(),
    prepare: (actor) =>
      prepared({ call: (wait) => gathering(actor, 2).join(wait), end: (member) => member.leave() }),
  },
  "MemberQueue.reset": {
    ...deletes(`${PATH}/start`),
    setUp: (observer) => gathering(observer, 1).join(),
    prepare: (actor) => ({ call: (wait) => gathering(actor, 1).reset(wait) }),
    rival: (rival) => gathering(rival, 1).join(),
  },
  "TwoPhaseCommit.begin": {
    ...creates(PATH),
    rejections: ["NODEEXISTS", "NONODE"],
    prepare: (actor) => ({ call: (wait) => commit(actor).begin(["a"], "", wait) }),
  },
  "TwoPhaseCommit.proposal": {
    ...inTransaction,
    prepare: (actor) => ({ call: (wait) => commit(actor).proposal(wait) }),
  },
  "TwoPhaseCommit.vote": {
    ...inTransaction,
    prepare: (actor) => ({ call: (wait) => commit(actor).vote("a", "commit", wait) }),
    effects: async ({ zk }) => (await zk.exists(`${PATH}/s_a`))!.version,
    sharesEffect: true,
  },
  "TwoPhaseCommit.decide": {
    ...inTransaction,
    ...creates(`${PATH}/decision`),
    mayStarve: true,
    async setUp(observer) {
      await begin(observer);
      await commit(observer).vote("a", "commit");
      return () => commit(observer).vote("b", "commit");
    },
    prepare: (actor) => ({
      call: (wait) => commit(actor).decide(wait),
      async verify(_, { zk }) {
        const tree = await treeOf(zk, PATH);
        if (tree[`${PATH}/decision`] === "commit") expect(tree[`${PATH}/s_a`]).toBe("commit");
      },
    }),
  },
  "TwoPhaseCommit.outcome": {
    mayStarve: true,
    setUp: (observer) => begin(observer).then(() => () => commit(observer).decide({ deadlineMs: 0 })),
    prepare: (actor) => ({ call: (wait) => commit(actor).outcome(wait) }),
  },
  "TwoPhaseCommit.forget": {
    ...inTransaction,
    ...deletes(PATH),
    prepare: (actor) => ({ call: (wait) => commit(actor).forget(wait) }),
  },
};
