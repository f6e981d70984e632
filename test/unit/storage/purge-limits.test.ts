import { expect, test } from "vitest";
import { measureDataDisks, untilRoom } from "../../../src/storage/disk-room.ts";
import { purge } from "../../../src/storage/retention.ts";
import { listSets, SetAside } from "../../../src/storage/set-aside/set-aside.ts";
import { hasData, setName } from "../../../src/storage/set-aside/set-names.ts";
import { SET_AGE_MIN_MS, spareFiles } from "../../../src/storage/set-aside/set-retention.ts";
import { zx } from "../../support/data/storage.ts";
import { writeHistory } from "../../support/data/storage-history.ts";

const DIR = "/data/version-2";
const history = async () => ({ ...(await writeHistory([10, 20, 30, 40])), snapRetainCount: 3 });

test("a purge whose plan is out of date deletes no set either", async () => {
  const files = await history();
  files.disk.put(`${DIR}/${setName("dropped", 0)}.uncommitted`, Buffer.alloc(0));
  const before = files.disk.paths();
  await expect(
    purge({ ...files, nowMs: SET_AGE_MIN_MS }, () => Promise.reject(new Error("stale"))),
  ).rejects.toThrow("stale");
  expect(files.disk.paths()).toEqual(before);
});

test("a purge counts neither a snapshot of a newer format nor a file that somebody else has deleted", async () => {
  const files = await history();
  files.disk.put(`${DIR}/snapshot.32`, Buffer.concat([Buffer.from("ZKSN\0\0\0\x03")], 16));
  files.disk.inject({ operation: "remove", code: "ENOENT", times: 1 });
  expect(await purge(files)).toEqual({
    damaged: [`${DIR}/snapshot.32`],
    removed: [`${DIR}/snapshot.a`, `${DIR}/log.1`],
  });
});

test("disks and snapshots without a size are ignored", async () => {
  const files = await history();
  files.disk.inject({ operation: "size", code: "EACCES" });
  expect(await measureDataDisks(files, async () => ({ freeBytes: 0, totalBytes: 0 }))).toEqual([]);
});

test.each([
  [199, false],
  [200, true],
  [null, true],
])("with %s bytes free, deleted files count as room: %s", async (freeBytes, expected) => {
  const short = { directory: DIR, freeBytes: 0, totalBytes: 1000, snapshotRoomBytes: 100 };
  expect(
    await untilRoom([short], async () => (freeBytes === null ? null : { ...short, freeBytes }))(() => 500),
  ).toBe(expected);
});

test("a set whose last txn is unknown has nothing to spare", async () => {
  const files = await history();
  const set = new SetAside(files, setName("dropped", 0));
  await set.link("snapshot.a");
  await set.mark({ state: "uncommitted", after: zx(5), last: zx(0) });
  const [found] = await listSets(files);
  expect([hasData(found!), await spareFiles(files, found!)]).toEqual([true, []]);
});
