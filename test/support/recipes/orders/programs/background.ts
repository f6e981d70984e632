import { expect } from "vitest";
import type { Registration, ServiceType } from "../../../../../src/recipes/index.ts";
import { type Actor, abortOf, contentsOf, treeOf } from "../../actor.ts";
import { type Call, callsOf, PATH, type Program, type Programs } from "../program.ts";

const hasStarted = (calls: readonly Call[]) => callsOf(calls, "start", "resolved").length > 0;
const dataOf = async ({ zk }: Actor, path: string) => (await treeOf(zk, path))[path];
const isEmpty: Program["verify"] = async (_, { zk }) =>
  expect((await zk.children(PATH)).children).toEqual([]);

/** The data of the last `set` that resolved, and that of the calls with an unknown outcome. */
const possibleData = (calls: readonly Call[]) => [
  callsOf(calls, "set", "resolved").at(-1)?.text ?? "first",
  ...callsOf(calls, "set", "unknown").map(({ text }) => text),
];

const persistentNode = (mode: "ephemeral" | "persistent"): Program => ({
  create({ recipes, zk, id }) {
    const node = new recipes.PersistentNode(zk, `${PATH}/${id}`, { mode, data: "first" });
    return {
      calls: {
        start: (wait) => node.start(wait),
        created: (wait) => node.created(wait),
        set: (wait, text) => node.setData(text, wait),
        delete: () => zk.delete(node.path).catch(() => {}),
      },
      close: () => node.close(),
      async verify(calls, observer) {
        if (callsOf(calls, "start created set", "resolved").length > 0)
          expect(possibleData(calls)).toContain(await dataOf(observer, node.path));
      },
    };
  },
  verify: isEmpty,
});

const discovery = (serviceType: ServiceType): Program => ({
  create({ recipes, zk, id }) {
    const services = new recipes.ServiceDiscovery(zk, PATH);
    const registered: Registration[] = [];
    return {
      calls: {
        start: (wait) => services.start(wait),
        register: async (wait, address) =>
          registered.push(await services.register({ name: "web", id, address, serviceType }, wait)),
        update: (wait, address) => registered.at(-1)?.update({ address }, wait),
        unregister: () => registered.shift()?.unregister(),
      },
      close: () => services.close(),
      async verify(calls, observer) {
        const paths = Object.keys(await treeOf(observer.zk, `${PATH}/web`)).slice(1);
        expect(paths.includes(`${PATH}/web/${id}`)).toBe(registered.length > 0);
        if (hasStarted(calls)) expect(services.instances("web")).toHaveLength(paths.length);
      },
    };
  },
  verify: async (_, { zk }) => expect((await zk.exists(`${PATH}/web`))?.numChildren ?? 0).toBe(0),
});

export const PROGRAMS: Programs = {
  PersistentNode: persistentNode("ephemeral"),
  "PersistentNode: persistent": persistentNode("persistent"),
  ServiceDiscovery: discovery("DYNAMIC"),
  "ServiceDiscovery: static": discovery("STATIC"),
  PersistentTtlNode: {
    create({ recipes, zk, id }) {
      const node = new recipes.PersistentTtlNode(zk, `${PATH}/${id}`, { ttlMs: 600_000, data: "first" });
      return {
        calls: { start: (wait) => node.start(wait) },
        close: () => node.close(),
        verify: async (calls, observer) =>
          expect(await dataOf(observer, node.path)).toBe(hasStarted(calls) ? "first" : undefined),
      };
    },
    verify: isEmpty,
  },
  GroupMember: {
    create({ recipes, zk, id }) {
      const member = new recipes.GroupMember(zk, PATH, id, { payload: "first" });
      return {
        calls: { start: (wait) => member.start(wait), set: (wait, text) => member.setPayload(text, wait) },
        close: () => member.close(),
        async verify(calls, observer) {
          const data = await dataOf(observer, `${PATH}/${id}`);
          expect(hasStarted(calls) ? possibleData(calls) : [undefined]).toContain(data);
          if (hasStarted(calls)) expect(Buffer.from(member.members().get(id)!).toString()).toBe(data);
        },
      };
    },
  },
  Party: {
    create({ recipes, zk, id }) {
      const party = new recipes.Party(zk, PATH, { identifier: id });
      return {
        calls: { start: (wait) => party.join(wait), members: (wait) => party.members(wait) },
        close: () => party.leave(),
        verify: async (calls) => expect((await party.members()).includes(id)).toBe(hasStarted(calls)),
      };
    },
  },
  TreeCache: {
    create({ recipes, zk, rng }) {
      const cache = new recipes.TreeCache(zk, PATH);
      return {
        calls: {
          start: (wait) => cache.start(wait),
          settled: () => cache.settled(),
          put: () => zk.put(`${PATH}/${rng.below(2)}/${rng.below(2)}`, `${rng.uint32()}`).catch(() => {}),
          delete: () => zk.deleteAll(`${PATH}/${rng.below(2)}`).catch(() => {}),
        },
        close: () => cache.close(),
        async verify(calls, observer) {
          if (hasStarted(calls)) expect(contentsOf(cache.nodes())).toEqual(await treeOf(observer.zk, PATH));
        },
      };
    },
  },
  SharedValue: {
    create({ recipes, zk }) {
      const shared = new recipes.SharedValue(zk, `${PATH}/value`, "first", recipes.textCodec);
      const watches: { seen: string[]; stop(): Promise<void> }[] = [];
      return {
        calls: {
          set: (wait, text) => shared.set(text, wait),
          async watch() {
            const seen: string[] = [];
            watches.push({ seen, stop: await shared.watch(({ value }) => seen.push(value)) });
          },
          stop: () => watches.shift()?.stop(),
        },
        close: () => shared.close(),
        async verify(_, observer) {
          for (const { seen } of watches) expect(seen.at(-1)).toBe(await dataOf(observer, shared.path));
        },
      };
    },
  },
  LeaderLatch: {
    create({ recipes, zk, id }) {
      const latch = new recipes.LeaderLatch(zk, PATH, { id });
      // A released latch rejoins only for a listener or a waiting call.
      latch.on(() => {});
      return {
        calls: {
          start: () => latch.start(),
          lead: (wait) => latch.lead(wait),
          resign: async () => (await latch.lead()).release(),
        },
        close: () => latch.close(),
        async verify(calls) {
          const ids = await latch.participants();
          expect(ids.filter((each) => each === id)).toHaveLength(Number(hasStarted(calls)));
          expect(latch.isLeader).toBe(ids[0] === id);
        },
      };
    },
  },
  LeaderSelector: {
    create({ recipes, zk, id, sleep }) {
      const selector = new recipes.LeaderSelector(zk, PATH, { id });
      return {
        calls: {
          run: () => selector.run(async ({ signal }) => void (await abortOf(signal))),
          runTwice: () => selector.run(() => sleep(5), { terms: 2 }),
        },
        close: () => selector.close(),
        verify: async () => expect(selector.isLeader).toBe((await selector.participants())[0] === id),
      };
    },
  },
  SetPartitioner: {
    create({ recipes, zk }) {
      const partitioner = new recipes.SetPartitioner(zk, PATH, { items: ["x", "y"], settleMs: 5 });
      return {
        calls: { start: () => partitioner.start(), acquired: (wait) => partitioner.acquired(wait) },
        close: () => partitioner.close(),
        verify: (calls) => expect(Boolean(partitioner.current?.items.length)).toBe(hasStarted(calls)),
      };
    },
  },
  PartitionWorker: {
    create({ recipes, zk, id }) {
      const worker = new recipes.PartitionWorker(zk, PATH, {
        partitions: ["x", "y"],
        identifier: id,
        handler: (_, { signal }) => abortOf(signal),
      });
      return {
        calls: { start: (wait) => worker.start(wait) },
        close: () => worker.close(),
        verify: (calls) => hasStarted(calls) || expect(worker.owned).toEqual([]),
      };
    },
  },
  ScheduledJob: {
    create({ recipes, zk, id, rng, sleep }) {
      const job = new recipes.ScheduledJob(zk, `${PATH}/job`, { identifier: id });
      return {
        calls: {
          async run() {
            const dueMs = 1000 * (1 + rng.below(4));
            const wait = { deadlineMs: 1 + rng.below(30) ** 2 };
            return (await job.run(new Date(dueMs), () => sleep(5), wait)).hasRun && dueMs;
          },
          lastRun: (wait) => job.lastRun(wait),
        },
        close: () => job.close(),
      };
    },
    verify(calls) {
      const dueTimes = callsOf(calls, "run", "resolved").flatMap(({ value }) => value || []);
      expect(dueTimes).toEqual([...new Set(dueTimes)]);
    },
  },
};
