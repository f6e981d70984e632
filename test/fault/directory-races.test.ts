// Every user of the data directory begins at each disk operation of every other one.
import { expect, it } from "vitest";
import { VirtualClock } from "../../sim/virtual/virtual-clock.ts";
import { virtualConfig } from "../../sim/virtual/virtual-config.ts";
import { VirtualDisk } from "../../sim/virtual/virtual-disk.ts";
import { loadDirectory } from "../../src/backup/load-directory.ts";
import { createPrng } from "../../src/base/prng.ts";
import { HistoryUnavailableError } from "../../src/history/history-errors.ts";
import { HistoryReader } from "../../src/history/history-reader.ts";
import { encodeTxn } from "../../src/protocol/txn.ts";
import type { LogWorker } from "../../src/server/disk/log-worker.ts";
import { openStorage } from "../../src/server/disk/open-storage.ts";
import { startPurges } from "../../src/server/disk/purge-schedule.ts";
import { SnapshotWorker } from "../../src/server/disk/snapshot-worker.ts";
import { StorageManager } from "../../src/server/disk/storage-manager.ts";
import { SILENT_LOG } from "../../src/server/start-server.ts";
import { logName, logNames } from "../../src/storage/directory/file-names.ts";
import { unlessMissing } from "../../src/storage/disk-errors.ts";
import { LOG_HEADER } from "../../src/storage/log/log-format.ts";
import { reclaim } from "../../src/storage/reclaim.ts";
import { DamagedFiles } from "../../src/storage/repair/damaged-files.ts";
import { purgeOldest } from "../../src/storage/retention.ts";
import { setName } from "../../src/storage/set-aside/set-names.ts";
import { setsOn } from "../support/data/set-aside.ts";
import { logBytes, range, TURNS, zx } from "../support/data/storage.ts";
import { createBody, logged } from "../support/data/tree.ts";

const DIR = "/data/version-2";
/** Each txn has a log of its own, and all but the last have a snapshot. A purge keeps the files from 3 on. */
const LAST = 6;
/** The leader's snapshot gets the name of a file that a purge of the old data deletes. */
const INSTALLED = 2;
const TRUNCATED = 3;
const EXPIRED = setName("dropped", 1);
const CONFIG = virtualConfig({ dataDir: "/data", clientPort: "2181", "autopurge.purgeInterval": "1" });
const OBSERVER = { synced() {}, slowSync() {}, digestMismatch() {}, recovered() {} };

const txn = (zxid: number) =>
  encodeTxn(logged(zxid, createBody(`/n${zxid}`, Buffer.alloc(0), { parentCVersion: zxid })));

async function open(disk: VirtualDisk) {
  const problems: unknown[] = [];
  const log = {
    ...SILENT_LOG,
    warn: (_: object, text: string) => void (/almost full/.test(text) || problems.push(text)),
  };
  const ports = { disk, clock: new VirtualClock(), timer: { ...TURNS, after }, rng: createPrng(1), log };
  const storage = await openStorage(CONFIG, ports, OBSERVER);
  const idle = { source: () => undefined, minIntervalMs: 0, newest: undefined, failed() {}, observe() {} };
  const snapshots = new SnapshotWorker({ ...ports, ...idle, store: storage.snapshots });
  const createWorker = () => ({ close: async () => {} }) as LogWorker;
  const manager = new StorageManager({ ...ports, storage, snapshots, createWorker });
  return { ...storage, disk, ports, manager, problems, lastZxid: LAST };
}

/** Only work that is due at once runs. */
function after(ms: number, callback: () => void): () => void {
  if (ms === 0) queueMicrotask(callback);
  return () => {};
}

type Member = Awaited<ReturnType<typeof open>>;

const USERS: Record<string, (member: Member) => Promise<unknown>> = {
  purge: ({ ports, directory, owner }) => startPurges(CONFIG.storage, ports, directory, owner)(),
  "a purge for space": ({ disk, directory, owner }) =>
    owner.cleanUp((deletion) =>
      purgeOldest({ disk, directory, snapRetainCount: 3 }, async () => false, deletion),
    ),
  "a cron job": ({ disk }) =>
    Promise.all(
      [
        "snapshot.0",
        "snapshot.1",
        "log.1",
        "log.2",
        "snapshot.9.tmp",
        `${EXPIRED}.log.1`,
        `${EXPIRED}.uncommitted`,
      ].map((name) => disk.remove(`${DIR}/${name}`).catch(unlessMissing)),
    ),
  async install(member) {
    const database = member.storageFactory.createDatabase();
    for (const zxid of range(1, INSTALLED)) database.replay(txn(zxid));
    await member.manager.perform({ kind: "installSnapshot", database, ...dropAbove(member, INSTALLED) });
  },
  truncation: (member) => member.manager.perform({ kind: "truncate", ...dropAbove(member, TRUNCATED) }),
  repair: ({ disk, directory, owner, storageFactory }) =>
    owner.replace(async () => {
      const file = logNames(await disk.list(DIR)).at(-1);
      const damaged = new DamagedFiles({ disk, directory, recordBytesMax: 1000 }, 2);
      if (file !== undefined)
        await damaged.repair(
          {
            file,
            offset: 0,
            previous: undefined,
            remains: Buffer.alloc(0),
            usedBytes: 0,
            isInLastEpoch: false,
          },
          LOG_HEADER,
        );
      await storageFactory.recover(directory);
    }),
  async "set-aside retention"({ disk, directory, owner }) {
    await owner.cleanUp((deletion) =>
      reclaim({ disk, directory, snapRetainCount: undefined }, async () => false, deletion),
    );
    // Without its marker, which the cron job may have deleted first, nothing says that the set has no txns.
    expect(setsOn(disk).filter(({ name, state }) => name === EXPIRED && state !== undefined)).toEqual([]);
  },
  async backup(member) {
    const loaded = await loadDirectory(member.disk, member.directory, () => {}).catch((error: Error) => {
      if (member.lastZxid !== INSTALLED || !error.message.includes("is being replaced")) throw error;
    });
    if (loaded === undefined) return;
    const { database, damage } = loaded;
    expect(damage).toBeUndefined();
    expect(database.lastProcessedZxid).toBeGreaterThanOrEqual(member.lastZxid);
    expect(database.tree.numChildren(database.tree.lookup("/"))).toBe(database.lastProcessedZxid + 1);
  },
  async history(member) {
    const reader = new HistoryReader({ disk: member.disk, directory: member.directory });
    await reader.index.update(async (work) => work());
    const zxids: number[] = [];
    try {
      for await (const records of reader.txns(zx(3), zx(LAST)))
        zxids.push(...records.map(({ zxid }) => zxid));
    } catch (error) {
      if (error instanceof HistoryUnavailableError && member.lastZxid < LAST) return;
      throw error;
    }
    expect(zxids).toEqual(range(4, LAST));
  },
};

function dropAbove(member: Member, zxid: number) {
  member.lastZxid = Math.min(member.lastZxid, zxid);
  return { zxid: zx(zxid), dropped: { after: zx(zxid), evidence: "doubtful" } } as const;
}

async function writeFiles(): Promise<VirtualDisk> {
  const { disk, database, snapshots } = await open(new VirtualDisk({ rng: createPrng(1) }));
  for (const zxid of range(1, LAST)) {
    disk.put(`${DIR}/${logName(zx(zxid))}`, logBytes([zxid], txn));
    database.replay(txn(zxid));
    if (zxid < LAST) await snapshots.write(database.snapshotSource());
  }
  for (const name of ["snapshot.9.tmp", `${EXPIRED}.log.1`]) disk.put(`${DIR}/${name}`, LOG_HEADER);
  disk.put(`${DIR}/${EXPIRED}.uncommitted`, Buffer.from('{"after":1,"last":1}'));
  return disk;
}

const files = await writeFiles();

/** Suspends `first` before one disk operation, while `second` gets as far as it can. Returns false if there is none. */
async function race(first: string, second: string, operation: number): Promise<boolean> {
  let member: Member | undefined;
  let other: Promise<unknown> | undefined;
  let operations = 0;
  const delay = async (): Promise<void> => {
    if (member === undefined) return;
    const { setAside, problems } = member;
    try {
      setAside.checkInvariants();
    } catch (error) {
      problems.push(error);
    }
    if (operations++ !== operation) return;
    other = USERS[second]!(member).catch((error) => problems.push(error));
    for (let idleTurns = 0, seen = 0; idleTurns < 5; seen = operations) {
      await new Promise(setImmediate);
      idleTurns = seen === operations ? idleTurns + 1 : 0;
    }
  };
  const disk = new VirtualDisk({ rng: createPrng(1), delay });
  for (const path of files.paths()) disk.put(path, files.get(path)!);
  member = await open(disk);
  await USERS[first]!(member);
  await other;
  const { problems, lastZxid } = member;
  member = undefined;
  const durable = disk.reboot("lost");
  const isKept = setsOn(durable).some(
    ({ state, files }) => state === "doubtful" && files.includes(logName(zx(LAST))),
  );
  const found = { problems, lastZxid: (await open(durable)).recovered.lastZxid, isKept };
  expect(found, `at operation ${operation}`).toEqual({ problems: [], lastZxid, isKept: lastZxid < LAST });
  return other !== undefined;
}

const names = Object.keys(USERS);
it.each(
  names.flatMap((first) => names.filter((name) => name !== first).map((second) => [first, second] as const)),
)("%s tolerates %s", { timeout: 120_000 }, async (first, second) => {
  let operation = 0;
  while (await race(first, second, operation)) operation++;
  expect(operation).toBeGreaterThan(2);
});
