import assert from "node:assert/strict";
import { type Feature, LARGE_BYTES, SMALL_BYTES, until, valueFor } from "./feature.ts";

const SETTINGS = 100;
const DOCUMENTS = 10;

const textOf = (data: Uint8Array | null | undefined): string => Buffer.from(data ?? []).toString();

/** The features that cache, publish and count. */
export const DATA_FEATURES: readonly Feature[] = [
  {
    name: "caches",
    uses: ["TreeCache", "ChildrenCache", "NodeCache"],
    async start({ recipes: { TreeCache, ChildrenCache, NodeCache }, zk, id, resources }) {
      const fill = (parent: string, length: number, bytes: number): Promise<unknown> =>
        Promise.all(
          Array.from({ length }, (_, at) =>
            zk.createIfAbsent(`${parent}/n${at}`, { data: "x".repeat(bytes), parents: true }),
          ),
        );
      if ((await zk.exists("/content")) === null) {
        await fill("/content/settings", SETTINGS, SMALL_BYTES);
        await fill("/content/documents", DOCUMENTS, LARGE_BYTES);
      }
      const path = `/content/settings/${id}`;
      const tree = resources.use(await new TreeCache(zk, "/content").start());
      const settings = resources.use(await new ChildrenCache(zk, "/content/settings").start());
      const own = resources.use(await new NodeCache(zk, path).start());
      return async (round) => {
        const value = valueFor(round);
        await zk.put(path, value, { mode: "ephemeral" });
        const nodes = () => [tree.get(path), settings.get(id), own.current];
        await until(() => nodes().every((node) => textOf(node?.data) === value));
      };
    },
  },
  {
    name: "configuration",
    uses: ["liveConfig"],
    async start({ recipes: { liveConfig }, zk, id, resources }) {
      const path = `/config/${id}`;
      const config = resources.use(await liveConfig(zk, path, { default: { banner: "" } }));
      return async (round) => {
        await zk.putJson(path, { banner: valueFor(round) }, { mode: "ephemeral", parents: true });
        await until(() => config.value.banner === valueFor(round));
      };
    },
  },
  {
    name: "shared values",
    uses: ["SharedValue", "Counter", "AtomicLong", "UniqueIds"],
    async start({ recipes: { SharedValue, Counter, AtomicLong, UniqueIds, textCodec }, zk, resources }) {
      const motto = resources.use(new SharedValue(zk, "/values/motto", "", textCodec));
      let seenVersion = -1;
      await motto.watch(({ version }) => {
        seenVersion = version;
      });
      const counter = new Counter(zk, "/values/visits");
      const total = new AtomicLong(zk, "/values/total");
      const ids = new UniqueIds(zk, "/values/ids", { blockSize: 5 });
      return async (round) => {
        const { version } = await motto.set(valueFor(round));
        await Promise.all([
          counter.add(1),
          total.increment(),
          ids.next(),
          until(() => seenVersion >= version),
        ]);
      };
    },
  },
  {
    name: "membership",
    uses: ["GroupMember", "Party", "PersistentNode", "PersistentTtlNode"],
    async start({ recipes: { GroupMember, Party, PersistentNode, PersistentTtlNode }, zk, id, resources }) {
      const member = resources.use(await new GroupMember(zk, "/group", id).start());
      const party = resources.use(await new Party(zk, "/party", { identifier: id }).join());
      const status = resources.use(await new PersistentNode(zk, `/status/${id}`).start());
      resources.use(await new PersistentTtlNode(zk, `/alive/${id}`, { ttlMs: 120_000 }).start());
      return async (round) => {
        const payload = `round ${round}`;
        await Promise.all([member.setPayload(payload), status.setData(valueFor(round))]);
        await until(() => textOf(member.members().get(id)) === payload);
        assert((await party.members()).includes(id));
      };
    },
  },
  {
    name: "discovery",
    uses: ["ServiceDiscovery", "DubboRegistry"],
    async start({ recipes: { ServiceDiscovery, DubboRegistry }, zk, id, resources }) {
      const discovery = resources.use(await new ServiceDiscovery(zk, "/services").start());
      const registration = resources.use(
        await discovery.register({ name: "shop", id, address: id, port: 80 }),
      );
      const dubbo = new DubboRegistry(zk);
      const url = `dubbo://${id}:20880/shop.Orders`;
      resources.use(await dubbo.register("shop.Orders", "providers", url));
      const providers = resources.use(await dubbo.follow("shop.Orders", "providers"));
      return async (round) => {
        await registration.update({ payload: round });
        await until(() => discovery.instances("shop").some((it) => it.id === id && it.payload === round));
        assert(providers.urls().includes(url));
      };
    },
  },
];
