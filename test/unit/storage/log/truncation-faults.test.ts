import { expect, test } from "vitest";
import type { InjectedFault, VirtualDisk } from "../../../../sim/virtual/virtual-disk.ts";
import { truncateLog } from "../../../../src/storage/log/log-truncate.ts";
import { SetAside, UNKNOWN_DROP } from "../../../../src/storage/set-aside/set-aside.ts";
import { type SetState, setName } from "../../../../src/storage/set-aside/set-names.ts";
import { setsOn, zxidsInSet } from "../../../support/data/set-aside.ts";
import { logBytes, range, scanLog, zx } from "../../../support/data/storage.ts";
import { writeHistory } from "../../../support/data/storage-history.ts";

const DIR = "/data/version-2";
const cutAt = (zxid: number, state: SetState = "uncommitted") => ({
  zxid: zx(zxid),
  drop: { state, after: zx(zxid), last: zx(60) },
});
const lastLog = (disk: VirtualDisk) => scanLog(disk.get(`${DIR}/log.2e`)!).records.map(({ zxid }) => zxid);

test.each(["link", "write", "syncDirectory"] as const)(
  "an I/O error of %s stops a truncation before the cut",
  async (operation) => {
    const files = await writeHistory([20, 40]);
    files.disk.inject({ operation, code: "EIO", times: 1 });
    await expect(truncateLog({ ...files, ...cutAt(55) })).rejects.toMatchObject({ code: "EIO" });
    expect(lastLog(files.disk)).toEqual(range(46, 60));
  },
);

test.each<InjectedFault>([
  { operation: "link", code: "ENOENT", times: 1 },
  { operation: "sync", code: "ENOSPC", path: /doubtful$/ },
  { operation: "link", code: "EPERM" },
])("a truncation continues after $code of $operation, and keeps each record once", async (fault) => {
  const files = await writeHistory([20, 40]);
  files.disk.inject(fault);
  await truncateLog({ ...files, ...cutAt(55, "doubtful") });
  expect(lastLog(files.disk)).toEqual(range(46, 55));
  expect(scanLog(files.disk.get(`${DIR}/${setsOn(files.disk)[0]!.name}.log.2e`)!).records).toHaveLength(10);
});

test("an interrupted truncation resumes in the newest set, with its marker and without its drafts", async () => {
  const files = await writeHistory([20, 40]);
  const { disk } = files;
  await new SetAside(files, setName("dropped", 0)).mark(UNKNOWN_DROP);
  const set = new SetAside(files, setName("dropped", 1));
  const marker = { ...cutAt(55).drop, last: zx(70) };
  await set.link("log.2e");
  await set.mark(marker);
  disk.put(set.pathOf("log.3a.tmp"), Buffer.of(1));
  await truncateLog({ ...files, ...cutAt(55) });
  expect([setsOn(disk).length, await set.has("log.3a.tmp"), await set.readDrop("uncommitted")]).toEqual([
    2,
    false,
    marker,
  ]);
  expect(scanLog(disk.get(set.pathOf("log.2e"))!).records).toHaveLength(10);
});

test("a full disk does not cost a resumed set its files", async () => {
  const files = await writeHistory([20, 40]);
  const set = new SetAside(files, setName("dropped", 1));
  await set.link("log.2e");
  await set.mark(cutAt(55, "doubtful").drop);
  files.disk.inject({ operation: "write", code: "ENOSPC" });
  await expect(truncateLog({ ...files, ...cutAt(55, "doubtful") })).rejects.toMatchObject({ code: "ENOSPC" });
  expect(await set.has("log.2e")).toBe(true);
});

test("a full disk does not cut a file that an earlier set shares", async () => {
  const files = await writeHistory([20, 40]);
  await truncateLog({ ...files, ...cutAt(55) });
  files.disk.inject({ operation: "write", code: "ENOSPC", times: 1 });
  await truncateLog({ ...files, ...cutAt(50) });
  expect(await zxidsInSet(files.disk, setsOn(files.disk)[0]!)).toEqual(range(1, 60));
});

test("unreadable bytes behind the cut are kept too", async () => {
  const files = await writeHistory([20, 40]);
  const damaged = (from: number) => Buffer.concat([logBytes(range(from, 60)), Buffer.alloc(50, 9)]);
  files.disk.put(`${DIR}/log.2e`, damaged(46));
  await truncateLog({ ...files, ...cutAt(55) });
  expect(Buffer.from(files.disk.get(`${DIR}/${setsOn(files.disk)[0]!.name}.log.38`)!)).toEqual(damaged(56));
});
