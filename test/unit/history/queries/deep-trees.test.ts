import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { sendHistoryQuery } from "../../../../src/client/feed/send-history-query.ts";
import { op } from "../../../../src/client/index.ts";
import { DataTree } from "../../../../src/core/tree/data-tree.ts";
import { runQuery } from "../../../../src/history/queries/run-query.ts";
import type { HistoryQuery } from "../../../../src/protocol/history.ts";
import { startTestServer, type TestServer } from "../../../../src/testing/index.ts";
import { collect } from "../../../support/clients/action-world.ts";
import { HistoryFixture } from "../../../support/history/history-fixture.ts";
import { txnsIn } from "../../../support/history/history-model.ts";

let server: TestServer;
let files: HistoryFixture;
let deepZxid: number;

beforeAll(async () => {
  server = await startTestServer({ storage: "disk", settings: { preAllocSize: "64" } });
  const zk = await server.connect();
  for (const [name, levels] of Object.entries({ a: 1000, b: 1001 })) {
    const paths = Array.from({ length: levels }, (_, at) => `/${name}`.repeat(at + 1));
    for (const batch of zk.batches(paths.map((path) => op.create(path)))) await zk.multi(batch);
  }
  deepZxid = zk.lastZxid;
  files = new HistoryFixture().log(txnsIn(`${server.dataDir}/version-2`));
});
afterAll(() => server.close());

async function run(query: HistoryQuery) {
  const counts = { lines: 0, turns: 0 };
  const nextTurn = async () => void counts.turns++;
  for await (const line of runQuery(query, {
    reader: files.reader(),
    findActor: async () => undefined,
    nextTurn,
    nowMs: 0,
  }))
    if ("path" in line && line.type !== "note") counts.lines++;
  return counts;
}

const QUERIES = [
  { queryType: "changes", depth: -1 },
  { queryType: "state", depth: -1 },
  { queryType: "diff", from: "0" },
  { queryType: "undo", from: "0" },
] as const;

test.each(QUERIES)(
  "$queryType covers 1,000 levels, in several turns, and rejects one more",
  async (query) => {
    const { lines, turns } = await run({ ...query, path: "/a" });
    expect(lines).toBe(1000);
    expect(turns).toBeGreaterThan(1);
    await expect(run({ ...query, path: "/b" })).rejects.toThrow(
      "at most 1000 levels of the tree, and /b has",
    );
    await expect(run({ ...query, path: "/c".repeat(100_000) })).rejects.toThrow("at most 1000 levels");
  },
);

test("the undo of one txn is rejected if that has changed a deeper znode", async () => {
  await expect(run({ queryType: "undo", path: "/", zxid: `${deepZxid}` })).rejects.toThrow(
    "at most 1000 levels",
  );
});

test("a query with a lower depth is not affected by a deeper znode", async () => {
  expect(await run({ queryType: "changes", path: "/b", depth: 2 })).toMatchObject({ lines: 3 });
});

test("a server looks up a few paths for each listed change, however deep that is", async () => {
  const zk = await server.connect();
  const lookup = vi.spyOn(DataTree.prototype, "lookup");
  onTestFinished(() => lookup.mockRestore());
  const lines = await collect(sendHistoryQuery(zk, { queryType: "changes", path: "/a", depth: 199 }));
  const changes = lines.filter(({ type }) => type === "change").length;
  expect(changes).toBe(200);
  expect(lookup.mock.calls.length).toBeGreaterThan(changes);
  expect(lookup.mock.calls.length).toBeLessThan(30 * changes);
});
