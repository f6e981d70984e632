import { describe, expect, it } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import type { VirtualDisk } from "../../../../sim/virtual/virtual-disk.ts";
import { zxidText } from "../../../../src/protocol/zxid.ts";
import { filesFrom, readLog } from "../../../../src/storage/log/log-reader.ts";
import { TxnLog } from "../../../../src/storage/log/txn-log.ts";
import { cleanTail, logBytes, newDisk, payloadOf, range, zx } from "../../../support/data/storage.ts";

const DIR = "/data/version-2";

function diskWith(logs: Record<string, readonly number[] | Uint8Array>): VirtualDisk {
  const disk = newDisk();
  for (const [name, log] of Object.entries(logs)) {
    disk.put(
      `${DIR}/${name}`,
      log instanceof Uint8Array ? log : Buffer.concat([logBytes(log), Buffer.alloc(3000)]),
    );
  }
  return disk;
}

async function read(disk: VirtualDisk, from: number, through: number): Promise<number[]> {
  const zxids: number[] = [];
  for await (const records of readLog({ disk, directory: DIR, from: zx(from), through: zx(through) })) {
    for (const record of records) {
      expect(record.bytes.equals(payloadOf(record.zxid))).toBe(true);
      zxids.push(record.zxid);
    }
  }
  return zxids;
}

describe("readLog", () => {
  const logs = { "log.1": range(1, 9), "log.a": range(10, 25), "log.1a": range(26, 40) };

  it.each([
    [1, 40],
    [5, 5],
    [9, 10],
    [10, 25],
    [12, 30],
    [40, 40],
    [0, 3],
  ])("returns the records %d to %d", async (from, through) => {
    expect(await read(diskWith(logs), from, through)).toEqual(range(Math.max(1, from), through));
  });

  it("returns the available records of a shorter log, and nothing for an empty range", async () => {
    expect(await read(diskWith(logs), 38, 90)).toEqual([38, 39, 40]);
    expect(await read(diskWith(logs), 50, 90)).toEqual([]);
    expect(await read(diskWith(logs), 9, 8)).toEqual([]);
    expect(await read(diskWith({ "log.5": range(5, 8) }), 1, 8)).toEqual([5, 6, 7, 8]);
  });

  it("does not open files that it does not need", async () => {
    const disk = diskWith(logs);
    disk.inject({ operation: "open", path: /log\.(1|1a)$/, code: "EIO" });
    expect(await read(disk, 11, 20)).toEqual(range(11, 20));
  });

  it("returns the records of a small file in one chunk", async () => {
    const options = { disk: diskWith(logs), directory: DIR, from: zx(1), through: zx(30) };
    const counts: number[] = [];
    for await (const records of readLog(options)) counts.push(records.length);
    expect(counts).toEqual([9, 16, 5]);
  });

  // A leader sends one batch in a turn, and must outrun the writes of its clients.
  it("returns small records in batches of about 1 MiB", async () => {
    const log = logBytes(range(1, 3000), (zxid) => payloadOf(zxid, new Uint8Array(1000)));
    const options = { disk: diskWith({ "log.1": log }), directory: DIR, from: zx(1), through: zx(3000) };
    const counts: number[] = [];
    for await (const records of readLog(options)) counts.push(records.length);
    expect(Math.max(...counts)).toBeGreaterThan(900);
  });

  it("reads large files in chunks", async () => {
    const disk = diskWith({
      "log.1": logBytes(range(1, 30), (zxid) => payloadOf(zxid, new Uint8Array(200_000))),
    });
    let chunks = 0;
    const zxids: number[] = [];
    for await (const records of readLog({ disk, directory: DIR, from: zx(1), through: zx(30) })) {
      chunks++;
      zxids.push(...records.map((record) => record.zxid));
    }
    expect(zxids).toEqual(range(1, 30));
    expect(chunks).toBeGreaterThan(4);
  });

  it("reads the durable records while the log is being written", async () => {
    const disk = newDisk();
    await disk.makeDirectory(DIR);
    const log = new TxnLog({
      disk,
      clock: new VirtualClock(),
      directory: DIR,
      after: cleanTail(),
      preAllocBytes: 4096,
    });
    for (const zxid of range(1, 60)) {
      log.append(zx(zxid), payloadOf(zxid));
      if (zxid % 10 === 5) log.roll();
      if (zxid % 7 !== 0) continue;
      const durable = await log.commit();
      expect(await read(disk, 1, durable)).toEqual(range(1, zxid));
    }
  });

  it("stops at damage, and reports its position", async () => {
    const bytes = logBytes(range(1, 9));
    bytes[200]! ^= 1;
    await expect(read(diskWith({ "log.1": bytes }), 1, 9)).rejects.toThrow(
      /\/data\/version-2\/log\.1 cannot be read beyond offset \d+: CRC check failed/,
    );
  });

  it("stops at the first later record if the last wanted zxid is not in the log", async () => {
    const epoch = 2 ** 32;
    const bytes = logBytes([1, 2, ...range(epoch + 1, epoch + 9)]);
    bytes[bytes.length - 2]! ^= 1;
    expect(await read(diskWith({ "log.1": bytes }), 1, epoch)).toEqual([1, 2]);
  });

  it("closes the file when the reader stops early", async () => {
    const disk = diskWith(logs);
    for await (const records of readLog({ disk, directory: DIR, from: zx(1), through: zx(40) })) {
      expect(records[0]!.zxid).toBe(1);
      break;
    }
  });
});

it("filesFrom keeps the file that starts at or below the wanted zxid, and all later ones", () => {
  const files = [1, 5, 10].map((zxid) => ({ name: `log.${zxid}`, zxid: zx(zxid) }));
  const names = (from: number) => filesFrom(files, zx(from)).map((file) => file.zxid as number);
  expect([0, 1, 4, 5, 9, 10, 99].map(names)).toEqual([
    [1, 5, 10],
    [1, 5, 10],
    [1, 5, 10],
    [5, 10],
    [5, 10],
    [10],
    [10],
  ]);
  expect(filesFrom([], zx(3))).toEqual([]);
  expect(zxidText(zx(0x1_0000_0021))).toBe("0x100000021");
});
