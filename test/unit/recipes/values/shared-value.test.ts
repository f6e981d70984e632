import { expect, test, vi } from "vitest";
import { ConnectionError } from "../../../../src/client/errors.ts";
import { SET_IF_UNCHANGED } from "../../../../src/protocol/children-scan.ts";
import { jsonCodec, textCodec } from "../../../../src/recipes/shared/codecs.ts";
import { textOf, utf8 } from "../../../../src/recipes/shared/znode-path.ts";
import { AtomicLong } from "../../../../src/recipes/values/atomic-long.ts";
import { Counter } from "../../../../src/recipes/values/counter.ts";
import { SharedValue } from "../../../../src/recipes/values/shared-value.ts";
import { UniqueIds, uniqueName, WorkerIds } from "../../../../src/recipes/values/unique-ids.ts";
import { beforeCall } from "../../../support/clients/before-call.ts";
import { advance, instantServer, valueOrError } from "../../../support/recipes/instant-server.ts";

test("an empty znode has the initial value, unless an empty value was written", async () => {
  const { zk } = await instantServer();
  await zk.create("/v", { data: "" });
  const value = new SharedValue(zk, "/v", "initial", textCodec);
  expect(await value.get()).toEqual({ value: "initial", version: 0 });
  await value.set("");
  expect([await value.get(), await new Counter(zk, "/v", { initial: 7 }).get()]).toEqual([
    { value: "", version: 1 },
    7,
  ]);
  await zk.set("/v", null);
  expect(await value.get()).toEqual({ value: "initial", version: 2 });
});

test("the initial and the written bytes are copied", async () => {
  const { zk } = await instantServer();
  const data = utf8("a");
  const value = new SharedValue(zk, "/v", data);
  data.set(utf8("b"));
  expect(textOf((await value.get()).value)).toBe("a");
  await Promise.all([value.set(data), data.fill(0)]);
  expect(textOf((await value.get()).value)).toBe("b");
});

test.each([
  ["unchanged", true],
  ["replaced", false],
  ["changed", expect.objectContaining({ outcome: "unknown" })],
])("an interrupted trySet finds its znode %s", async (state, expected) => {
  const { zk, other } = await instantServer();
  const value = new SharedValue(zk, "/v", "a", textCodec);
  await value.get();
  beforeCall(zk, "set", "", async () => {
    if (state === "replaced") await other.delete("/v").then(() => other.create("/v"));
    if (state === "changed") await other.set("/v", "c");
    throw new ConnectionError("lost", "broke", { outcome: "unknown" });
  });
  expect(await valueOrError(value.trySet("b", 0))).toEqual(expected);
});

test("a compareAndSet whose reply is lost does not take a recreated znode for a failure", async () => {
  const { zk, other } = await instantServer();
  const long = new AtomicLong(zk, "/v");
  beforeCall(zk, SET_IF_UNCHANGED, "", async () => {
    await other.delete("/v");
    await new AtomicLong(other, "/v", { initial: 9n }).get();
    throw new ConnectionError("lost", "broke", { outcome: "unknown" });
  });
  expect(await valueOrError(long.compareAndSet(0n, 5n))).toMatchObject({ outcome: "unknown" });
});

test("a watch reports each write once, through outages, invalid data and a deletion", async () => {
  const { zk, other, link } = await instantServer();
  const [seen, onError] = [[] as unknown[], vi.fn()];
  const shared = new SharedValue(zk, "/v", 1, { codec: jsonCodec<number>(), onError });
  await shared.watch(({ value }) => seen.push(value));
  for (const step of [
    link.cut,
    link.heal,
    () => other.set("/v", "{"),
    () => other.delete("/v"),
    () => other.create("/v", { data: "2" }),
    () => shared.close(),
    () => other.set("/v", "3"),
  ]) {
    await step();
    await advance();
  }
  expect([seen, onError.mock.calls.length]).toEqual([[1, 2], 1]);
});

test.each([
  ["kazoo", 2 ** 53, 1, "exactly"],
  ["kazoo", 1e308, 1e308, "exactly"],
  ["curator", 2 ** 31 - 1, 1, "32-bit"],
  ["curator", -(2 ** 31), -1, "32-bit"],
  ["curator", 0, 0.5, "32-bit"],
] as const)("a %s counter rejects %d + %d", async (layout, initial, step, message) => {
  const { zk } = await instantServer();
  const counter = new Counter(zk, "/v", { layout, initial });
  await expect(counter.add(step)).rejects.toThrow(message);
  expect(await counter.get()).toBe(initial);
});

test.each([
  ["kazoo", "curator"],
  ["curator", "kazoo"],
] as const)("a %s counter cannot be read as %s", async (written, layout) => {
  const { zk } = await instantServer();
  await new Counter(zk, "/v", { layout: written }).set(12_345);
  await expect(new Counter(zk, "/v", { layout }).get()).rejects.toThrow("other layout");
});

test.each([
  [0n, true, 5n],
  [1n, false, 1n],
])("compareAndSet compares again after a rival has written %s", async (written, isSet, value) => {
  const { zk, other } = await instantServer();
  const long = new AtomicLong(zk, "/v");
  beforeCall(zk, SET_IF_UNCHANGED, "", () => new AtomicLong(other, "/v").set(written));
  expect([await long.compareAndSet(0n, 5n), await long.update((old) => -old)]).toEqual([
    isSet,
    { before: value, after: -value },
  ]);
});

test("more callers than a block has ids reserve further blocks", async () => {
  const { zk, other } = await instantServer();
  const ids = new UniqueIds(zk, "/v", { blockSize: 2 });
  expect(await Promise.all([ids.next(), ids.next(), ids.next()])).toEqual([0n, 1n, 2n]);
  expect(await new UniqueIds(other, "/v").next()).toBe(4n);
});

test.each(["keep", "stop"] as const)(
  "worker ids and unique names follow onSuspended: %s",
  async (onSuspended) => {
    const { zk, link } = await instantServer();
    const holds = [
      (await new WorkerIds(zk, "/w", { onSuspended }).claim()).hold,
      await uniqueName(zk, "/n", "", { onSuspended }),
    ];
    link.cut();
    await advance();
    for (const { signal } of holds) expect(signal.aborted).toBe(onSuspended === "stop");
  },
);
