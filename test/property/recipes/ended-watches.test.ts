// Other code of the program can end a recipe's watch, or make its reads too large.
import { expect } from "vitest";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { contentsOf } from "../../support/recipes/actor.ts";
import { type Process, resultOf, scenario, within } from "../../support/recipes/scenario.ts";

const P = "/recipe";

scenario("caches and watched values recover from removeWatches", async (a, b) => {
  await b.zk.create(P, { data: "1" });
  const cache = await new a.recipes.TreeCache(a.zk, P).start();
  const config = await a.recipes.liveConfig(a.zk, P);
  const seen: number[] = [];
  await new a.recipes.SharedValue(a.zk, P, 0, a.recipes.jsonCodec<number>()).watch(({ value }) =>
    seen.push(value),
  );
  for (const value of ["2", "3"]) {
    // The write comes before the new watch.
    await Promise.all([a.zk.removeWatches(P), a.zk.set(P, value)]);
    await a.sleep(100);
    expect([config.value, seen.at(-1)]).toEqual([Number(value), Number(value)]);
  }
  await b.zk.create(`${P}/child`);
  await a.sleep(100);
  expect([contentsOf(cache.nodes()), a.reports]).toEqual([{ [P]: "3", [`${P}/child`]: "" }, []]);
});

scenario("a worker notices delayed jobs after removeWatches", async (a, b) => {
  const producer = new b.recipes.WorkerQueue<string>(b.zk, P);
  await producer.put("first", { delayMs: 1 });
  const handled: string[] = [];
  new a.recipes.WorkerQueue<string>(a.zk, P).work((job) => handled.push(job));
  await a.sleep(1000);
  await a.zk.removeWatches(`${P}/delayed`);
  await producer.put("second", { delayMs: 1 });
  await a.sleep(1000);
  expect(handled).toEqual(["first", "second"]);
});

scenario("a cache whose view is closed stops with a warning", async (a) => {
  await a.zk.create(P);
  const view = a.zk.namespace(P);
  const errors: unknown[] = [];
  await new a.recipes.TreeCache(view, "/", { onError: (error) => errors.push(error) }).start();
  await view.close();
  await a.sleep(100);
  expect([errors, a.reports.map(String)]).toEqual([[], [expect.stringContaining("no longer updated")]]);
  expect(await a.zk.checkWatches(P)).toBe(false);
});

scenario("no recipe adds a plain watch where a cache has a recursive one", async (a) => {
  const modes: number[] = [];
  a.route.onRequest = (frame) => {
    if (frame.readInt32BE(4) === OpCode.addWatch) modes.push(frame.readInt32BE(frame.length - 4));
    return undefined;
  };
  const tree = await new a.recipes.TreeCache(a.zk, P).start();
  const node = await new a.recipes.NodeCache(a.zk, P).start();
  const value = new a.recipes.SharedValue(a.zk, P, new Uint8Array(0));
  await value.watch(() => {});
  await a.zk.create(`${P}/child`);
  await a.sleep(100);
  expect([tree.size, node.current?.path]).toEqual([2, P]);
  await Promise.all([tree, node, value].map((each) => each.close()));
  await new a.recipes.NodeCache(a.zk, P).start();
  expect(modes).toEqual([1, 1, 1, 0]);
});

const SMALL_REPLIES = { replyBytesMax: 1024 };
const LARGE = "1".repeat(2000);

function countLosses({ zk }: Process): () => number {
  let losses = 0;
  zk.on("state", (state) => void (losses += Number(state === "suspended")));
  return () => losses;
}

scenario(
  "a take whose listing is too large rejects, and the read behind it is repeated",
  async (a, b) => {
    const producer = new b.recipes.Queue(b.zk, P);
    await Promise.all(Array.from({ length: 200 }, () => producer.put("item")));
    await a.zk.when("connected");
    const losses = countLosses(a);
    const taken = new a.recipes.Queue(a.zk, P).take().catch((error) => error);
    await a.sleep(0);
    expect(await within(a, 5000, new a.recipes.Counter(a.zk, "/count").get())).toBe("ok");
    expect(await taken).toMatchObject({ kind: "lost", retryable: false, message: /replyBytesMax/ });
    expect(losses()).toBe(1);
  },
  SMALL_REPLIES,
);

scenario(
  "a cache and a watch whose value is too large warn, pause, and recover once it fits",
  async (a, b) => {
    const errors: unknown[] = [];
    const options = { onError: (error: unknown) => errors.push(error) };
    await b.zk.create(P, { data: "1" });
    const config = await a.recipes.liveConfig(a.zk, P, options);
    const seen: number[] = [];
    const shared = new a.recipes.SharedValue(a.zk, P, 0, {
      codec: a.recipes.jsonCodec<number>(),
      ...options,
    });
    await shared.watch(({ value }) => seen.push(value));
    const losses = countLosses(a);
    await b.zk.set(P, LARGE);
    await a.sleep(30_000);
    expect([a.reports.length, losses()]).toEqual([2, 2]);
    await b.zk.set(P, "2");
    await a.sleep(60_000);
    expect([config.value, seen, errors, losses()]).toEqual([2, [1, 2], [], 2]);
  },
  SMALL_REPLIES,
);

scenario(
  "an update of a value that is too large rejects",
  async (a, b) => {
    await b.zk.create(P, { data: LARGE });
    expect(await resultOf(a.zk.updateJson(P, () => 1))).toBe("ConnectionError not-applied");
  },
  SMALL_REPLIES,
);
