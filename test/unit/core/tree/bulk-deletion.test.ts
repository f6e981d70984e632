import { expect, test } from "vitest";
import { CACHED_CHILDREN_MIN } from "../../../../src/core/tree/child-lists.ts";
import { COUNTED_DESCENDANTS_MIN } from "../../../../src/core/tree/descendant-counts.ts";
import { BULK_DELETION_MIN } from "../../../../src/core/tree/observed-rows.ts";
import { WatchManager } from "../../../../src/core/watch/watch-manager.ts";
import { JuteReader } from "../../../../src/protocol/jute-reader.ts";
import { JuteWriter } from "../../../../src/protocol/jute-writer.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import type { TxnBody } from "../../../../src/protocol/txn.ts";
import { streamOf } from "../../../support/data/snapshot-stream.ts";
import { apply, createBody, digestFromScratch, newTree, session } from "../../../support/data/tree.ts";

function start(paths: readonly string[], parents: readonly string[]) {
  const tree = newTree();
  const notified: number[] = [];
  const watches = new WatchManager((id) => void notified.push(id));
  const sink = Object.assign(watches, { watched: watches });
  const commit = (body: TxnBody) =>
    apply(tree, tree.lastProcessedZxid + 1, body, { sink, session: session(1) });
  for (const path of parents) commit(createBody(path));
  for (const path of paths) commit(createBody(path, null, { ephemeral: true }));
  const close = (paths2Delete: string[] | null = null) => commit({ type: OpCode.closeSession, paths2Delete });
  return { tree, watches, notified, commit, close };
}

const below = (parent: string, length = BULK_DELETION_MIN) =>
  Array.from({ length }, (_, at) => `${parent}/n${at}`);

test.each(["/", "/a"])(
  "a recursive watch on the ancestor %s sees every ephemeral of a large session go",
  (top) => {
    const { watches, notified, close } = start(below("/a/b/c"), ["/a", "/a/b", "/a/b/c"]);
    watches.addRecursive(1, top);
    close();
    expect(notified).toHaveLength(BULK_DELETION_MIN);
  },
);

test("a listed path is deleted although the list is as long as the session's own", () => {
  const paths = below("/a");
  const { tree, close } = start(paths, ["/a", "/a/other"]);
  close(paths.with(-1, "/a/other"));
  expect(tree.childNames(tree.lookup("/a"))).toEqual([]);
});

test("a quota and a counter on one ephemeral follow the end of its large session", () => {
  const quota = "/zookeeper/quota/n7";
  const { tree, close } = start(below(""), [quota, `${quota}/zookeeper_limits`, `${quota}/zookeeper_stats`]);
  expect(tree.ephemeralsBySubtree.count("/n9")).toBe(1);
  close();
  expect(tree.ephemeralsBySubtree.count("/n9")).toBe(0);
  expect(Buffer.from(tree.data(tree.lookup(`${quota}/zookeeper_stats`))!).toString()).toBe("count=0,bytes=0");
});

test("an ephemeral that a lookup has passed through is not found after its session", () => {
  const { tree, close } = start(below("/a"), ["/a"]);
  tree.lookup("/a/n7/missing");
  close();
  expect(tree.lookup("/a/n7")).toBe(-1);
});

test("the counts of nested large subtrees all follow a change", () => {
  const count = COUNTED_DESCENDANTS_MIN;
  const { tree, commit, close } = start(below("/a/b", count), ["/a", "/a/b"]);
  const counts = () => ["/a", "/a/b"].map((path) => tree.countDescendants(tree.lookup(path)));
  counts();
  commit(createBody("/a/b/new"));
  expect(counts()).toEqual([count + 2, count + 1]);
  close();
  expect(counts()).toEqual([2, 1]);
});

test.each([1, BULK_DELETION_MIN, CACHED_CHILDREN_MIN])(
  "a large list of children that was read before loses the %i ephemerals of a session",
  (count) => {
    const paths = below("/a", 2 * CACHED_CHILDREN_MIN);
    // The list is cached in parts, so the ephemerals are spread over all of it.
    const isEphemeral = (at: number): boolean => at % (paths.length / count) === 0;
    const kept = paths.filter((_, at) => !isEphemeral(at));
    const { tree, commit, close } = start([], ["/a"]);
    for (const [at, path] of paths.entries()) commit(createBody(path, null, { ephemeral: isEphemeral(at) }));
    const listed = (): string[] => {
      const writer = new JuteWriter(64);
      tree.writeChildNames(tree.lookup("/a"), writer);
      const reader = new JuteReader(writer.bytes());
      return Array.from({ length: reader.readInt() }, () => `/a/${reader.readString()}`).sort();
    };
    expect(listed()).toEqual(paths.toSorted());
    close();
    expect(listed()).toEqual(kept.toSorted());
  },
);

test.each(["/a", "/zookeeper/quota"])(
  "counts follow a session whose ephemerals alternate between %s and another parent",
  (top) => {
    const paths = ["/single", ...below(top).flatMap((path, at) => [path, `/b/n${at}`])];
    const { tree, close } = start(paths, ["/a", "/b"]);
    const counts = () => ["/", top, "/b"].map((path) => tree.ephemeralsBySubtree.count(path));
    expect(counts()).toEqual([paths.length, BULK_DELETION_MIN, BULK_DELETION_MIN]);
    close();
    expect([counts(), tree.treeDigest().key]).toEqual([[0, 0, 0], digestFromScratch(tree).key]);
  },
);

test("counts follow a session that returns to an earlier parent", () => {
  const { tree, close } = start(below("/a").toSpliced(100, 0, "/other"), ["/a"]);
  tree.ephemeralsBySubtree.count("/a");
  close();
  expect(tree.ephemeralsBySubtree.count("/a")).toBe(0);
});

test("an ephemeral quota ends with its large session", () => {
  const quota = "/zookeeper/quota/a";
  const { tree, close } = start([...below(quota), `${quota}/zookeeper_limits`], [quota]);
  close();
  expect([...tree.quota.prefixes]).toEqual([]);
});

test("all snapshots in progress pass the deleted ephemerals, also after one was abandoned", () => {
  const { tree, commit, close } = start(below("/a"), ["/a", "/b"]);
  commit(createBody("/a/kept"));
  const walks = [2000, 4000, 6000].map((size) => {
    const [source, out] = [tree.snapshotSource([]), new JuteWriter()];
    source.writeNext(out, size);
    return source;
  });
  walks.shift()!.abandon();
  close();
  for (const source of walks)
    expect(
      Buffer.from(streamOf(source))
        .toString("latin1")
        .match(/\/[ab][/\w]*/g),
    ).toEqual(["/a/kept", "/b"]);
});
