import { expect, test, vi } from "vitest";
import { QueueIndex } from "../../../../src/recipes/queues/queue-index.ts";
import { QueueReads } from "../../../../src/recipes/queues/queue-reads.ts";
import { Deadline } from "../../../../src/recipes/shared/deadline.ts";
import { idleClient } from "../../../support/clients/idle-client.ts";
import { statWith } from "../../../support/clients/replies.ts";
import { override } from "../../../support/override.ts";

const item = (sequence: number): string => `qn-${String(sequence).padStart(10, "0")}`;
const ITEMS = Array.from({ length: 100 }, (_, at) => item(at));
/** One child is not an item. */
const STAT = statWith({ czxid: 1, pzxid: 200, cversion: 101, numChildren: 101 });

/** Updates an index of ITEMS, after the queue has changed to `items`. */
async function update(changes: object, items = ITEMS, locked: string[] = []) {
  const sample = vi.fn(async (names: readonly string[]) => ({
    stat: { ...STAT, ...changes },
    locked: new Set(locked),
    existing: new Set(names.filter((name) => items.includes(name))),
  }));
  const index = new QueueIndex(
    override(new QueueReads(idleClient(), { items: "/q" }), { sample }),
    STAT,
    [...ITEMS],
    new Set(),
  );
  const result = await index.update(new Set(), new Deadline("take"));
  return { result, names: [...index.candidates()], reads: sample.mock.calls.length };
}

test("one read suffices while nothing was created or deleted", async () => {
  expect(await update({}, ITEMS, [item(0)])).toEqual({ result: "current", names: ITEMS.slice(1), reads: 1 });
});

test("a second read finds the deleted items and the new ones", async () => {
  const names = [...ITEMS.slice(10), item(101)];
  expect(await update({ cversion: 112, numChildren: 92 }, names)).toEqual({
    result: "current",
    names,
    reads: 2,
  });
});

test.each([
  ["the queue was created again", { czxid: 2 }],
  ["the data was rolled back", { pzxid: 199 }],
  ["a new item has an unknown name", { cversion: 102, numChildren: 102 }],
])("the index is stale if %s", async (_name, changes) => {
  expect((await update(changes)).result).toBe("stale");
});
