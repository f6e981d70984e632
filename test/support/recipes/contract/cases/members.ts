import type { WaitOptions } from "../../../../../src/recipes/index.ts";
import { type Actor, treeOf } from "../../actor.ts";
import { type CallCase, type CallCases, PATH, prepared } from "../call-case.ts";

interface Member {
  start(wait?: WaitOptions): Promise<unknown>;
  close(): Promise<void>;
}
type Create<M = Member> = (actor: Actor) => M;

const OWN = `${PATH}/a`;
const countMembers = async ({ zk }: Actor) => (await zk.exists(PATH))?.numChildren ?? 0;

const starting = (create: Create, more?: Partial<CallCase>): CallCase => ({
  setUp: ({ zk }) => zk.ensurePath(PATH),
  prepare(actor) {
    const member = create(actor);
    return { call: (wait) => member.start(wait), close: () => member.close() };
  },
  effects: countMembers,
  undoesEffect: true,
  sharesEffect: true,
  ...more,
});

const closing = (create: Create): CallCase => ({
  async prepare(actor) {
    const member = create(actor);
    await member.start();
    return { call: () => member.close(), isRunning: true };
  },
  effects: async (observer) => 1 - (await countMembers(observer)),
  undoesEffect: true,
  sharesEffect: true,
  isRelease: true,
});

const updating = <M extends Member>(
  create: Create<M>,
  update: (member: M, wait: WaitOptions) => Promise<void>,
): CallCase => ({
  async prepare(actor) {
    const member = create(actor);
    await member.start();
    return { call: (wait) => update(member, wait), close: () => member.close(), isRunning: true };
  },
  effects: async ({ zk }) => Number((await treeOf(zk, PATH))[OWN] === "next"),
  undoesEffect: true,
  sharesEffect: true,
});

const node =
  (options: { mode?: "persistent"; onClose?: "delete"; onForeign?: "replace" } = {}) =>
  ({ recipes, zk, id, onError }: Actor) =>
    new recipes.PersistentNode(zk, `${PATH}/${id}`, { data: "first", onError, ...options });
/** Half of this TTL overflows a timer. */
const ttlNode = ({ recipes, zk, id, onError }: Actor) =>
  new recipes.PersistentTtlNode(zk, `${PATH}/${id}`, { ttlMs: 2 ** 33, onError });
const group = ({ recipes, zk, id, onError }: Actor) => new recipes.GroupMember(zk, PATH, id, { onError });
const party: Create = ({ recipes, zk, id }) => {
  const member = new recipes.Party(zk, PATH, { identifier: id });
  return { start: (wait) => member.join(wait), close: () => member.leave() };
};

export const CASES: CallCases = {
  "PersistentNode.start": starting(node({ onForeign: "replace" }), { hasIdentity: true }),
  "PersistentNode.start: persistent": starting(node({ mode: "persistent" })),
  "PersistentNode.start: over old data": starting(node({ mode: "persistent", onClose: "delete" }), {
    setUp: ({ zk }) => zk.put(OWN, "old"),
    effects: async ({ zk }) => Number((await zk.getText(OWN)).value === "first"),
    undoesEffect: false,
  }),
  "PersistentNode.created: behind another session": {
    async setUp({ zk }) {
      await zk.createAll(OWN, { mode: "ephemeral" });
      return () => zk.delete(OWN);
    },
    prepare({ recipes, zk }) {
      const standby = new recipes.PersistentNode(zk, OWN, { onWarning() {} });
      standby.start({ deadlineMs: 10 }).catch(() => {});
      return { call: (wait) => standby.created(wait), close: () => standby.close(), isRunning: true };
    },
  },
  "PersistentNode.setData": updating(node({ onForeign: "replace" }), (member, wait) =>
    member.setData("next", wait),
  ),
  "PersistentNode.close": closing(node()),
  "PersistentNode.close: persistent": closing(node({ mode: "persistent" })),
  // Twins share the znode, and both refresh it.
  "PersistentTtlNode.start": starting(ttlNode, { writesToAnyZnode: true }),
  "PersistentTtlNode.close": closing(ttlNode),
  "GroupMember.start": starting(group, { hasIdentity: true }),
  "GroupMember.setPayload": updating(group, (member, wait) => member.setPayload("next", wait)),
  "GroupMember.close": closing(group),
  "Party.join": starting(party),
  "Party.leave": closing(party),
  "Party.members": {
    setUp: (observer) => party(observer).start(),
    prepare: ({ recipes, zk }) => ({ call: (wait) => new recipes.Party(zk, PATH).members(wait) }),
  },
  "DubboRegistry.register": {
    hasIdentity: true,
    prepare: ({ recipes, zk, id, onError }) =>
      prepared({
        call: (wait) => new recipes.DubboRegistry(zk, PATH, { onError }).register("s", "providers", id, wait),
        end: (registered) => registered.close(),
      }),
  },
};
