import { expect, test } from "vitest";
import { makeZxid } from "../../../../src/protocol/zxid.ts";
import {
  COMMITTED,
  decodeSafetyRecord,
  encodeSafetyRecord,
  recordStandaloneStart,
  standaloneAfter,
} from "../../../../src/storage/directory/safety-record.ts";
import { newDisk } from "../../../support/data/storage.ts";

function member() {
  const disk = newDisk();
  disk.put("/d/currentEpoch", Buffer.from("1"));
  return {
    disk,
    startAlone: (epoch: number, counter: number) =>
      recordStandaloneStart(disk, "/d", makeZxid(epoch, counter)),
    after: (epoch: number, counter: number) => standaloneAfter(disk, "/d", makeZxid(epoch, counter)),
    commit: (counter: number) =>
      disk.put(
        `/d/${COMMITTED}`,
        encodeSafetyRecord((writer) => writer.writeZxid(makeZxid(1, counter))),
      ),
  };
}

test("a second standalone start keeps the position of the first", async () => {
  const { startAlone, after } = member();
  await startAlone(1, 5);
  expect(await after(1, 5)).toBeUndefined();
  await startAlone(1, 9);
  expect(await after(1, 12)).toBe(makeZxid(1, 5));
});

test("a later epoch outdates the record, and the next standalone start replaces it", async () => {
  const { startAlone, after } = member();
  await startAlone(1, 5);
  expect(await after(2, 7)).toBeUndefined();
  await startAlone(2, 7);
  expect(await after(2, 8)).toBe(makeZxid(2, 7));
});

test.each([
  [4, true],
  [5, true],
  [6, false],
])("after a commit of txn %i, a standalone start at txn 5 counts: %s", async (committed, counts) => {
  const { startAlone, after, commit } = member();
  await startAlone(1, 5);
  commit(committed);
  expect(await after(1, 9)).toBe(counts ? makeZxid(1, 5) : undefined);
});

test("data that has never been a member's gets no record", async () => {
  const { disk, startAlone } = member();
  await startAlone(0, 5);
  await disk.remove("/d/currentEpoch");
  await startAlone(1, 5);
  expect(disk.paths()).toEqual([]);
});

test("a record that is cut or changed at any byte is ignored", () => {
  const bytes = encodeSafetyRecord((writer) => writer.writeZxid(makeZxid(1, 5)));
  for (const [at, byte] of bytes.entries())
    for (const damaged of [bytes.subarray(0, at), bytes.with(at, byte ^ 1)])
      expect(decodeSafetyRecord(damaged)).toBeUndefined();
});
