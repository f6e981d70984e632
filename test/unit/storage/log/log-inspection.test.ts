import { beforeEach, describe, expect, it, vi } from "vitest";
import type { VirtualDisk } from "../../../../sim/virtual/virtual-disk.ts";
import type { DataDirectory } from "../../../../src/storage/directory/data-directory.ts";
import { inspectLog } from "../../../../src/storage/log/log-inspection.ts";
import { logBytes, newDisk, openDirectory, range, traced, zx } from "../../../support/data/storage.ts";

const NOTHING = { atOrBelow: undefined, above: undefined };

let disk: VirtualDisk;
let directory: DataDirectory;

beforeEach(async () => {
  disk = newDisk();
  directory = await openDirectory(disk);
  disk.put("/data/version-2/log.5", logBytes(range(5, 9)));
  disk.put("/data/version-2/log.a", logBytes(range(10, 19)));
  disk.put("/data/version-2/log.100000001", logBytes(range(0x1_0000_0001, 0x1_0000_0004)));
  disk.put("/data/version-2/snapshot.4", Buffer.alloc(10));
  disk.put("/data/version-2/snapshot.13", Buffer.alloc(123));
});

/** The server started from snapshot.13. */
const KNOWN = { completeFrom: zx(0x13), snapshotSizeFactor: 0 };

function inspection(zxid: number, through = 0x1_0000_0004, known = KNOWN) {
  return inspectLog({ disk, directory, zxid: zx(zxid), through: zx(through), ...known });
}

function sizes(...names: string[]): number {
  return names.reduce((sum, name) => sum + disk.get(`/data/version-2/${name}`)!.length, 0);
}

describe("inspectLog", () => {
  it.each([
    ["in the middle of a file", 7, 7, 8],
    ["at the end of a file", 9, 9, 10],
    ["at an epoch's end", 19, 19, 0x1_0000_0001],
    ["in a gap", 0x50, 19, 0x1_0000_0001],
    ["at the end", 0x1_0000_0004, 0x1_0000_0004, undefined],
    ["after the end", 0x2_0000_0000, 0x1_0000_0004, undefined],
  ])("finds the records around a zxid: %s", async (_, zxid, atOrBelow, above) => {
    expect(await inspection(zxid)).toMatchObject({ atOrBelow, above, snapshotBytes: 123 });
  });

  it("applies the limit of a DIFF to the txns after the zxid, and not to their files", async () => {
    const limited = { ...KNOWN, diffBytesMax: sizes("log.100000001") / 2 };
    expect(await inspection(0x1_0000_0003, undefined, limited)).toMatchObject({ above: 0x1_0000_0004 });
    expect(await inspection(7, undefined, limited)).toMatchObject(NOTHING);
  });

  it("counts each txn's overhead towards that limit, even if the files are below it", async () => {
    const limited = { ...KNOWN, diffBytesMax: 50_000, txnBytes: 10_000 };
    expect(await inspection(19, undefined, limited)).toMatchObject({ above: 0x1_0000_0001 });
    expect(await inspection(18, undefined, limited)).toMatchObject(NOTHING);
  });

  it("reports the number of bytes that would have to be read", async () => {
    expect((await inspection(7)).bytes).toBe(sizes("log.5", "log.a", "log.100000001"));
    expect((await inspection(9)).bytes).toBe(sizes("log.a", "log.100000001"));
    expect((await inspection(19)).bytes).toBe(sizes("log.100000001"));
    expect((await inspection(0x2_0000_0000)).bytes).toBe(0);
  });

  it("ignores everything after the last durable record of a file that is being written", async () => {
    const begun = { ...KNOWN, completeFrom: zx(4) };
    const whole = logBytes(range(10, 19));
    disk.put("/data/version-2/log.a", whole.subarray(0, whole.length - 7));
    disk.put("/data/version-2/log.100000001", Buffer.from("half a header"));
    expect(await inspection(7, 18, begun)).toMatchObject({ atOrBelow: 7, above: 8 });
    expect(await inspection(17, 18, begun)).toMatchObject({ atOrBelow: 17, above: 18 });
    expect(await inspection(18, 18, begun)).toMatchObject({ atOrBelow: 18, above: undefined, bytes: 0 });
    expect(await inspection(12, 11, begun)).toMatchObject({ atOrBelow: 11, above: undefined });
  });

  it("reads no file that it does not need", async () => {
    const opened: string[] = [];
    const { disk: watched } = traced(disk);
    const counting = {
      ...watched,
      openRead(path: string) {
        opened.push(path);
        return watched.openRead(path);
      },
    };
    await inspectLog({ disk: counting, directory, zxid: zx(12), through: zx(0x1_0000_0004), ...KNOWN });
    expect(new Set(opened)).toEqual(new Set(["/data/version-2/log.a"]));
  });

  it("reads no file if the needed ones are too large to be sent", async () => {
    disk.put("/data/version-2/snapshot.13", Buffer.alloc(sizes("log.a", "log.100000001")));
    const openRead = vi.spyOn(disk, "openRead");
    const limited = { ...KNOWN, snapshotSizeFactor: 1 };
    expect(await inspection(8, undefined, limited)).toMatchObject(NOTHING);
    expect(openRead).not.toHaveBeenCalled();
    expect(await inspection(9, undefined, limited)).toMatchObject({ atOrBelow: 9, above: 10 });
  });

  it("finds nothing if there is no log", async () => {
    const empty = newDisk();
    const nowhere = await openDirectory(empty);
    expect(
      await inspectLog({ disk: empty, directory: nowhere, zxid: zx(5), through: zx(9), ...KNOWN }),
    ).toEqual({
      atOrBelow: undefined,
      above: undefined,
      bytes: 0,
      snapshotBytes: 0,
    });
  });

  it("offers nothing before the start of the log", async () => {
    expect(await inspection(3)).toMatchObject(NOTHING);
  });

  describe("for a learner that is older than the snapshot from which the server started", () => {
    const E1 = 0x1_0000_0000;
    const begunAt = (zxid: number) => ({ ...KNOWN, completeFrom: zx(zxid) });
    const end = E1 + 4;

    it("offers the log across the start of an epoch if there is no snapshot at that point", async () => {
      expect(await inspection(12, end, begunAt(E1 + 2))).toMatchObject({ atOrBelow: 12, above: 13 });
      expect(await inspection(19, end, begunAt(E1 + 2))).toMatchObject({ atOrBelow: 19, above: E1 + 1 });
    });

    it.each([
      ["of a txn that the log does not have", 0x20],
      ["of the zxid at which the epoch begins", E1],
    ])("offers nothing if there is such a snapshot: %s", async (_, bridge) => {
      disk.put(`/data/version-2/snapshot.${bridge.toString(16)}`, Buffer.alloc(1));
      for (const begun of [bridge, E1 + 2]) {
        expect(await inspection(12, end, begunAt(begun))).toMatchObject(NOTHING);
        expect(await inspection(19, end, begunAt(begun))).toMatchObject(NOTHING);
      }
      expect(await inspection(E1 + 1, end, begunAt(E1 + 2))).toMatchObject({
        atOrBelow: E1 + 1,
        above: E1 + 2,
      });
    });

    it("offers nothing if such a snapshot may have been purged", async () => {
      await disk.remove("/data/version-2/snapshot.4");
      await disk.remove("/data/version-2/snapshot.13");
      disk.put(`/data/version-2/snapshot.${(E1 + 1).toString(16)}`, Buffer.alloc(1));
      expect(await inspection(12, end, begunAt(E1 + 2))).toMatchObject(NOTHING);
    });

    it("offers nothing across a gap inside an epoch, in the same file", async () => {
      disk.put("/data/version-2/log.a", logBytes([...range(10, 14), ...range(17, 19)]));
      expect(await inspection(12)).toMatchObject(NOTHING);
      expect(await inspection(17)).toMatchObject({ atOrBelow: 17, above: 18 });
    });

    it("scans no more than would be sent", async () => {
      const { disk: watched } = traced(disk);
      let opened = 0;
      const counting = {
        ...watched,
        openRead: (path: string) => {
          opened++;
          return watched.openRead(path);
        },
      };
      disk.put("/data/version-2/snapshot.13", Buffer.alloc(4 * sizes("log.100000001")));
      const known = { completeFrom: zx(E1 + 2), snapshotSizeFactor: 0.33 };
      const found = await inspectLog({ disk: counting, directory, zxid: zx(12), through: zx(end), ...known });
      expect(found.bytes).toBeGreaterThan(0.33 * found.snapshotBytes);
      expect(opened).toBe(1);
    });
  });
});
