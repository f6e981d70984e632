import { expect, test, vi } from "vitest";
import { VirtualClock } from "../../../../../sim/virtual/virtual-clock.ts";
import { makeZxid } from "../../../../../src/protocol/zxid.ts";
import type { StorageFactory } from "../../../../../src/server/disk/storage-factory.ts";
import { DataRepair } from "../../../../../src/server/ensemble/repair/data-repair.ts";
import { recoverMember } from "../../../../../src/server/ensemble/repair/recover-member.ts";
import { SafetyFiles } from "../../../../../src/server/ensemble/safety/safety-files.ts";
import { Timeline } from "../../../../../src/server/observability/timeline.ts";
import { SILENT_LOG } from "../../../../../src/server/start-server.ts";
import { EpochFiles } from "../../../../../src/storage/directory/epoch-files.ts";
import { encodeSafetyRecord } from "../../../../../src/storage/directory/safety-record.ts";
import { diagnose } from "../../../../../src/storage/repair/diagnosis.ts";
import { membershipOf } from "../../../../support/core/membership.ts";
import {
  logBytes,
  newDisk,
  openDirectory,
  payloadOf,
  range,
  recoverZxids,
  zx,
} from "../../../../support/data/storage.ts";
import { type Overrides, override } from "../../../../support/override.ts";
import { newConfig, newPorts, serverContext } from "../../../../support/servers/server-parts.ts";

const DIRECTORY = "/data/version-2";
const LOG = `${DIRECTORY}/log.100000001`;
const txn = (counter: number) => makeZxid(1, counter);

/** A member whose log has records of 2 kB, and a zeroed sector in the third. */
async function damaged(records: number, committed: number, hasLineage = true) {
  const disk = newDisk();
  await (await recoverZxids(disk)).directory.release();
  const bytes = logBytes(range(1, records).map(txn), (zxid) => payloadOf(zxid, Buffer.alloc(2000, "x")));
  disk.put(LOG, bytes.fill(0, 5120, 5632));
  for (const name of ["currentEpoch", "acceptedEpoch"]) disk.put(`${DIRECTORY}/${name}`, Buffer.from("1"));
  disk.put(
    `${DIRECTORY}/safety.committed`,
    encodeSafetyRecord((writer) => writer.writeZxid(txn(committed))),
  );
  const lineage = { epochs: [{ epoch: 1, base: zx(0), id: 1, isUnverified: false }], joined: [] };
  const file = new SafetyFiles(disk, DIRECTORY, SILENT_LOG).lineageFile(lineage, membershipOf([1]));
  if (hasLineage) disk.put(`${DIRECTORY}/${file.name}`, file.bytes);
  const recover = () => {
    disk.processEnded();
    return recoverZxids(disk);
  };
  const factory = {
    recover: vi.fn(recover),
    recordBytesMax: 4096,
    createDatabase() {},
  } satisfies Overrides<StorageFactory>;
  const repair = new DataRepair(
    override(serverContext().storage.storageFactory, factory),
    await openDirectory(disk),
    newPorts({
      disk,
      clock: new VirtualClock(),
      log: SILENT_LOG,
    }),
  );
  await repair.begin((await diagnose(recover())).damage!);
  return { repair, disk, factory, recover, epochs: new EpochFiles(disk, DIRECTORY) };
}

test.each([
  [5, 2, true, "torn", 2],
  [5, 3, true, "lost-flush", 2],
  [5, 3, false, "torn", 2],
  [30, 2, true, "torn", 2],
  [30, 3, true, "zeroed", 30],
  [30, 2, false, "unknown", 30],
])(
  "a log of %i txns, %i of them committed (lineage: %s), counts as %s and reaches txn %i",
  async (records, committed, hasLineage, suspectedLoss, last) => {
    const { repair } = await damaged(records, committed, hasLineage);
    expect(repair).toMatchObject({
      suspectedLoss,
      extent: { lastZxid: txn(last), isExact: false },
      committed: txn(Math.min(last, committed)),
    });
  },
);

test("a torn log is cut only after the decision to resume, and a copy is kept", async () => {
  const { repair, disk, epochs } = await damaged(5, 2);
  const before = Buffer.from(disk.get(LOG)!);
  expect((await repair.reload()).lastZxid).toBe(-1);
  repair.isResuming = true;
  expect(await repair.reload()).toMatchObject({ lastZxid: txn(2), repairedEpoch: 1 });
  expect([repair.isDamaged, await epochs.isFenced()]).toEqual([false, false]);
  expect(disk.paths().filter((path) => before.equals(disk.get(path)!))).toEqual([
    expect.stringContaining("damaged"),
  ]);
});

test("the decision to resume does not apply to damage that is found afterwards", async () => {
  const { repair, disk, epochs, factory, recover } = await damaged(5, 2);
  const worse = Buffer.from(disk.get(LOG)!).fill(0, 3072, 3584);
  factory.recover.mockImplementationOnce(() => {
    disk.put(LOG, worse);
    return recover();
  });
  repair.isResuming = true;
  expect((await repair.reload()).repairedEpoch).toBeUndefined();
  expect([repair.isDamaged, repair.isReady, await epochs.isFenced()]).toEqual([true, false, true]);
});

test.each([
  [5, true],
  [6, false],
])("five intact txns, with %i committed, are known to be the whole log: %s", async (committed, isExact) => {
  const { repair, disk } = await damaged(5, committed);
  const found = vi.fn();
  repair.observe(new Timeline(new VirtualClock()), found);
  disk.put(LOG, logBytes(range(1, 5).map(txn)));
  await repair.begin({ finding: "a snapshot is lost" });
  expect(repair.extent).toEqual({ lastZxid: txn(5), isExact });
  expect(found).toHaveBeenCalledOnce();
});

test.each([
  [2, false],
  [3, true],
])("a wrong digest after txn 2 is tolerated; one after txn %i remains damage: %s", async (after, remains) => {
  const { repair, disk, epochs, factory, recover } = await damaged(5, 5);
  disk.put(LOG, logBytes(range(1, 5).map(txn)));
  await repair.begin({ finding: "the digest differs", suspectAfter: txn(2) });
  expect(repair.suspectedLoss).toBe("digest");
  factory.recover.mockImplementation(async () => ({
    ...(await recover()),
    epochGap: { path: LOG, after: txn(after) },
  }));
  repair.isResuming = true;
  await repair.reload();
  expect([repair.isDamaged, await epochs.isFenced()]).toEqual([remains, remains]);
});

test.each([
  [1, 1, [1, 2], true],
  [0, 1, [1, 2], false],
  [2, 1, [1, 2], false],
  [1, 1, [1, -2], false],
])(
  "with the epochs %i and %i and the servers %j, peers can repair a member: %s",
  async (current, accepted, ids, canRepair) => {
    const disk = newDisk();
    disk.put(`${DIRECTORY}/currentEpoch`, Buffer.from(`${current}`));
    disk.put(`${DIRECTORY}/acceptedEpoch`, Buffer.from(`${accepted}`));
    const recover = vi.fn(async () => ({ skippedSnapshots: [] }));
    const config = newConfig({ ensemble: { membership: membershipOf(ids) }, files: { serverId: 1 } });
    await recoverMember(
      config,
      newPorts({ disk }),
      override(serverContext().storage.storageFactory, { recover }),
      await openDirectory(disk),
    );
    expect(recover).toHaveBeenCalledWith(expect.anything(), { canRepair });
  },
);
