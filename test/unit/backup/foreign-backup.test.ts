import { expect, test, vi } from "vitest";
import { isForeign } from "../../../src/backup/foreign-backup.ts";
import type { Database } from "../../../src/core/tree/database.ts";
import { NO_CHANGE_SINK } from "../../../src/core/tree/tree-types.ts";
import { makeZxid } from "../../../src/protocol/zxid.ts";
import { range } from "../../support/data/storage.ts";
import { createBody, logged, newDatabase } from "../../support/data/tree.ts";

function databaseOf(epoch: number, count: number): Database {
  const database = newDatabase();
  for (const at of range(1, count))
    database.applyTxn(logged(makeZxid(epoch, at), createBody(`/n${at}`)), NO_CHANGE_SINK);
  return database;
}

test("the comparison of many top-level znodes lets the server work in between", async () => {
  const nextTurn = vi.fn(async () => {});
  const log = { async *txns() {} };
  expect(await isForeign(databaseOf(1, 9000), { current: databaseOf(2, 1), log, nextTurn })).toBe(true);
  expect(nextTurn).toHaveBeenCalledTimes(2);
});
