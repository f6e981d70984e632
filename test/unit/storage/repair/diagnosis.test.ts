import { describe, expect, test } from "vitest";
import type { VirtualDisk } from "../../../../sim/virtual/virtual-disk.ts";
import { DisallowedError } from "../../../../src/protocol/jute-reader.ts";
import { makeZxid } from "../../../../src/protocol/zxid.ts";
import { diagnose } from "../../../../src/storage/repair/diagnosis.ts";
import type { DigestVerdict } from "../../../../src/storage/snapshot/snapshot-port.ts";
import { logBytes, newDisk, range, recoverZxids, ZxidDatabase } from "../../../support/data/storage.ts";

import { vectorBytes } from "../../../support/data/vectors.ts";

const DIRECTORY = "/data/version-2";
/** Enough of a gzip file to look complete, though nothing can be read from it. */
const BROKEN_GZIP = Buffer.from("1f8b".padEnd(40, "e"), "hex");

/** A disk with snapshot.0 and these files. */
async function diskWith(files: Record<string, Uint8Array>): Promise<VirtualDisk> {
  const disk = newDisk();
  await recoverZxids(disk);
  for (const [name, bytes] of Object.entries(files)) disk.put(`${DIRECTORY}/${name}`, bytes);
  return disk.reboot("kept");
}

test("a damaged snapshot is a loss only if the log does not reach as far", async () => {
  const findingWith = async (last: number) => {
    const disk = await diskWith({ "log.1": logBytes(range(1, last)), "snapshot.5.gz": BROKEN_GZIP });
    return (await diagnose(recoverZxids(disk))).damage?.finding;
  };
  expect(await findingWith(5)).toBeUndefined();
  expect(await findingWith(4)).toMatch(/snapshot.5.gz cannot be used: .* reach only to 0x4/);
});

describe.each([
  ["a setting", new DisallowedError("start with extendedTypesEnabled=false")],
  ["the memory", new RangeError("Array buffer allocation failed")],
])("a snapshot that only %s prevents from loading", (_, error) => {
  class Failing extends ZxidDatabase {
    override snapshotLoaded(): void {
      throw error;
    }
  }
  const start = (disk: VirtualDisk) => diagnose(recoverZxids(disk, { createTarget: () => new Failing() }));

  test("is no damage, and nothing is to be discarded", async () => {
    const { message } = await start(await diskWith({ "log.1": logBytes([1]) })).catch((error) => error);
    expect(message).toContain(error.message);
    expect(message).not.toMatch(/begins empty|truncate|lost permanently/);
  });
});

test("a snapshot with a wrong checksum is damage, even if its load fails as for a lack of memory", async () => {
  const snapshot = Buffer.from(vectorBytes("standalone-restart/version-2/snapshot.2b"));
  snapshot.write("/{", snapshot.indexOf("/zookeeper"));
  class Failing extends ZxidDatabase {
    override node(path: string): void {
      if (path.startsWith("/{ookeeper")) throw new RangeError("Array buffer allocation failed");
    }
  }
  const disk = await diskWith({ "snapshot.2b": snapshot });
  const { damage } = await diagnose(recoverZxids(disk, { createTarget: () => new Failing() }));
  expect(damage?.finding).toContain("snapshot.2b");
});

test("a read error on the only snapshot brings no advice to discard data", async () => {
  const disk = await diskWith({ "log.5": logBytes([5]) });
  disk.inject({ operation: "read", path: /snapshot\.0/, code: "EACCES" });
  await expect(recoverZxids(disk)).rejects.toThrow(/EACCES.*may be intact(?!.*lost permanently)/);
});

test("a read error on a snapshot does not trigger a repair", async () => {
  const disk = await diskWith({ "snapshot.5.gz": BROKEN_GZIP });
  disk.inject({ operation: "read", path: /snapshot\.5/, code: "EIO" });
  await expect(diagnose(recoverZxids(disk))).rejects.toThrow("EIO");
});

test.each([
  ["within an epoch", makeZxid(1, 1), makeZxid(1, 2), false, 0],
  ["where an epoch begins", makeZxid(1, 1), makeZxid(2, 1), true, 1],
  ["where a standalone server has joined an ensemble", makeZxid(0, 1), makeZxid(1, 1), false, 1],
])("whether txns seem lost if the digest stops matching %s", async (_, good, bad, isLoss, warnings) => {
  class Judging extends ZxidDatabase {
    validateLastTxn(): DigestVerdict {
      return this.zxid === bad ? "differs" : "agrees";
    }
  }
  const disk = await diskWith({ [`log.${good.toString(16)}`]: logBytes([good, bad]) });
  const { damage, recovered } = await diagnose(recoverZxids(disk, { createTarget: () => new Judging() }));
  expect(damage?.suspectAfter).toBe(isLoss ? good : undefined);
  expect(recovered!.notices).toHaveLength(warnings);
});

test("zeroed sectors are a loss if the next file begins another epoch, and none if it continues this one", async () => {
  const zeroed = logBytes(range(1, 40)).fill(0, 1024, 1536);
  const { lastZxid, notices } = await recoverZxids(await diskWith({ "log.1": zeroed }));
  expect(notices[0]).toMatch(/with \d+ later records of the same write/);
  const findingWith = async (next: number) => {
    const disk = await diskWith({ "log.1": zeroed, [`log.${next.toString(16)}`]: logBytes([next]) });
    return (await diagnose(recoverZxids(disk))).damage?.finding;
  };
  expect(await findingWith(makeZxid(1, 1))).toContain("has zeroed sectors");
  expect(await findingWith(lastZxid + 1)).toBeUndefined();
});

test("a txn that was logged twice is not damage, in any file", async () => {
  const disk = await diskWith({ "log.1": logBytes([1, 2]), "log.3": logBytes([3, 4, 4, 5]) });
  expect(await diagnose(recoverZxids(disk))).toMatchObject({ damage: undefined, recovered: { lastZxid: 5 } });
});

test("an unfinished snapshot is no loss, and does not hide an older one that is", async () => {
  const files = { "log.1": logBytes([1, 2]), "snapshot.9": Buffer.alloc(20) };
  expect((await diagnose(recoverZxids(await diskWith(files)))).damage).toBeUndefined();
  const { damage } = await diagnose(recoverZxids(await diskWith({ ...files, "snapshot.5.gz": BROKEN_GZIP })));
  expect(damage?.finding).toContain("snapshot.5.gz");
});

test("a read error behind a damaged snapshot does not trigger a repair either", async () => {
  const disk = await diskWith({ "snapshot.5.gz": BROKEN_GZIP });
  disk.inject({ operation: "read", path: /snapshot\.0/, code: "EIO" });
  await expect(diagnose(recoverZxids(disk))).rejects.toThrow("EIO");
});

test("zeroed sectors in two logs are reported at the first, and are not taken for a torn write", async () => {
  const zeroed = (epoch: number) =>
    logBytes(range(makeZxid(epoch, 1), makeZxid(epoch, 40))).fill(0, 1024, 1536);
  const disk = await diskWith({ "log.1": zeroed(0), "log.100000001": zeroed(1) });
  const { damage } = await diagnose(recoverZxids(disk));
  expect([damage?.log?.path, damage?.tornTail]).toEqual([`${DIRECTORY}/log.1`, undefined]);
});

test("a torn write that the next log has continued does not affect a later epoch", async () => {
  class Agreeing extends ZxidDatabase {
    validateLastTxn = (): DigestVerdict => "agrees";
  }
  const disk = await diskWith({
    "log.1": logBytes([1, 2]).subarray(0, -20),
    "log.2": logBytes([2, makeZxid(1, 5)]),
  });
  expect((await diagnose(recoverZxids(disk, { createTarget: () => new Agreeing() }))).damage).toBeUndefined();
});
