// A query that loads only the changed znodes must answer like one that loads its whole subtree.
import { afterAll, beforeAll, expect, test } from "vitest";
import { nextTurn } from "../../../../src/base/pacing.ts";
import { createPrng } from "../../../../src/base/prng.ts";
import { connect, op } from "../../../../src/client/index.ts";
import type { HistoryReader } from "../../../../src/history/history-reader.ts";
import { type QueryOptions, runQuery } from "../../../../src/history/queries/run-query.ts";
import type { HistoryQuery } from "../../../../src/protocol/history.ts";
import type { LoggedTxn } from "../../../../src/protocol/txn.ts";
import { collect } from "../../../support/clients/action-world.ts";
import { HistoryFixture } from "../../../support/history/history-fixture.ts";
import { txnsIn } from "../../../support/history/history-model.ts";
import { randomWrites } from "../../../support/history/random-writes.ts";
import { startInProcessServer, stopInProcessServers } from "../../../support/servers/test-server.ts";

const BULK = 500;
let txns: LoggedTxn[];
let reader: HistoryReader;

beforeAll(async () => {
  const { port, dataDir } = await startInProcessServer({
    extendedTypesEnabled: "true",
    preAllocSize: "64",
    forceSync: "no",
    "admin.enableServer": "false",
  });
  const open = () => connect(`127.0.0.1:${port}`);
  await using zk = await open();
  const data = "x".repeat(1000);
  await zk.multi([
    op.create("/bulk"),
    ...Array.from({ length: BULK }, (_, at) => op.create(`/bulk/${at}`, { data })),
  ]);
  await randomWrites(open, createPrng(3), 240);
  await zk.set("/bulk/7", "changed");
  await zk.delete("/bulk/8");
  txns = txnsIn(`${dataDir}/version-2`);
  const files = new HistoryFixture().snapshot([]).log(txns.slice(0, 51));
  for (let at = 50; at + 1 < txns.length; at += 50)
    files.log(txns.slice(at + 1, at + 51)).snapshot(txns.slice(0, at), txns.slice(at, at + 20));
  reader = files.reader();
}, 120_000);
afterAll(stopInProcessServers);

function answer(query: HistoryQuery, options: Partial<QueryOptions> = {}) {
  return collect(
    runQuery(query, { reader, findActor: async () => undefined, nowMs: Date.now(), nextTurn, ...options }),
  );
}

test.each(["changes", "diff", "undo"] as const)(
  "%s equals the query of the whole subtree",
  { timeout: 120_000 },
  async (queryType) => {
    const rng = createPrng(4);
    const seen = new Set<string>();
    for (let round = 0; round < 60; round++) {
      const first = 2 + rng.below(txns.length - 2);
      const last = Math.min(txns.length, first + rng.below(round % 2 === 0 ? 6 : 120));
      const [from, to] = queryType === "diff" && round % 5 === 0 ? [last, first] : [first, last];
      const query = {
        queryType,
        path: ["/", "/", "/a", "/ab", "/ab/x", "/zookeeper"][rng.below(6)]!,
        depth: -1,
        from: String(from),
        to: String(to),
        ...(queryType === "changes" && round % 3 === 0 && { last: 1 + rng.below(12) }),
      };
      const lines = await answer(query);
      expect(lines, JSON.stringify(query)).toEqual(await answer(query, { changedPathsMax: 0 }));
      for (const line of lines) if ("path" in line) seen.add(line.path!);
    }
    expect([seen.has("/ab/x"), seen.has("/zookeeper/quota/a/zookeeper_stats")]).toEqual([
      true,
      queryType === "diff",
    ]);
  },
);

test.each<Partial<HistoryQuery>>([
  { queryType: "changes" },
  { queryType: "changes", from: undefined, last: 2 },
  { queryType: "diff" },
  { queryType: "undo" },
])("%j of the root needs no memory for the znodes that have not changed", async (fields) => {
  const query = {
    queryType: "diff",
    path: "/",
    depth: -1,
    from: String(txns.length - 2),
    ...fields,
  } as const;
  const bytesMax = (BULK * 1000) / 2;
  const paths = (await answer(query, { bytesMax })).flatMap((line) => ("path" in line ? line.path : []));
  expect(paths).toEqual(["/bulk/7", "/bulk/8"]);
  await expect(answer(query, { bytesMax, changedPathsMax: 0 })).rejects.toThrow("bytes of memory");
});
