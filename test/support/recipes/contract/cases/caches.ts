import { expect } from "vitest";
import type { WaitOptions } from "../../../../../src/recipes/index.ts";
import { type Actor, contentsOf, treeOf } from "../../actor.ts";
import { type CallCases, PATH, prepared } from "../call-case.ts";

interface Cache {
  start(wait?: WaitOptions): Promise<unknown>;
  settled(): Promise<void>;
  close(): Promise<void>;
}

const changing = {
  setUp: ({ zk }: Actor) => Promise.all([zk.put(`${PATH}/old/leaf`, "1"), zk.put(`${PATH}/kept`, "1")]),
  async rival({ zk }: Actor) {
    await zk.put(`${PATH}/new/leaf`, "2");
    await zk.deleteAll(`${PATH}/old`);
    await zk.put(PATH, "2");
  },
};

/** `depths` are the levels that `read` returns. */
function casesOf<C extends Cache>(
  name: string,
  create: (actor: Actor) => C,
  read: (cache: C) => Parameters<typeof contentsOf>[0],
  depths: readonly number[],
): CallCases {
  const checked = (cache: C) => ({
    async verify(_: unknown, { zk }: Actor) {
      const isRead = ([path]: [string, string]) => depths.includes(path.split("/").length - 3);
      const stored = Object.entries(await treeOf(zk, PATH)).filter(isRead);
      expect(contentsOf(read(cache))).toEqual(Object.fromEntries(stored));
    },
    close: () => cache.close(),
  });
  return {
    [`${name}.start`]: {
      ...changing,
      prepare(actor) {
        const cache = create(actor);
        return { ...checked(cache), call: (wait) => cache.start(wait) };
      },
    },
    [`${name}.settled: after a change of the parent`]: {
      ...changing,
      isUnlimited: true,
      setUp: (observer) => changing.setUp(observer).then(() => () => observer.zk.set(PATH, "3")),
      async prepare(actor) {
        const cache = create(actor);
        await cache.start();
        return {
          ...checked(cache),
          call: () => actor.sleep(1600).then(() => cache.settled()),
          isRunning: true,
        };
      },
    },
  };
}

export const CASES: CallCases = {
  ...casesOf(
    "TreeCache",
    ({ recipes, zk }) => new recipes.TreeCache(zk, PATH),
    (cache) => cache.nodes(),
    [0, 1, 2],
  ),
  ...casesOf(
    "ChildrenCache",
    ({ recipes, zk }) => new recipes.ChildrenCache(zk, PATH),
    (cache) => cache.nodes(),
    [1],
  ),
  ...casesOf(
    "NodeCache",
    ({ recipes, zk }) => new recipes.NodeCache(zk, PATH),
    (cache) => [cache.current!],
    [0],
  ),
  liveConfig: {
    setUp: ({ zk }) => zk.putJson(PATH, 1),
    rival: ({ zk }) => zk.putJson(PATH, 2),
    prepare: ({ recipes, zk }) =>
      prepared({
        call: (wait) => recipes.liveConfig(zk, PATH, { default: 0, ...wait }),
        verify: async (config, observer) =>
          expect(config.value).toBe((await observer.zk.getJson(PATH)).value),
        end: (config) => config.close(),
      }),
  },
  "LiveConfig.settled": {
    isUnlimited: true,
    setUp:
      async ({ zk }) =>
      () =>
        zk.putJson(PATH, 1),
    async prepare({ recipes, zk, sleep }) {
      const config = await recipes.liveConfig(zk, PATH, { default: 0 });
      return {
        call: () => sleep(1600).then(() => config.settled()),
        verify: () => expect(config.value).toBe(1),
        close: () => config.close(),
        isRunning: true,
      };
    },
  },
  "DubboRegistry.follow": {
    setUp: ({ zk }) => zk.createAll(`${PATH}/s/providers/one`),
    rival: ({ zk }) => zk.createAll(`${PATH}/s/providers/two`),
    prepare({ recipes, zk }) {
      let latest: string[] = [];
      return prepared({
        call: (wait) =>
          new recipes.DubboRegistry(zk, PATH).follow("s", "providers", (urls) => (latest = urls), wait),
        verify: async (_, observer) =>
          expect(latest).toEqual((await observer.zk.children(`${PATH}/s/providers`)).children.sort()),
        end: (followed) => followed[Symbol.asyncDispose](),
      });
    },
  },
};
