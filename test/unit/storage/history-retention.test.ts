import { expect, test } from "vitest";
import { snapshotNames } from "../../../src/storage/directory/file-names.ts";
import { historyStartMs } from "../../../src/storage/history-start.ts";
import { purge, purgeOldest } from "../../../src/storage/retention.ts";
import { SetAside, UNKNOWN_DROP } from "../../../src/storage/set-aside/set-aside.ts";
import { setName } from "../../../src/storage/set-aside/set-names.ts";
import { purgeSets } from "../../../src/storage/set-aside/set-retention.ts";
import { range } from "../../support/data/storage.ts";
import { createBody, logged } from "../../support/data/tree.ts";
import { HistoryFixture } from "../../support/history/history-fixture.ts";

/** The time of each txn is its zxid. */
const creates = (from: number, to: number) =>
  range(from, to).map((zxid) => logged(zxid, createBody(`/n${zxid}`), undefined, zxid));

/** Snapshots at 2, 4, … 12, and a log for each txn. */
function history() {
  const files = new HistoryFixture();
  for (const zxid of range(2, 13)) {
    files.log(creates(zxid, zxid));
    if (zxid % 2 === 0) files.snapshot(creates(1, zxid));
  }
  const { disk, directory } = files;
  const bytesFrom = (zxid: number) =>
    disk
      .paths()
      .filter((path) => Number.parseInt(path.split(".")[1]!, 16) >= zxid)
      .reduce((sum, path) => sum + disk.get(path)!.length, 0);
  const oldest = async () => snapshotNames(await disk.list("/d")).at(-1)!.zxid;
  return { disk, directory, snapRetainCount: 3, bytesFrom, oldest };
}

test.each([
  [0, 4],
  [1, 6],
])("a size limit that lacks %i bytes for snapshot 4 keeps snapshot %i", async (lacking, oldest) => {
  const files = history();
  await purge({ ...files, history: { bytes: files.bytesFrom(4) - lacking, ageMs: null, nowMs: 20 } });
  expect(await files.oldest()).toBe(oldest);
});

test.each([
  [7, [], 6],
  [6, [], 4],
  [7, ["snapshot.6"], 4],
  [7, ["log.7"], 4],
])("history since time %i, with damage in %j, begins at snapshot %i", async (sinceMs, damaged, oldest) => {
  const files = history();
  for (const name of damaged) files.disk.put(`/d/${name}`, Buffer.alloc(100));
  await purge({ ...files, history: { bytes: null, ageMs: 20 - sinceMs, nowMs: 20 } });
  expect(await files.oldest()).toBe(oldest);
});

const DAY_MS = 86_400_000;
const TODAY_MS = Date.parse("2030-01-31");
const WRONG_CLOCKS = [
  ["a year ahead", TODAY_MS + 365 * DAY_MS],
  ["in 2000", Date.parse("2000-01-01")],
] as const;

test.each(WRONG_CLOCKS)("a log that began %s is kept and purged like its neighbours", async (_, wrongMs) => {
  const fixture = new HistoryFixture();
  const txnOf = (day: number) =>
    logged(day, createBody(`/n${day}`), undefined, day === 7 ? wrongMs : TODAY_MS + day * DAY_MS);
  for (const day of range(2, 13)) {
    fixture.log([txnOf(day)]);
    if (day % 2 === 0) fixture.snapshot(range(1, day).map(txnOf));
  }
  const { disk, directory } = fixture;
  const oldestOn = async (day: number) => {
    const history = { bytes: null, ageMs: 10 * DAY_MS, nowMs: TODAY_MS + day * DAY_MS };
    await purge({ disk, directory, snapRetainCount: 3, history });
    return snapshotNames(await disk.list("/d")).at(-1)!.zxid;
  };
  expect([await oldestOn(13), await oldestOn(15), await oldestOn(18)]).toEqual([2, 4, 6]);
  const startMs = await historyStartMs(fixture, TODAY_MS + 18 * DAY_MS);
  expect(startMs).toBe(TODAY_MS + 8 * DAY_MS);
  expect(await oldestOn(19)).toBe(8);
});

test.each(WRONG_CLOCKS)(
  "files that were set aside %s stay for a week after the correction",
  async (_, wrongMs) => {
    const files = new HistoryFixture();
    files.log([logged(2, createBody("/a"), undefined, TODAY_MS)]);
    const set = new SetAside(files, setName("dropped", wrongMs));
    await set.move(["log.2"]);
    await set.mark(UNKNOWN_DROP);
    // A purge under a clock that is behind must not shorten the week.
    for (const nowMs of [Date.parse("1990-01-01"), TODAY_MS + DAY_MS, TODAY_MS + 8 * DAY_MS - 1])
      expect(await purgeSets(files, nowMs)).toEqual([]);
    await purgeSets(files, TODAY_MS + 8 * DAY_MS);
    expect(await files.disk.list("/d")).toEqual([]);
  },
);

test("a purge for space adds up what it has deleted, and stops once that is enough", async () => {
  const files = history();
  const expected = [4, 6].map((zxid) => files.bytesFrom(0) - files.bytesFrom(zxid));
  const reported: number[] = [];
  await purgeOldest(files, async (deletedBytesIn) => reported.push(deletedBytesIn("/d")) === 2);
  expect([reported, await files.oldest()]).toEqual([expected, 6]);
});

test("a purge for space deletes surplus logs even if no snapshot is surplus", async () => {
  const files = history();
  for (const zxid of [2, 4, 6]) await files.disk.remove(`/d/snapshot.${zxid}`);
  expect((await purgeOldest(files, async () => false)).removed).toEqual(
    range(2, 7).map((zxid) => `/d/log.${zxid}`),
  );
});

test("the start of history moves on when the oldest snapshot loses its log", async () => {
  const files = history();
  const starts = [];
  for (const zxid of range(2, 6)) {
    starts.push(await historyStartMs(files));
    await files.disk.remove(`/d/log.${zxid}`);
  }
  expect(starts).toEqual([3, 3, 5, 5, 7]);
});

test("the start of history is unknown if its log is purged after the listing", async () => {
  const files = history();
  const openRead = files.disk.openRead.bind(files.disk);
  files.disk.openRead = (path) => files.disk.remove(path).then(() => openRead(path));
  expect(await historyStartMs(files)).toBeUndefined();
});
