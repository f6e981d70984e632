import { expect, test } from "vitest";
import { op } from "../../../../src/client/index.ts";
import {
  partition,
  SetPartitioner,
  type SetPartitionerOptions,
} from "../../../../src/recipes/partitions/set-partitioner.ts";
import { advance } from "../../../support/recipes/instant-server.ts";
import { observedServer } from "../../../support/recipes/instant-steps.ts";

async function start(options: Partial<SetPartitionerOptions> = {}, rivals: string[] = []) {
  const world = await observedServer();
  for (const name of rivals) await world.other.createAll(`/s/party/${name}`);
  const member = new SetPartitioner(world.zk, "/s", {
    items: [..."dcba"],
    identifier: "host-2",
    settleMs: 100,
    ...world.reports,
    ...options,
  }).start();
  await advance(100);
  return { ...world, member };
}

test("the default rule sorts copies of its arguments", () => {
  expect(partition("x", Object.freeze([..."yx"]), Object.freeze([..."dcba"]))).toEqual(["a", "c"]);
});

test("integers are dealt by value, and their texts by characters, as kazoo does", async () => {
  const numbers = [10, 9, 2, 1];
  expect(partition("x", [..."xy"], numbers)).toEqual(["1", "9"]);
  expect(partition("x", [..."xy"], numbers.map(String))).toEqual(["1", "2"]);
  expect((await start({ items: numbers }, ["z-host-3"])).member.current?.items).toEqual(["1", "9"]);
});

test.each([[[1, "a"]], [[1.5]]])("the items %j are rejected", async (items) => {
  await expect(start({ items: items as number[] })).rejects.toThrow("items[0] must be");
});

test.each([
  ["z-host-1", "bd"],
  ["0-host-3", "ac"],
  ["0-host-2", "bd"],
  ["z-host-2", "ac"],
])("beside the znode %s, host-2 gets %s", async (rival, items) => {
  expect((await start({}, [rival])).member.current?.items).toEqual([...items]);
});

test.each([
  ["0-host-2", []],
  ["z-host-2", ["host-2", "a", "a"]],
])("a custom rule sees the twin %s once, and only the first twin gets its result", async (rival, items) => {
  const { member } = await start({ partition: (_, members) => [...members, "a", "a"] }, [rival]);
  expect(member.current?.items).toEqual(items);
});

test.each(["a lost lock", "an exchanged member"])("%s starts a new round", async (cause) => {
  const { member, other } = await start({}, ["0-x"]);
  const { signal } = member.current!;
  if (cause === "a lost lock") await other.deleteAll("/s/locks/c");
  else await other.multi([op.delete("/s/party/0-x"), op.create("/s/party/0-y")]);
  await advance(500);
  expect([signal.aborted, member.current?.items]).toEqual([true, ["a", "c"]]);
});

test.each(["stop", "grace", "keep"] as const)(
  "a short outage follows onSuspended: %s",
  async (onSuspended) => {
    const { member, link } = await start({ onSuspended });
    const { signal } = member.current!;
    link.cut();
    await advance(100);
    await link.heal();
    expect(signal.aborted).toBe(onSuspended === "stop");
  },
);

test("a member whose rule fails leaves the group", async () => {
  const { paths, reports } = await start({ partition: () => 1 as never });
  expect([await paths("/s/party"), reports.onError.mock.calls.length]).toEqual([[], 1]);
});
