import { expect, test, vi } from "vitest";
import { IndexStore } from "../../../../src/history/index/index-store.ts";
import { ACL_KEY, keyOf, keysOfScope } from "../../../../src/history/index/keys.ts";
import type { Segment } from "../../../../src/history/index/log-index.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { DIGEST_VERSION, type TxnBody } from "../../../../src/protocol/txn.ts";
import { collect } from "../../../support/clients/action-world.ts";
import { createBody, logged, session } from "../../../support/data/tree.ts";
import { HistoryFixture } from "../../../support/history/history-fixture.ts";

const NAME = "index.log.1.16";
const large = (count: number) =>
  Array.from({ length: count }, (_, at) => logged(at + 1, createBody(`/${at}`, new Uint8Array(20_000))));

test("an unsaved index lasts as long as its log, however often it is replaced", async () => {
  const store = new IndexStore(new HistoryFixture());
  const index = Buffer.alloc(1 << 20);
  for (let times = 0; times < 200; times++) store.put("index.log.2.16", index);
  store.put(NAME, index);
  await store.prune(new Set(["log.1"]));
  expect(store.has(NAME)).toBe(true);
  await store.prune(new Set());
  expect(store.has(NAME)).toBe(false);
});

test.each([true, false])("only a store that saves (%s) removes files", async (savesIndex) => {
  const files = new HistoryFixture();
  files.disk.put(`/d/history/${NAME}`, Buffer.alloc(1));
  await new IndexStore({ ...files, savesIndex }).prune(new Set());
  expect(await files.disk.list("/d/history")).toEqual(savesIndex ? [] : [NAME]);
});

test("an index is not rebuilt from a log that has become shorter", async () => {
  const files = new HistoryFixture().log(large(3));
  const { index } = files.reader();
  const [segment] = await index.segments("log.1", false);
  await files.log(large(2)).disk.remove(`/d/history/${NAME}`);
  await expect(index.blocks(segment!, [keyOf("/2")])).rejects.toThrow("damaged");
});

test.each<[string[] | null, boolean]>([
  [[], true],
  [["/a"], false],
  [null, false],
])("a session end with the paths %j reveals the digest before it: %s", async (paths2Delete, isKnown) => {
  const body: TxnBody = { type: OpCode.closeSession, paths2Delete };
  const files = new HistoryFixture().log([
    { ...logged(1, body), digest: { version: DIGEST_VERSION, treeDigest: session(1) } },
  ]);
  const [segment] = await files.reader().index.segments("log.1", false);
  expect(segment!.digestBefore !== undefined).toBe(isKnown);
});

test("a selection looks up the ACL changes of the root instead of all txns", () => {
  const keys = keysOfScope({
    path: "/",
    depth: Infinity,
    selection: { ancestors: ["/"], tops: ["/a"], depth: 0 },
  });
  expect([ACL_KEY, keyOf("/")].map((key) => keys.includes(key))).toEqual([true, false]);
});

test("a segment of several slices has its first txn, ignores unknown digests, and leaves no file open", async () => {
  const digest = { version: DIGEST_VERSION + 1, treeDigest: session(1) };
  const files = new HistoryFixture().log(large(10).map((txn) => ({ ...txn, digest })));
  const openRead = files.disk.openRead.bind(files.disk);
  let open = 0;
  vi.spyOn(files.disk, "openRead").mockImplementation(async (path) => {
    const file = await openRead(path);
    open++;
    return Object.assign(file, { close: async () => void open-- });
  });
  const { index } = files.reader();
  const segments = await index.segments("log.1", false);
  expect(segments).toMatchObject([{ first: 1, last: 10 }]);
  expect(segments[0]!.digestAfter).toBeUndefined();
  await collect(index.read(segments[0]!, await index.blocks(segments[0]!, [keyOf("/2")])));
  await expect(collect(index.read({ ...segments[0]!, last: segments[0]!.first }))).rejects.toThrow("damaged");
  expect(open).toBe(0);
});

test("an update restores one missing index of a log with two segments", async () => {
  const files = new HistoryFixture().log(large(5).toSpliced(2, 1)).log(large(6).slice(5));
  const { index } = files.reader();
  await index.update(async (work) => work());
  await files.disk.remove(`/d/history/${NAME}`);
  await index.update(async (work) => work());
  expect(await files.disk.list("/d/history")).toHaveLength(2);
});

test("an index under the name of another segment is not used", async () => {
  const files = new HistoryFixture().log(large(5).toSpliced(2, 1));
  const segments = () => files.reader().index.segments("log.1", false);
  const [, second] = await segments();
  files.disk.put(`/d/history/${NAME}`, await files.disk.readFile(`/d/history/index.log.1.${second!.start}`));
  expect(await segments()).toMatchObject([{ first: 1 }, { first: 4 }]);
});

test("the index of a segment that has grown during a query is not saved", async () => {
  const files = new HistoryFixture().log(large(2));
  const [segment] = await files.reader().index.segments("log.1", true);
  await files
    .log(large(3))
    .reader()
    .index.blocks(segment!, [keyOf("/1")]);
  expect(await files.disk.size(`/d/history/${NAME}`)).toBeUndefined();
});

test("each update returns to the newest log only", async () => {
  const { index } = new HistoryFixture().log(large(1)).log(large(2).slice(1)).reader();
  const read = index.segments.bind(index);
  // Without a pace, even a small newest log has a segment.
  const segments = vi.spyOn(index, "segments").mockImplementation((name, isNewest) => read(name, isNewest));
  for (const _ of [1, 2]) await index.update(async (work) => work());
  expect(segments.mock.calls.map(([name]) => name)).toEqual(["log.2", "log.1", "log.2"]);
});

test("an update continues at the last segment of the newest log, and starts again if an index or that is gone", async () => {
  const huge = (count: number) =>
    Array.from({ length: count }, (_, at) => logged(at + 1, createBody(`/${at}`, Buffer.alloc(34e6, 1))));
  const files = new HistoryFixture().log(huge(3));
  const { index } = files.reader();
  const segments = vi.spyOn(index, "segments");
  const update = async () => {
    await index.update(async (work) => work());
    return (await segments.mock.results.at(-1)!.value).map(({ first }: Segment) => first);
  };
  expect(await update()).toEqual([1, 2, 3]);
  expect(await update()).toEqual([3]);
  await files.disk.remove(`/d/history/${NAME}`);
  expect(await update()).toEqual([1, 2, 3]);
  files.log(huge(2));
  expect(await update()).toEqual([]);
  expect(await update()).toEqual([1, 2]);
});
