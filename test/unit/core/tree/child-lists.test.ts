import { expect, test } from "vitest";
import { CACHED_CHILDREN_MIN } from "../../../../src/core/tree/child-lists.ts";
import { ZnodeStore } from "../../../../src/core/tree/znode-store.ts";
import { JuteWriter } from "../../../../src/protocol/jute-writer.ts";

function start(count: number) {
  const store = new ZnodeStore();
  const names = new Map<number, string>();
  let next = 0;
  const add = () => {
    const name = `n${next++}`;
    names.set(store.addChild(store.root, name, 0, name.length), name);
  };
  const drop = (row: number) => {
    store.removeLeaf(row, names.get(row)!, 0, names.get(row)!.length);
    names.delete(row);
  };
  const check = () => {
    const [actual, expected] = [new JuteWriter(), new JuteWriter()];
    store.lists.write(store.root, actual);
    for (const name of names.values()) expected.writeString(name);
    expect([Buffer.compare(actual.bytes(), expected.bytes()), store.lists.bytes]).toEqual([
      0,
      expected.length,
    ]);
  };
  while (names.size < count) add();
  check();
  return { store, add, drop, check };
}

test("a queue that reuses its rows is listed correctly, and stays cached while it is read", () => {
  const { store, add, drop, check } = start(CACHED_CHILDREN_MIN + 10);
  for (let step = 1; step <= 300; step++) {
    drop(store.firstChild(store.root));
    add();
    expect(store.lists.has(store.root)).toBe(true);
    if (step % 5 === 0) check();
  }
});

test("a list that becomes short gives its memory back", () => {
  const { store, drop } = start(CACHED_CHILDREN_MIN);
  for (let count = 0; count < 2; count++) drop(store.firstChild(store.root));
  expect(store.lists.bytes).toBe(0);
});
