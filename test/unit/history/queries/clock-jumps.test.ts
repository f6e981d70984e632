import { describe, expect, test } from "vitest";
import { runQuery } from "../../../../src/history/queries/run-query.ts";
import type { HistoryQuery } from "../../../../src/protocol/history.ts";
import { createBody, logged } from "../../../support/data/tree.ts";
import { HistoryFixture } from "../../../support/history/history-fixture.ts";

const TIME = new Date(100).toISOString();

describe.each([1, 2, 3, 100])("with %i txns in a log", (size) => {
  async function rangeOf(times: number[], query: Omit<HistoryQuery, "path">, purged = 0) {
    const files = new HistoryFixture();
    const txns = times.map((time, at) => logged(at + 1, createBody(`/n${at}`), undefined, time));
    if (purged > 0) files.snapshot(txns.slice(0, purged + 1));
    for (let at = purged; at < txns.length; at += size) files.log(txns.slice(at, at + size));
    const nothing = async () => undefined;
    const options = {
      reader: files.reader(),
      findActor: nothing,
      nextTurn: nothing,
      nowMs: times.at(-1)! + 10,
    };
    for await (const line of runQuery({ ...query, path: "/" }, options))
      if (line.type === "range") return [line.from, line.to].map(Number);
    return undefined;
  }

  test.each([
    [[90, 100, 100, 100, 101], 4],
    [[80, 90], 2],
    [[80, 900, 901, 90, 99, 105], 5],
    [[95, 105, 110, 5, 6, 120], 1],
    [[70, 800, 80, 900, 99, 105], 5],
    [[80, 900, 90, 95], 4],
  ])("among txns at %j, the time 100 is txn %i", async (times, zxid) => {
    expect(await rangeOf(times, { queryType: "state", at: TIME })).toEqual([zxid, zxid]);
  });

  test("txns from the future at the beginning of the log do not hide the later ones", async () => {
    const query = { queryType: "state", at: TIME } as const;
    expect(await rangeOf([1, 2, 9e9, 9e9, 90, 99, 105], query, 2)).toEqual([6, 6]);
    expect(await rangeOf([1, 2, 9e9, 9e9, 90, 99], query, 2)).toEqual([6, 6]);
    await expect(rangeOf([1, 2, 9e9, 9e9, 105], query, 2)).rejects.toThrow("is not known");
  });

  test("a time that the clock has passed three times is ambiguous, and a list covers all readings", async () => {
    const times = [99, 101, 120, 90, 99, 101, 120, 90, 99, 101];
    for (const queryType of ["undo", "diff"] as const)
      await expect(rangeOf(times, { queryType, from: TIME })).rejects.toThrow(
        "3 times: after 0x1, and after 0x5, and after 0x9",
      );
    expect(await rangeOf(times, { queryType: "changes", from: TIME, to: TIME })).toEqual([1, 9]);
  });
});
