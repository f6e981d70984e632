import { once } from "node:events";
import { describe, expect, it } from "vitest";
import { type Client, MisuseError, Perms } from "../../../src/client/index.ts";
import {
  AtomicLong,
  Counter,
  DubboRegistry,
  GroupMember,
  LeaderLatch,
  Lease,
  Lock,
  Party,
  PersistentNode,
  PersistentTtlNode,
  Queue,
  ServiceDiscovery,
  SetPartitioner,
  SharedValue,
  type ValueCodec,
} from "../../../src/recipes/index.ts";
import { eventually, RecipeWorld } from "../../support/servers/recipe-world.ts";

const JSON_TEXT: ValueCodec<unknown> = {
  encode: (value) => new TextEncoder().encode(JSON.stringify(value)),
  decode: (data) => JSON.parse(new TextDecoder().decode(data)),
};

it("the results of user callbacks are validated before they are used", async () => {
  await using world = await RecipeWorld.start();
  const zk = await world.client();
  const returns = (value: unknown) => () => value as never;
  await expect(new AtomicLong(zk, "/n").update(returns(5))).rejects.toThrow(
    new MisuseError("AtomicLong.update: what `change` returns must be a bigint such as 1n, not a number (5)"),
  );
  const value = new SharedValue<unknown>(zk, "/v", 1, JSON_TEXT);
  await expect(value.update(returns(Promise.resolve(2)))).rejects.toThrow("must be the value, not a Promise");
  expect(await value.get()).toMatchObject({ value: 1 });
  const lease = new Lease(zk, "/lease", { holder: "h", durationMs: 1000, wallClock: returns(undefined) });
  await expect(lease.obtain()).rejects.toThrow("what `wallClock` returns must be a number, not undefined");
  const options = { items: ["a"], settleMs: 0, partition: returns("a") };
  await using set = new SetPartitioner(zk, "/set", options).start();
  await expect(set.acquired()).rejects.toThrow("what `partition` returns must be an array of strings");
});

it("a recipe copies its bytes during the call, so the program may transfer them at once", async () => {
  await using world = await RecipeWorld.start();
  const zk = await world.client();
  /** Calls with bytes whose buffer is detached as soon as the call returns. */
  const withDetachedBuffer = <T>(call: (data: Uint8Array) => T): T => {
    const data = new Uint8Array([1, 2, 3]);
    const result = call(data);
    structuredClone(data, { transfer: [data.buffer] });
    return result;
  };
  const inside = async (path: string) => [...(await zk.get(path)).data!];
  await using node = await withDetachedBuffer((data) => new PersistentNode(zk, "/node", { data })).start();
  expect(await inside("/node")).toEqual([1, 2, 3]);
  await zk.set("/node", "");
  await withDetachedBuffer((data) => node.setData(data));
  expect(await inside("/node")).toEqual([1, 2, 3]);
  await using _hold = await withDetachedBuffer((data) => new Lock(zk, "/lock", { data })).acquire();
  const { children } = await zk.children("/lock");
  expect(await inside(`/lock/${children[0]}`)).toEqual([1, 2, 3]);
  const queue = new Queue(zk, "/queue", { layout: "kazoo" });
  await withDetachedBuffer((data) => queue.put(data));
  expect([...(await queue.take())]).toEqual([1, 2, 3]);
  const value = withDetachedBuffer((data) => new SharedValue(zk, "/value", data));
  expect([...(await value.get()).value]).toEqual([1, 2, 3]);
  await withDetachedBuffer((data) => value.set(data));
  expect(await inside("/value")).toEqual([1, 2, 3]);
  await withDetachedBuffer((data) => zk.createAll("/a/b/c", { data }));
  expect(await inside("/a/b/c")).toEqual([1, 2, 3]);
});

describe("a watched value", () => {
  it("is delivered once per change to each listener", async () => {
    await using world = await RecipeWorld.start();
    const [one, two] = await Promise.all([world.faulty(), world.client()]);
    await using value = new SharedValue<unknown>(one, "/v", 0, JSON_TEXT);
    const [first, second]: unknown[][] = [[], []];
    await Promise.all([
      value.watch((now) => first!.push(now.value)),
      value.watch((now) => second!.push(now.value)),
    ]);
    const stopped: unknown[] = [];
    const stop = await value.watch((now) => stopped.push(now.value));
    await stop();
    const other = new SharedValue<unknown>(two, "/v", 0, JSON_TEXT);
    for (let i = 1; i <= 3; i++) {
      await other.set(i);
      await eventually(() => first!.at(-1) === i && second!.at(-1) === i);
      // The event caused by a reconnect is not a change.
      const suspended = one.when("suspended");
      world.proxy.cut();
      await suspended;
      await one.when("connected");
    }
    expect(stopped).toEqual([0]);
    expect([first, second]).toEqual([
      [0, 1, 2, 3],
      [0, 1, 2, 3],
    ]);
  });

  it("that cannot be decoded is reported, and the next one is delivered", async () => {
    await using world = await RecipeWorld.start();
    const zk = await world.client();
    await using value = new SharedValue<unknown>(zk, "/v", 0, JSON_TEXT);
    const seen: unknown[] = [];
    const errors: unknown[] = [];
    await value.watch((now) => seen.push(now.value), { onError: (error) => errors.push(error) });
    await zk.set("/v", "{not json");
    await eventually(() => errors.length > 0);
    expect(errors).toEqual([expect.any(SyntaxError)]);
    await expect(value.watch(() => {})).rejects.toThrow(SyntaxError);
    await zk.set("/v", "7");
    await eventually(() => seen.includes(7));
    expect(seen).toEqual([0, 7]);
    expect(errors).toHaveLength(1);
  });

  it("becomes a process warning if there is no error listener", async () => {
    await using world = await RecipeWorld.start();
    const zk = await world.client();
    await using value = new SharedValue<unknown>(zk, "/v", 0, JSON_TEXT);
    await value.watch(() => {});
    const warned = once(process, "warning");
    await zk.set("/v", "{not json");
    expect((await warned)[0].message).toMatch(/^watching \/v: .*JSON/);
  });
});

/** From now on nobody may create anything below `path`. */
async function close(zk: Client, path: string): Promise<void> {
  const perms = Perms.read | Perms.delete | Perms.admin;
  await zk.setAcl(path, [{ perms, id: { scheme: "world", id: "anyone" } }]);
}

type Start = (zk: Client, onError: (error: unknown) => void) => Promise<AsyncDisposable>;

describe("a znode that can no longer be maintained is reported", () => {
  const recipes: [string, string, Start][] = [
    ["persistent node", "/r", (zk, onError) => new PersistentNode(zk, "/r/n", { onError }).start()],
    ["party", "/r", (zk, onError) => new Party(zk, "/r", { onError }).join()],
    ["group member", "/r", (zk, onError) => new GroupMember(zk, "/r", "one", { onError }).start()],
    [
      "service",
      "/r/web",
      async (zk, onError) => {
        const discovery = new ServiceDiscovery(zk, "/r", { onError });
        await discovery.register({ name: "web", address: "10.0.0.1" });
        return discovery;
      },
    ],
    [
      "Dubbo provider",
      "/dubbo/Greeter/providers",
      (zk, onError) =>
        new DubboRegistry(zk, "/dubbo", { onError }).register("Greeter", "providers", "dubbo://a"),
    ],
    [
      "leader latch",
      "/r",
      async (zk, onError) => {
        const latch = new LeaderLatch(zk, "/r", { onError }).start();
        await latch.lead();
        return latch;
      },
    ],
    [
      "set partitioner",
      "/r/party",
      async (zk, onError) => {
        const partitioner = new SetPartitioner(zk, "/r", { items: ["a"], settleMs: 5, onError }).start();
        await partitioner.acquired();
        return partitioner;
      },
    ],
    ["TTL node", "/r", (zk, onError) => new PersistentTtlNode(zk, "/r", { ttlMs: 60, onError }).start()],
  ];

  it.each(recipes)("%s", async (_, parent, start) => {
    await using world = await RecipeWorld.start();
    const [zk, other] = await Promise.all([world.client(), world.client()]);
    const errors: unknown[] = [];
    await using _kept = await start(zk, (error) => errors.push(error));
    await close(other, parent);
    const { children } = await other.children(parent);
    for (const name of children) await other.delete(`${parent}/${name}`);
    await eventually(() => errors.length > 0);
    expect(errors[0]).toMatchObject({ code: "NOAUTH" });
  });

  it("also after a call has given up waiting for it", async () => {
    await using world = await RecipeWorld.start();
    const [zk, other] = await Promise.all([world.client(), world.client()]);
    await other.createAll("/r/n", { mode: "ephemeral" });
    await close(other, "/r");
    const errors: unknown[] = [];
    await using node = new PersistentNode(zk, "/r/n", { onError: (error) => errors.push(error) });
    const abort = new AbortController();
    const started = node.start({ signal: abort.signal });
    abort.abort();
    await expect(started).rejects.toMatchObject({ name: "AbortError" });
    await other.delete("/r/n");
    await eventually(() => errors.length > 0);
    expect(errors).toMatchObject([{ code: "NOAUTH" }]);
  });
});

it("closing the client is not an error for its recipes", async () => {
  await using world = await RecipeWorld.start();
  const zk = await world.client();
  const onError = (error: unknown): void => expect.unreachable(String(error));
  await using latch = new LeaderLatch(zk, "/latch", { onError }).start();
  await latch.lead();
  await new PersistentNode(zk, "/n", { onError }).start();
  await new Counter(zk, "/c").get();
  await new SharedValue(zk, "/c", new Uint8Array(0)).watch(() => {}, { onError });
  await zk.close();
  await expect(latch.lead()).rejects.toThrow(/closed/);
});

it("a name that is not an encoded URL is shown unchanged", async () => {
  await using world = await RecipeWorld.start();
  const zk = await world.client();
  await zk.createAll("/dubbo/Greeter/providers/100%");
  await using providers = await new DubboRegistry(zk).follow("Greeter", "providers");
  expect(providers.urls()).toEqual(["100%"]);
});
