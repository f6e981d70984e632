import { beforeEach, describe, expect, it, test, vi } from "vitest";
import { restoreWatches, type WatchPaths } from "../../../../src/core/watch/set-watches.ts";
import { WatchManager } from "../../../../src/core/watch/watch-manager.ts";
import { WatchEventCode, WatcherType } from "../../../../src/core/watch/watch-types.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";
import { apply, createBody, deleteBody, newTree, setDataBody } from "../../../support/data/tree.ts";
import { override } from "../../../support/override.ts";

const NAME = new Map<number, string>(Object.entries(WatchEventCode).map(([name, type]) => [type, name]));
const NONE: WatchPaths = { data: [], exist: [], child: [], persistent: [], persistentRecursive: [] };

describe("setWatches (client-protocol 5.8)", () => {
  let tree: ReturnType<typeof newTree>;
  let watches: WatchManager;

  beforeEach(() => {
    tree = newTree();
    watches = new WatchManager(() => expect.fail("nothing is triggered here"));
    apply(tree, 1, createBody("/a"));
    apply(tree, 2, createBody("/a/b"));
  });

  function reconnect(relativeZxid: number, paths: Partial<WatchPaths>): string[] {
    const reported: string[] = [];
    Array.from(
      restoreWatches(tree, watches, 7, relativeZxid as Zxid, { ...NONE, ...paths }, (type, path) =>
        reported.push(`${NAME.get(type)} ${path}`),
      ),
    );
    return reported;
  }
  const has = (path: string, type: WatcherType) => watches.contains(7, path, type);

  it("fires immediately for changed or deleted data, and sets the other watches again (edge case 40)", () => {
    apply(tree, 3, setDataBody("/a", null, 1));
    expect(reconnect(2, { data: ["/a", "/gone", "/a/b"] })).toEqual([
      "NodeDataChanged /a",
      "NodeDeleted /gone",
    ]);
    expect(has("/a", WatcherType.data)).toBe(false);
    expect(has("/gone", WatcherType.any)).toBe(false);
    expect(has("/a/b", WatcherType.data)).toBe(true);
  });

  it("treats mzxid = relativeZxid as already seen", () => {
    expect(reconnect(2, { data: ["/a/b"] })).toEqual([]);
    expect(reconnect(1, { data: ["/a/b"] })).toEqual(["NodeDataChanged /a/b"]);
  });

  it("sends NodeDataChanged for a znode that was deleted and recreated (edge case 41)", () => {
    apply(tree, 3, deleteBody("/a/b"));
    apply(tree, 4, createBody("/a/b"));
    expect(reconnect(2, { data: ["/a/b"] })).toEqual(["NodeDataChanged /a/b"]);
  });

  it("fires immediately for a znode that now exists, and watches one that does not", () => {
    expect(reconnect(99, { exist: ["/a", "/none"] })).toEqual(["NodeCreated /a"]);
    expect(has("/none", WatcherType.data)).toBe(true);
    expect(has("/a", WatcherType.any)).toBe(false);
  });

  it("fires child watches by pzxid: for a child's deletion, but not for its data (edge case 41)", () => {
    apply(tree, 3, setDataBody("/a/b", null, 1));
    expect(reconnect(2, { child: ["/a", "/gone"] })).toEqual(["NodeDeleted /gone"]);
    expect(has("/a", WatcherType.children)).toBe(true);
    apply(tree, 4, deleteBody("/a/b"));
    expect(reconnect(2, { child: ["/a"] })).toEqual(["NodeChildrenChanged /a"]);
  });

  it("fires in the order data, exist, child, each in list order", () => {
    const reported = reconnect(0, { child: ["/x", "/a"], exist: ["/a/b", "/a"], data: ["/y", "/a"] });
    expect(reported).toEqual([
      "NodeDeleted /y",
      "NodeDataChanged /a",
      "NodeCreated /a/b",
      "NodeCreated /a",
      "NodeDeleted /x",
      "NodeChildrenChanged /a",
    ]);
  });

  it("sets persistent watches without any event (edge case 42)", () => {
    apply(tree, 3, setDataBody("/a", null, 1));
    expect(reconnect(0, { persistent: ["/a", "/none"], persistentRecursive: ["/a", "/other"] })).toEqual([]);
    for (const path of ["/a", "/none"]) expect(has(path, WatcherType.persistent)).toBe(true);
    for (const path of ["/a", "/other"]) expect(has(path, WatcherType.persistentRecursive)).toBe(true);
    expect(watches.watchCount).toBe(2 + 3);
  });

  it("does nothing with empty lists", () => {
    expect(reconnect(0, {})).toEqual([]);
    expect(watches.watchCount).toBe(0);
  });
});

test.each([
  [5, 0, 2],
  [5, 4, 2],
  [5, 5, 0],
  [4, 9, 2],
  [5, undefined, 0],
])(
  "a client that has seen txn %i, with events hidden since %s, gets %i events of txn 5",
  (seen, hidden, count) => {
    const tree = override(newTree(), { lookup: () => 0, mzxid: () => 5, pzxid: () => 5 });
    const paths = { data: ["/a"], exist: [], child: ["/a"], persistent: [], persistentRecursive: [] };
    const emit = vi.fn();
    const watches = new WatchManager(() => {});
    Array.from(restoreWatches(tree, watches, 1, seen as Zxid, paths, emit, () => hidden as Zxid));
    expect([emit.mock.calls.length, watches.watchCount]).toEqual([count, 2 - count]);
  },
);
