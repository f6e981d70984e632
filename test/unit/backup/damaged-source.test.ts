import { describe, expect, test, vi } from "vitest";
import { directorySource } from "../../../src/backup/directory-source.ts";
import { markRestore } from "../../../src/backup/restore-marker.ts";
import { DiskError } from "../../../src/base/ports.ts";
import { createPrng } from "../../../src/base/prng.ts";
import type { BackupFlags } from "../../../src/cli/commands/backup/backup-context.ts";
import type { BackupVerb } from "../../../src/cli/commands/backup/run-backup-command.ts";
import { runBackupCommand } from "../../../src/cli/commands/backup/run-backup-command.ts";
import type { Zxid } from "../../../src/protocol/zxid.ts";
import { nodeClock } from "../../../src/server/node-ports.ts";
import { LOG_MARK } from "../../../src/storage/directory/log-mark.ts";
import { COMMITTED, encodeSafetyRecord } from "../../../src/storage/directory/safety-record.ts";
import { commandsOf } from "../../support/clients/backup-commands.ts";
import { LoggedHistory } from "../../support/data/logged-history.ts";
import { logBytes, newDisk, payloadOf, scanLog } from "../../support/data/storage.ts";

const FIRST = "log.100000001";
const MIDDLE = "log.200000001";
const LAST = "log.300000001";

/** A directory with three epochs of 20 txns. With `hasBackup`, `/backups` holds the first. */
async function directory({ hasBackup = false } = {}) {
  const disk = newDisk();
  const commands = commandsOf(disk, "unused");
  const path = (name: string) => `/data/version-2/${name}`;
  const history = new LoggedHistory().epoch(1, 20).store(disk);
  const backup = (flags: Partial<BackupFlags> = {}) => commands("backup", { dataDir: "/data", ...flags });
  if (hasBackup) await backup();
  history.epoch(2, 20).epoch(3, 20).store(disk);
  const change = (name: string, edit: (bytes: Buffer) => Uint8Array) =>
    disk.put(path(name), edit(Buffer.from(disk.get(path(name)) ?? [])));
  return {
    disk,
    history,
    backup,
    change,
    path,
    run: (verb: BackupVerb, flags: Partial<BackupFlags> = {}) =>
      commands(verb, { dataDir: "/new", ...flags }),
    remove: (name: string) => disk.remove(path(name)),
    stored: () => disk.paths().filter((other) => other.startsWith("/backups")),
  };
}

type Directory = Awaited<ReturnType<typeof directory>>;

const zeroSector = (bytes: Buffer) => bytes.fill(0, 1024, 1536);
const flipBit = (bytes: Buffer) => bytes.with(1100, bytes[1100]! ^ 1);
const keepRecords = (count: number) => (bytes: Buffer) =>
  bytes.subarray(0, scanLog(bytes).records[count]!.offset);
/** Makes the server's later digests differ from the tree in its files. */
const diverge = ({ database }: LoggedHistory) => database.tree.digests.sum.add(1);

const DAMAGE: [what: string, finding: string, cause: (files: Directory) => unknown][] = [
  ["a zeroed sector in the last log", "zeroed sectors", ({ change }) => change(LAST, zeroSector)],
  ["a zeroed sector in an earlier log", MIDDLE, ({ change }) => change(MIDDLE, zeroSector)],
  ["a zeroed first sector", "zeroed sectors", ({ change }) => change(LAST, (bytes) => bytes.fill(0, 0, 512))],
  ["a flipped bit", `${LAST} is damaged`, ({ change }) => change(LAST, flipBit)],
  ["the log of an epoch is missing", "txns are missing", ({ remove }) => remove(MIDDLE)],
  ["the first log is missing", "txns are missing", ({ remove }) => remove(FIRST)],
  ["a log is cut between records", "txns are missing", ({ change }) => change(MIDDLE, keepRecords(9))],
  ["a log is cut within a record", MIDDLE, ({ change }) => change(MIDDLE, (bytes) => bytes.subarray(0, 999))],
  [
    "a log within an epoch is missing",
    "txns are missing",
    ({ history, disk, remove }) => history.log(5).log(5).store(disk) && remove("log.300000015"),
  ],
  [
    "an empty log shows that txns are missing",
    "to log.300000020 are missing",
    ({ change }) => change("log.300000020", () => Buffer.alloc(0)),
  ],
  [
    "the tree differs from the digests",
    "does not have the digest",
    ({ history, disk }) => {
      diverge(history);
      history.log(2).store(disk);
    },
  ],
  [
    "a snapshot differs from its digest",
    "does not have the digest",
    ({ history, disk }) => {
      diverge(history);
      history.snapshot().store(disk);
    },
  ],
  [
    "only an unreadable snapshot has the last txns",
    "snapshot.300000014 cannot be read",
    async ({ history, disk, change, remove }) => {
      history.snapshot().store(disk);
      change("snapshot.300000014", flipBit);
      await remove(LAST);
    },
  ],
  [
    "the last log ends before the commit record",
    "0x300000014 was committed",
    ({ change }) => {
      change(COMMITTED, () => encodeSafetyRecord((writer) => writer.writeZxid(0x3_0000_0014 as Zxid)));
      change(LAST, keepRecords(9));
    },
  ],
  [
    "the newest log is gone",
    `has no log file from ${LAST} on`,
    ({ change, remove }) => {
      change(LOG_MARK, () => encodeSafetyRecord((writer) => writer.writeZxid(0x3_0000_0001 as Zxid)));
      return remove(LAST);
    },
  ],
  [
    "the server's mark",
    "has found damage",
    ({ change }) => change("currentEpoch", () => Buffer.from("3 damaged")),
  ],
];

describe.each([false, true])("a damaged directory (after a backup: %s)", (hasBackup) => {
  test.each(DAMAGE)("is rejected or saved as partial: %s", async (_what, finding, cause) => {
    const files = await directory({ hasBackup });
    const { backup, run, stored } = files;
    const before = stored();
    await cause(files);
    const expectMarked = (result: string, pattern: RegExp) => {
      expect(result).toMatch(pattern);
      expect(result).toContain(finding);
      expect(result).not.toContain("Checked");
    };
    for (const full of [false, true]) expectMarked(await backup({ full }), /^exit 1.*--allow-partial/s);
    expect(stored()).toEqual(before);
    expectMarked(await backup({ allowPartial: true, keep: 1 }), /^exit 3.*PARTIAL/s);
    expect(stored()).toEqual([...before, expect.any(String)]);
    for (const verb of ["list", "verify"] as const) expectMarked(await run(verb), /^exit 3.*\nPARTIAL/s);
    expectMarked(await run("list", { json: true }), /"kind":"partial"/);
    expectMarked(await run("restore"), /^exit 1.*is partial/s);
    expectMarked(await run("restore", { allowPartial: true }), /^exit 3.*PARTIAL.*Restored into/s);
  });
});

test("a directory without a readable snapshot is rejected even as partial", async () => {
  const { backup, change } = await directory();
  change("snapshot.0", (bytes) => bytes.subarray(0, 50));
  expect(await backup({ allowPartial: true })).toMatch(/^exit 1.*snapshot.0 is broken/s);
});

test("a partial backup succeeds however long its damage report is", async () => {
  const { backup, change, run } = await directory();
  for (let count = 10; count < 99; count++) change(`snapshot.4000000${count}`, () => Buffer.alloc(20));
  change(LAST, flipBit);
  await backup({ allowPartial: true });
  expect(await run("list")).toMatch(/^exit 3.*\nPARTIAL/s);
});

test("a partial backup neither hides nor replaces the complete ones", async () => {
  const { backup, change, run, history, disk, stored } = await directory({ hasBackup: true });
  const complete = stored();
  change(MIDDLE, keepRecords(0));
  await backup({ allowPartial: true });
  expect(await run("restore")).toContain("--at 0x100000014 for the newest complete backup");
  expect(await run("restore", { at: "0x100000014", dryRun: true })).toMatch(/^exit 0.*24 znodes/s);
  expect(await run("restore", { at: "0x300000014" })).toMatch(/^exit 1.*is partial/s);
  history.store(disk);
  expect(await backup({ keep: 2, allowPartial: true })).toMatch(/^exit 0.*the full.*the incremental/s);
  expect(stored()).toEqual(expect.arrayContaining(complete));
  for (const flags of [{}, { at: "0x200000005" }, { at: "0x300000014" }])
    expect(await run("restore", { ...flags, dryRun: true })).toMatch(/^exit 0/);
  await backup({ keep: 1 });
  expect(await run("verify")).toMatch(/^exit 0.*1 of 1/s);
});

describe("a backup is complete", () => {
  test("after a torn last write", async () => {
    const { backup, change } = await directory();
    change(LAST, (bytes) => Buffer.concat([bytes.subarray(0, -30), Buffer.alloc(4096)]));
    expect(await backup()).toMatch(/^exit 0.*incomplete write.*holds 63 znodes/s);
  });

  test("if the log compensates for an unreadable snapshot", async () => {
    const { backup, change, history, disk } = await directory();
    history.snapshot().store(disk);
    change("snapshot.300000014", flipBit);
    expect(await backup()).toMatch(/^exit 0.*cannot be read.*holds 64 znodes/s);
  });

  test.each([zeroSector, flipBit, keepRecords(9)])(
    "if a snapshot compensates for a damaged log (%#)",
    async (edit) => {
      const { backup, change, history, disk } = await directory({ hasBackup: true });
      history.snapshot().log(1).store(disk);
      change(MIDDLE, edit);
      expect(await backup()).toMatch(/^exit 0\nA full backup was needed.*holds 65 znodes/s);
    },
  );

  test("if a standalone server has deleted ephemerals without a txn", async () => {
    const { backup, history, disk } = await directory();
    history.log(2, { ephemeral: true }).database.removeDeadEphemerals();
    history.log(1).store(disk);
    expect(await backup()).toMatch(/^exit 0.*holds 65 znodes/s);
  });

  test.each([1536, 1700])("if a running server overtakes the reader at byte %i", async (end) => {
    const { backup, change, history, disk, path } = await directory();
    change(LAST, (bytes) => bytes.fill(0, scanLog(bytes).records[4]!.offset, end));
    const openRead = disk.openRead.bind(disk);
    vi.spyOn(disk, "openRead").mockImplementation(async (name) => {
      const reader = await openRead(name);
      if (name === path(LAST)) history.store(disk);
      return reader;
    });
    expect(await backup()).toMatch(/^exit 0\nWrote.*holds 48 znodes/s);
  });
});

test("a commit that a running server records during the backup is no sign of damage", async () => {
  const { backup, change, history, disk, path } = await directory();
  const openRead = disk.openRead.bind(disk);
  vi.spyOn(disk, "openRead").mockImplementation((name) => {
    if (name === path(LAST)) {
      const { database } = history.log(1).store(disk);
      change(COMMITTED, () => encodeSafetyRecord((writer) => writer.writeZxid(database.lastProcessedZxid)));
    }
    return openRead(name);
  });
  expect(await backup()).toMatch(/^exit 0.*holds 64 znodes/s);
});

test.each([LAST, "snapshot.0"])(
  "a directory is read again if %s is purged during the backup",
  async (purged) => {
    const { backup, history, disk, path, remove } = await directory();
    const openRead = disk.openRead.bind(disk);
    vi.spyOn(disk, "openRead").mockImplementation(async (name) => {
      if (name === path(purged) && disk.paths().includes(name)) {
        history.snapshot().log(1).store(disk);
        await remove(purged);
      }
      return openRead(name);
    });
    expect(await backup()).toMatch(/^exit 0.*holds 65 znodes/s);
  },
);

describe("with a separate dataLogDir", () => {
  const directories = { dataDir: "/data", dataLogDir: "/logs" };

  async function moveLogs({ disk }: Directory) {
    for (const path of disk.paths().filter((each) => each.includes("/log."))) {
      disk.put(path.replace("/data", "/logs"), disk.get(path)!);
      await disk.remove(path);
    }
    return async () => (await directorySource({ disk, clock: nodeClock }, directories)).checkpoint();
  }

  test.each(DAMAGE)("%s is found", async (_, finding, cause) => {
    const files = await directory();
    await cause(files);
    const load = await moveLogs(files);
    expect((await load()).damage).toContain(finding);
  });

  test("the last restore is found, and an empty next log is no damage", async () => {
    const files = await directory();
    files.change("log.300000015", () => Buffer.alloc(0));
    await markRestore(files.disk, "/data", 0);
    const load = await moveLogs(files);
    const { restoreId, damage } = await load();
    expect([restoreId, damage]).toEqual([expect.any(String), undefined]);
  });

  test("the newest of two unreadable snapshots shows that txns are missing", async () => {
    const files = await directory();
    for (const name of ["snapshot.100000005", "snapshot.400000001"])
      files.change(name, () => Buffer.alloc(99, 1));
    const load = await moveLogs(files);
    expect((await load()).damage).toContain("snapshot.400000001 cannot be read");
  });

  test("the load is repeated if the newest log disappears meanwhile", async () => {
    const files = await directory();
    const load = await moveLogs(files);
    const { disk } = files;
    const openRead = disk.openRead.bind(disk);
    disk.openRead = async (path) => {
      if (!path.endsWith(LAST)) return openRead(path);
      await disk.remove(path);
      throw new DiskError("ENOENT", "open", path);
    };
    expect((await load()).zxid).toBe(0x2_0000_0014);
  });

  test("a backup does not fill the disk of the logs", async () => {
    const files = await directory();
    await moveLogs(files);
    const space = {
      measure: async () => ({ totalBytes: 1e6, freeBytes: 1000 }),
      isSameDisk: async (path: string) => path.startsWith("/logs"),
      async awaitRoom() {},
    };
    const output = { out: vi.fn(), err: vi.fn() };
    await runBackupCommand("backup", { ...directories, location: "/backups" }, output, {
      disk: files.disk,
      clock: nodeClock,
      rng: createPrng(1),
      space,
      prompt: undefined,
    });
    expect([output.err.mock.lastCall, files.stored()]).toEqual([[expect.stringContaining("no room")], []]);
  });
});

test("a hole in an older log is damage, even if a second read finds records there", async () => {
  const { backup, change, history, disk, path } = await directory();
  change(MIDDLE, flipBit);
  const openRead = disk.openRead.bind(disk);
  disk.openRead = async (name) => {
    const reader = await openRead(name);
    if (name === path(MIDDLE)) history.store(disk);
    return reader;
  };
  expect(await backup()).toMatch(/^exit 1.*is damaged/s);
});

test("a record with a correct checksum that is no txn is damage", async () => {
  const { backup, change } = await directory();
  change("log.300000015", () => logBytes([0x3_0000_0015], (zxid) => payloadOf(zxid).subarray(0, 40)));
  expect(await backup()).toMatch(/^exit 1.*is damaged/s);
});

test("a backup does not report a part that it has pruned at once", async () => {
  const { backup, stored } = await directory({ hasBackup: true });
  const printed = await backup({ full: true, keep: 1 });
  expect([printed.match(/Wrote the \w+/g), stored().length]).toEqual([["Wrote the full"], 1]);
});
