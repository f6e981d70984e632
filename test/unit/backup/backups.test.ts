import { describe, expect, test, vi } from "vitest";
import { ChangingSource, modelOf } from "../../../sim/backup/changing-source.ts";
import { BackupArchive, isReadable, type Part } from "../../../src/backup/backup-archive.ts";
import { BackupPassword, checksum } from "../../../src/backup/format/frame-seal.ts";
import { directoryStore } from "../../../src/backup/locations/directory-store.ts";
import { FileStore } from "../../../src/backup/locations/file-store.ts";
import { openArchive } from "../../../src/backup/open-archive.ts";
import { restoreBackup, verifyBackups } from "../../../src/backup/restore-backup.ts";
import { type BackupPolicy, takeBackup } from "../../../src/backup/take-backup.ts";
import { createPrng } from "../../../src/base/prng.ts";
import { Secret } from "../../../src/base/secret.ts";
import { newDisk, zx } from "../../support/data/storage.ts";

const PASSWORD = new BackupPassword(new Secret("right"));
const sourceOf = (seed: number) => new ChangingSource(createPrng(seed));
const rejection = (kind: string, text = "") => ({ kind, message: expect.stringContaining(text) });

/** A full backup of 3 txns, and two incremental ones of 3 each. */
async function threeBackups({ password = undefined as BackupPassword | undefined, isOneFile = false } = {}) {
  const disk = newDisk();
  const rng = createPrng(9);
  const source = sourceOf(1);
  const archive = new BackupArchive(
    isOneFile ? new FileStore(disk, rng, "/b/zk.bak") : directoryStore(disk, "/b"),
    password,
  );
  const take = (policy?: BackupPolicy, from = source) => takeBackup(from, archive, rng, policy);
  for (let count = 0; count < 3; count++) await take({}, source.write(3));
  return { disk, source, archive, take, paths: disk.paths() as [string, string, string] };
}

describe("taking backups", () => {
  test("every zxid and second can be restored, also between two full backups", async () => {
    const { source, archive, take } = await threeBackups();
    await take({ isFull: true }, source.write(4));
    await take({}, source.write(2));
    for (const { zxid, timeMs, model } of source.written.slice(2, -1)) {
      for (const at of [{ zxid }, { timeMs }, { timeMs: timeMs + 999 }]) {
        expect(modelOf((await restoreBackup(archive, at)).database)).toEqual(model);
      }
    }
    for (const at of [{ zxid: zx(1) }, { timeMs: source.written.at(-1)!.timeMs + 1 }]) {
      await expect(restoreBackup(archive, at)).rejects.toMatchObject(
        rejection("out-of-range", "can be restored"),
      );
    }
  });

  test("a zxid between two epochs is rejected, unless it is the start of the later one", async () => {
    const { source, archive, take } = await threeBackups();
    await take({}, source.write(60));
    const next = source.written.findIndex(({ zxid }, at) => at > 9 && zxid % 2 ** 32 === 1);
    const last = source.written[next - 1]!.zxid;
    const start = zx(source.written[next]!.zxid - 1);
    await expect(restoreBackup(archive, { zxid: zx(last + 1) })).rejects.toMatchObject(
      rejection("out-of-range", "No txn"),
    );
    expect((await restoreBackup(archive, { zxid: start })).position.zxid).toBe(last);
  });

  test("a time includes the txns that were stamped before a backup but committed after it", async () => {
    const { source, archive, take } = await threeBackups();
    const early = await source.write(1).checkpoint();
    vi.spyOn(source, "checkpoint").mockResolvedValueOnce({ ...early, timeMs: early.timeMs + 1500 });
    await take({ isFull: true });
    await take({}, source.write(3));
    const { zxid, timeMs } = source.written.at(-3)!;
    expect((await restoreBackup(archive, { timeMs })).position).toEqual({ zxid, timeMs });
  });

  test("nothing is written if nothing is new, and a purged log leads to a full backup", async () => {
    const { source, take } = await threeBackups();
    expect((await take()).added).toEqual([]);
    source.purgedZxid = source.write(2).written.at(-1)!.zxid;
    expect(await take()).toMatchObject({
      added: [{ parent: null }],
      warnings: [expect.stringContaining("purged")],
    });
  });

  test("retention removes whole series and leftovers, but no other files", async () => {
    const { disk, source, take, paths } = await threeBackups();
    for (const path of ["/b/notes.tmp", `${paths[1]}.tmp`]) disk.put(path, Buffer.from("x"));
    expect((await take({ fullIntervalMs: 5000, keepCount: 2 })).removed).toEqual([]);
    await take({ fullIntervalMs: 5000, keepCount: 2 }, source.write(5));
    expect(new Set(disk.paths().map((path) => path.split("-")[0]))).toEqual(
      new Set(["/b/00000002", "/b/00000003", "/b/notes.tmp"]),
    );
  });

  test.each([false, true])(
    "two concurrent runs lose no acknowledged backup (one file: %s)",
    async (isOneFile) => {
      const { source, archive, take } = await threeBackups({ isOneFile });
      source.write(2);
      const results = await Promise.allSettled([take(), take()]);
      await take({}, source.write(2));
      const catalog = await verifyBackups(archive);
      expect(catalog.every(isReadable)).toBe(true);
      expect(catalog).toEqual(
        expect.arrayContaining(results.flatMap((result) => ("value" in result ? result.value.added : []))),
      );
    },
  );

  test("a backup that does not restore to its source is withdrawn, and nothing old is removed", async () => {
    const { disk, source, take, paths } = await threeBackups();
    const wrong = { ...(await source.checkpoint()), digest: "1" };
    source.checkpoint = async () => wrong;
    await expect(take({ isFull: true, keepCount: 1 })).rejects.toMatchObject(rejection("broken", "digest"));
    expect(disk.paths()).toEqual(paths);
  });

  test.each([
    ["foreign", "another ensemble", () => sourceOf(2).write(20)],
    ["diverged", "an emptied server", () => sourceOf(1)],
    [
      "diverged",
      "a server that was set back and went on",
      () => sourceOf(1).write(4).write(60, createPrng(5)),
    ],
  ])("rejects as %s: %s", async (kind, _what, other) => {
    const { disk, take, paths } = await threeBackups();
    await expect(take({ keepCount: 1 }, other())).rejects.toMatchObject(rejection(kind, kind));
    expect(disk.paths()).toEqual(paths);
    expect(await take({ isFull: true }, other())).toMatchObject({
      added: [{ parent: null }],
      warnings: { length: 1 },
    });
  });
});

describe("retention keeps the good backups", () => {
  test.each([
    ["foreign", () => sourceOf(2).write(20)],
    ["diverged", () => sourceOf(1)],
  ])("from a %s source, also with --full or after damage", async (kind, other) => {
    const { disk, take, paths } = await threeBackups();
    await expect(take({ isFull: true, keepCount: 1 }, other())).rejects.toMatchObject(rejection(kind));
    disk.put(paths[2], Buffer.alloc(0));
    await expect(take({ keepCount: 1 }, other())).rejects.toMatchObject(rejection(kind));
    expect(disk.paths()).toEqual(paths);
  });

  test("in the run that finds a different history", async () => {
    const { take } = await threeBackups();
    const other = sourceOf(1).write(4).write(60, createPrng(5));
    expect((await take({ isFull: true, keepCount: 1 }, other)).removed).toEqual([]);
  });

  test.each([0, -1])("if a newer full backup is truncated at byte %i", async (end) => {
    const { disk, source, take, paths } = await threeBackups();
    const path = `/b/${(await take({ isFull: true })).added[0]!.name}`;
    disk.put(path, disk.get(path)!.subarray(0, end));
    for (let run = 0; run < 2; run++)
      expect((await take({ keepCount: 2 }, source.write(1))).removed).toEqual([]);
    // The damage hides whether the source is a clone, so the earlier series stay for one more interval.
    await take({ isFull: true, keepCount: 2, fullIntervalMs: 1 });
    for (const gone of [path, ...paths]) expect(disk.paths()).not.toContain(gone);
  });

  test.each([false, true])(
    "for the whole period, even if purges make every backup a full one (elections: %s)",
    async (hasElections) => {
      const { source, archive, take } = await threeBackups();
      const policy = { keepCount: 3, fullIntervalMs: 10_000 };
      for (let run = 0; run < 20; run++) {
        if (hasElections) source.write(2);
        else source.create(`/a${run}`).create(`/b${run}`);
        source.purgedZxid = source.written.at(-1)!.zxid;
        await take(policy);
      }
      const nowMs = source.written.at(-1)!.timeMs;
      const ages = (await archive.catalog()).filter(isReadable).map(({ to }) => (nowMs - to.timeMs) / 1000);
      expect(ages).toEqual([28, 26, 24, 22, 20, 18, 16, 14, 12, 10, 8, 6, 4, 2, 0]);
    },
  );

  test("if an old series extends into the period", async () => {
    const { source, take } = await threeBackups();
    const policy = { keepCount: 2, fullIntervalMs: 10_000 };
    await take(policy, source.write(30));
    expect((await take({ ...policy, isFull: true }, source.write(9))).removed).toEqual([]);
    expect((await take(policy, source.write(1))).removed).toHaveLength(5);
  });
});

describe("damage", () => {
  test.each([
    ["plain", {}],
    ["encrypted", { password: PASSWORD }],
    ["one file", { isOneFile: true }],
  ])("corruption and truncation are rejected with the part's name: %s", async (_what, options) => {
    const { disk, archive, paths } = await threeBackups(options);
    const path = paths.at(-1)!;
    const whole = disk.get(path)!;
    // Cutting 20 bytes removes exactly the last frame of a part.
    const places = [1, whole.length - 20, whole.length - 1];
    for (let at = 11; at < whole.length; at += Math.floor(whole.length / 12)) places.push(at);
    for (const at of places) {
      disk.put(path, whole.subarray(0, at));
      await expect(restoreBackup(archive)).rejects.toMatchObject(rejection("cut", `${path} is cut`));
      disk.put(path, whole.with(at, whole[at]! ^ 1));
      await expect(restoreBackup(archive)).rejects.toThrow(
        new RegExp(`${path}.* (is broken|is cut|does not belong here)`),
      );
    }
  });

  test("a missing part invalidates only the later parts, and the next backup is a full one", async () => {
    const { disk, source, archive, take, paths } = await threeBackups();
    await disk.remove(paths[1]);
    await expect(restoreBackup(archive)).rejects.toMatchObject(rejection("missing", paths[1]));
    const { zxid, model } = source.written[2]!;
    expect(modelOf((await restoreBackup(archive, { zxid })).database)).toEqual(model);
    expect((await take()).warnings).toEqual([expect.stringContaining(paths[1])]);
    expect((await verifyBackups(archive)).map(isReadable)).toEqual([true, false, true]);
  });

  test("a renamed part and a newer format are rejected", async () => {
    const { disk, archive, paths } = await threeBackups();
    const bytes = Buffer.from(disk.get(paths[1])!);
    disk.put(paths[2], bytes);
    await expect(restoreBackup(archive)).rejects.toMatchObject(rejection("foreign", paths[2]));
    bytes.writeInt32BE(2, 8);
    bytes.set(checksum(bytes.subarray(0, 64)), 64);
    disk.put(paths[2], bytes);
    await expect(restoreBackup(archive)).rejects.toMatchObject(rejection("newer-format", "version 2"));
  });

  test("a file that is not a backup is never overwritten", async () => {
    const ports = { disk: newDisk(), rng: createPrng(1) };
    ports.disk.put("/notes", Buffer.from("my notes"));
    const archive = await openArchive({ location: "/notes" }, ports);
    await expect(takeBackup(sourceOf(1), archive, ports.rng)).rejects.toMatchObject(
      rejection("foreign", "/notes"),
    );
  });
});

test("an encrypted backup reveals nothing, needs its password, and cannot be replaced by an unencrypted one", async () => {
  const secret = await threeBackups({ password: PASSWORD });
  const plain = await threeBackups();
  expect(
    [secret, plain].map(({ disk, paths }) => Buffer.from(disk.get(paths[0])!).includes("znodes")),
  ).toEqual([false, true]);
  for (const [{ archive }, password, text] of [
    [secret, undefined, "is encrypted"],
    [secret, new BackupPassword(new Secret("wrong")), "another password"],
    [plain, PASSWORD, "is not encrypted"],
  ] as const) {
    await expect(restoreBackup(new BackupArchive(archive.store, password))).rejects.toMatchObject(
      rejection("password", text),
    );
  }
});

test("a time includes the early txns of several later parts", async () => {
  const { source, archive, take } = await threeBackups();
  for (let count = 0; count < 3; count++) {
    const early = await source.write(1).checkpoint();
    vi.spyOn(source, "checkpoint").mockResolvedValueOnce({ ...early, timeMs: early.timeMs + 2500 });
    await take();
  }
  const { zxid, timeMs } = source.written.at(-1)!;
  expect((await restoreBackup(archive, { timeMs })).position).toEqual({ zxid, timeMs });
});

test("a restore of old data reports the highest zxid of any branch", async () => {
  const { source, archive, take } = await threeBackups();
  const [{ branch }] = (await take({ isFull: true }, sourceOf(2).write(1))).added as [Part];
  expect((await restoreBackup(archive, undefined, { branch })).zxidMax).toBe(source.written.at(-1)!.zxid);
});

test("the end of a part can be restored although the next one is cut", async () => {
  const { disk, source, archive, paths } = await threeBackups();
  disk.put(paths[2], disk.get(paths[2])!.subarray(0, -1));
  const { zxid, model } = source.written[5]!;
  expect(modelOf((await restoreBackup(archive, { zxid })).database)).toEqual(model);
});

test("a full backup that cannot be stored frees the snapshot of its source", async () => {
  const { disk, source, take, paths } = await threeBackups();
  const snapshot = { ...(await source.snapshot()), close: vi.fn() };
  vi.spyOn(source, "snapshot").mockResolvedValue(snapshot);
  disk.inject({ operation: "write", code: "EIO" });
  await expect(take({ isFull: true, keepCount: 1 })).rejects.toThrow("EIO");
  expect([snapshot.close.mock.calls.length, disk.paths()]).toEqual([1, paths]);
});

test("damage that a source finds after its checkpoint still rejects the backup", async () => {
  const { disk, source, take, paths } = await threeBackups();
  const { checkpoint, chunks } = await source.snapshot();
  vi.spyOn(source, "snapshot").mockResolvedValue({
    checkpoint: { ...checkpoint, damage: "A hole." },
    chunks,
  });
  await expect(take({ isFull: true })).rejects.toThrow("A hole.");
  expect(disk.paths()).toEqual(paths);
});

test("no damaged full backup counts towards retention, however many there are", async () => {
  const { disk, take } = await threeBackups();
  const fulls: string[] = [];
  for (let count = 0; count < 4; count++) fulls.push(`/b/${(await take({ isFull: true })).added[0]!.name}`);
  for (const path of fulls.slice(1, 3)) disk.put(path, disk.get(path)!.subarray(0, -1));
  expect((await take({ keepCount: 3, forcesPrune: true })).removed).toEqual([]);
  await take({ keepCount: 2, forcesPrune: true });
  expect(disk.paths()[0]).toBe(fulls[0]);
});
