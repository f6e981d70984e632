import { afterAll, beforeAll, expect, test } from "vitest";
import { createPrng } from "../../../src/base/prng.ts";
import { connect } from "../../../src/client/index.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import type { LoggedTxn } from "../../../src/protocol/txn.ts";
import { HistoryFixture } from "../../support/history/history-fixture.ts";
import { HistoryModel, linesOf, txnsIn } from "../../support/history/history-model.ts";
import { randomWrites } from "../../support/history/random-writes.ts";
import { startInProcessServer, stopInProcessServers } from "../../support/servers/test-server.ts";

const WRITES = Number(process.env.HISTORY_WRITES ?? 200);
let txns: LoggedTxn[];
let model: HistoryModel;

beforeAll(async () => {
  const { port, dataDir } = await startInProcessServer({
    extendedTypesEnabled: "true",
    preAllocSize: "64",
    forceSync: "no",
    "admin.enableServer": "false",
  });
  await randomWrites(() => connect(`127.0.0.1:${port}`), createPrng(1), WRITES);
  txns = txnsIn(`${dataDir}/version-2`);
  model = new HistoryModel(txns);
}, 120_000);
afterAll(stopInProcessServers);

/** As ZooKeeper 3.5 logs a txn: without a digest, and without the ephemerals of a closed session. */
function inOldFormat({ header, body }: LoggedTxn): LoggedTxn {
  return {
    header,
    body: body.type === OpCode.closeSession ? { ...body, paths2Delete: null } : body,
    digest: undefined,
  };
}

test.each(["current", "old"])(
  "results equal the model, with fuzzy snapshots in the %s format",
  { timeout: 120_000 },
  async (format) => {
    const logged = format === "old" ? txns.map(inOldFormat) : txns;
    const files = new HistoryFixture().snapshot([]).log(logged.slice(0, 51));
    for (let at = 50; at + 1 < logged.length; at += 50) {
      files
        .log(logged.slice(at + 1, at + 51))
        .snapshot(logged.slice(0, at), logged.slice(at, at + 50), format !== "old");
    }
    const { steps, conflicts } = await model.expectAnswers(files.reader(), createPrng(2), WRITES / 20);
    expect(Math.min(steps, conflicts)).toBeGreaterThan(0);
    for (const zxid of model.zxids.slice(100, 100 + WRITES / 8))
      await model.expectState(files.reader(), "/", -1, zxid);
  },
);

test("history begins where the oldest snapshot stops being fuzzy, and reports that", async () => {
  const reader = new HistoryFixture()
    .snapshot(txns.slice(0, 100), txns.slice(100, 110))
    .log(txns.slice(50))
    .reader();
  await expect(model.expectState(reader, "/", -1, 109)).rejects.toThrow("History reaches back to 0x6e (2");
  await model.expectState(reader, "/", -1, 110);
  await model.expectChanges(reader, "/", -1, 110);
  expect(await linesOf(reader, { queryType: "changes", path: "/none" })).toMatchObject([
    { type: "range", from: "0x6e" },
  ]);
});
