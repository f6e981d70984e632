import { Buffer } from "node:buffer";
import { afterEach, expect, test, vi } from "vitest";
import { sendHistoryQuery } from "../../../../src/client/feed/send-history-query.ts";
import { connect, op } from "../../../../src/client/index.ts";
import { IndexStore } from "../../../../src/history/index/index-store.ts";
import { PartialTree } from "../../../../src/history/replay/partial-tree.ts";
import { zxidText } from "../../../../src/protocol/zxid.ts";
import { MemoryDisk } from "../../../../src/testing/memory-disk.ts";
import { startWithAdmin } from "../../../support/servers/admin-server.ts";

afterEach(() => vi.restoreAllMocks());

test("the undo of one write reads one snapshot, and neither decodes nor replays other znodes", async () => {
  const disk = new MemoryDisk();
  const { server, snapshot } = await startWithAdmin({}, { disk });
  await using zk = await connect(`127.0.0.1:${server.clientPort}`);
  await zk.create("/big", { data: "old" });
  await zk.multi(Array.from({ length: 2000 }, (_, at) => op.create(`/big/n${at}`)));
  await snapshot();
  for (let at = 0; at < 100; at++) await zk.set(at % 2 ? "/" : `/big/n${at + 1}`, "other");
  // The root's version in this txn follows from txns that the query does not read.
  await zk.multi([op.set("/", "last"), op.set("/big", "old")]);
  const { mzxid } = await zk.set("/big", "new");

  const opened = vi.spyOn(disk, "openRead");
  const decoded = vi.spyOn(PartialTree.prototype, "node");
  const replayed = vi.spyOn(PartialTree.prototype, "apply");
  const lines = [];
  for await (const line of sendHistoryQuery(zk, { queryType: "undo", path: "/", zxid: zxidText(mzxid) }))
    lines.push(line);
  expect(lines[0]).toMatchObject({ op: "setData", path: "/big", after: { data: "old" } });
  expect(opened.mock.calls.filter(([path]) => path.includes("/snapshot."))).toHaveLength(1);
  expect(decoded.mock.calls.length).toBeLessThan(30);
  expect(replayed.mock.calls.length).toBeLessThan(10);
});

test("the search for a deletion reads its snapshot once, however large the other values are", async () => {
  const disk = new MemoryDisk();
  const { server, snapshot } = await startWithAdmin({}, { disk });
  await using zk = await connect(`127.0.0.1:${server.clientPort}`);
  for (let at = 0; at < 10; at++) await zk.create(`/n${at}`, { data: Buffer.alloc(500_000) });
  const from = zxidText((await zk.set("/n0", "old")).mzxid);
  await snapshot();
  await zk.delete("/n0");

  const opened = vi.spyOn(disk, "openRead");
  const lines = [];
  for await (const line of sendHistoryQuery(zk, { queryType: "changes", path: "/n0", from, last: 10 }))
    lines.push(line);
  expect(lines[0]).toMatchObject({ kind: "delete", before: { data: "old" } });
  expect(opened.mock.calls.filter(([path]) => path.includes("/snapshot."))).toHaveLength(1);
});

test("the head of an index keeps no slab of the buffer pool alive", async () => {
  const disk = new MemoryDisk();
  await disk.makeDirectory("/d");
  const files = { disk, directory: { snapDir: "/d", logDir: "/d" }, savesIndex: true };
  const store = new IndexStore(files);
  const built = store.put("index.log.1.0", Buffer.alloc(4000, 1));
  await store.save("index.log.1.0");
  for (const head of [built, (await new IndexStore(files).head("index.log.1.0"))!])
    expect(head.buffer.byteLength).toBe(head.length);
});
