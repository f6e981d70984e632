import { describe, expect, test } from "vitest";
import { adlerOf } from "../../../../src/storage/checksum.ts";
import { EpochFiles } from "../../../../src/storage/directory/epoch-files.ts";
import { openEpochs } from "../../../../src/storage/directory/epoch-rules.ts";
import { logNames, snapshotNames } from "../../../../src/storage/directory/file-names.ts";
import { decodeSafetyRecord, encodeSafetyRecord } from "../../../../src/storage/directory/safety-record.ts";
import { historyStartMs } from "../../../../src/storage/history-start.ts";
import { inspectLog } from "../../../../src/storage/log/log-inspection.ts";
import { replayLog } from "../../../../src/storage/recovery/log-replay.ts";
import { rejectDamage } from "../../../../src/storage/recovery/recovery-rejections.ts";
import { diagnose } from "../../../../src/storage/repair/diagnosis.ts";
import { framedRecordsIn } from "../../../../src/storage/repair/framed-records.ts";
import { GapFilling } from "../../../../src/storage/repair/gap-filling.ts";
import { HoleFilling } from "../../../../src/storage/repair/hole-filling.ts";
import { findGap, findHole } from "../../../../src/storage/repair/log-hole.ts";
import type { DigestVerdict } from "../../../../src/storage/snapshot/snapshot-port.ts";
import { NOWHERE, readSnapshot } from "../../../../src/storage/snapshot/snapshot-reader.ts";
import {
  logBytes,
  newDisk,
  openDirectory,
  payloadOf,
  range,
  recoverZxids,
  ZxidDatabase,
  zx,
} from "../../../support/data/storage.ts";
import { writeHistory } from "../../../support/data/storage-history.ts";

const DIR = "/data/version-2";
const E1 = 2 ** 32;

async function filesWith(contents: Record<string, Uint8Array>) {
  const disk = newDisk();
  for (const [name, bytes] of Object.entries(contents)) disk.put(`${DIR}/${name}`, bytes);
  return { disk, directory: await openDirectory(disk), recordBytesMax: 10_000 };
}

/** @param verdicts the digest's verdict after each txn */
async function replay(logs: Record<string, Uint8Array>, verdicts: DigestVerdict[] = []) {
  const { disk } = await filesWith(logs);
  const database = new ZxidDatabase();
  const target = Object.assign(database, {
    validateLastTxn: () => verdicts[database.txns.size - 1] ?? "unknown",
  });
  return replayLog({
    disk,
    directory: DIR,
    files: logNames(Object.keys(logs)),
    target,
    base: zx(E1),
    context: { snapshot: "snapshot.100000000", skipped: [] },
  });
}

describe("a replay", () => {
  test("ends in the last file that has records", async () => {
    expect(
      await replay({ "log.100000001": logBytes([E1 + 1]), "log.100000002": logBytes([]) }),
    ).toMatchObject({ end: { name: "log.100000001" }, tail: { empty: ["log.100000002"] } });
  });

  test("reports a single record behind a zeroed sector", async () => {
    const bytes = logBytes([E1 + 1, E1 + 2], (zxid) => payloadOf(zxid, Buffer.alloc(2000, 1))).fill(
      0,
      512,
      1024,
    );
    expect((await replay({ "log.100000001": bytes })).zeroed).toMatchObject({ offset: 16, after: E1 });
  });

  test("rejects a torn end of an epoch after which the digest differs", async () => {
    const logs = {
      "log.100000001": logBytes([E1 + 1, E1 + 2]).subarray(0, -30),
      "log.200000001": logBytes([2 * E1 + 1]),
    };
    await expect(replay(logs, ["agrees", "differs"])).rejects.toMatchObject({ reason: "log-gap" });
  });

  test.each<[DigestVerdict[], number | undefined, number]>([
    [["agrees", "unknown", "differs"], E1 + 1, 1],
    [["agrees", "differs", "unknown"], E1 + 1, 1],
    [["agrees", "agrees", "differs"], 2 * E1 + 1, 1],
    [["agrees", "differs", "agrees"], undefined, 1],
    [["differs", "differs", "differs"], undefined, 0],
  ])("of three epochs with the verdicts %j suspects a gap after %s", async (verdicts, after, count) => {
    const { epochGap, notices } = await replay(
      { "log.100000001": logBytes([E1 + 1, 2 * E1 + 1, 3 * E1 + 1]) },
      verdicts,
    );
    expect([epochGap?.after, notices.length]).toEqual([after, count]);
  });
});

test("a damaged log that the snapshot covers exactly is not read", async () => {
  const files = await writeHistory([30]);
  files.disk.put(`${DIR}/log.10`, Buffer.alloc(99, 1));
  expect((await recoverZxids(files.disk, files)).lastZxid).toBe(60);
});

test.each([true, false])(
  "a large log alone becomes a valid snapshot (last zxid: %s)",
  async (isLastZxidWritten) => {
    const { disk, directory } = await filesWith({
      "log.1": logBytes(range(1, 4), (zxid) => payloadOf(zxid, Buffer.alloc(100_000, 1))),
    });
    await recoverZxids(disk, { directory, isEmptySnapshotTrusted: true, isLastZxidWritten });
    expect(await readSnapshot(snapshotNames(["snapshot.4"])[0]!, NOWHERE, { disk, directory: DIR })).toEqual({
      lastZxid: isLastZxidWritten ? 4 : undefined,
    });
  },
);

test.each([
  ["snapshot.1.snappy", "82534e41505059000000", true],
  ["snapshot.1.GZ", "1f8b0000000000000000", true],
  ["snapshot.1.gz", "1f8b", false],
  ["snapshot.1", "0000000000000000012f", true],
])("an older %s with the bytes %s was complete: %s", async (name, hex, wasComplete) => {
  const files = await filesWith({
    [name]: Buffer.from(hex, "hex"),
    "snapshot.2": Buffer.alloc(0),
    "log.1": logBytes([1, 2]),
  });
  expect(await diagnose(recoverZxids(files.disk, files))).toMatchObject({
    rejection: wasComplete
      ? { reason: "snapshots-unreadable", file: `${DIR}/snapshot.2` }
      : { reason: "snapshot-missing" },
  });
});

test("a log without a snapshot is rejected even if its first txn cannot be decoded", async () => {
  const files = await filesWith({
    "log.100000001": logBytes([E1 + 1], (zxid) => payloadOf(zxid).subarray(0, 34)),
  });
  await expect(recoverZxids(files.disk, files)).rejects.toMatchObject({ reason: "snapshot-missing" });
});

test("the advice moves only the snapshots beyond the damage", () => {
  const skipped = [6, 5].map((zxid) => ({
    file: `snapshot.${zxid}`,
    zxid: zx(zxid),
    reason: "bad",
    wasComplete: true,
  }));
  expect(
    rejectDamage({ snapshot: undefined, skipped }, { file: "log.1", offset: 99, lastZxid: zx(5) }, "bad")
      .message,
  ).toContain("log files and snapshot.6 out of it");
});

test("an accepted epoch of 0 is not taken for a missing file", async () => {
  const { disk } = await filesWith({ acceptedEpoch: Buffer.from("0") });
  await expect(openEpochs(new EpochFiles(disk, DIR), DIR, zx(E1 + 1))).rejects.toMatchObject({
    reason: "epoch-order",
  });
});

test("a safety record of a newer format is ignored", () => {
  const bytes = Buffer.from(encodeSafetyRecord((writer) => writer.writeInt(7))).fill(2, 3, 4);
  bytes.writeUInt32BE(adlerOf(bytes.subarray(0, 8)), 8);
  expect(decodeSafetyRecord(bytes)).toBeUndefined();
});

test("history starts with the first epoch after the snapshot", async () => {
  expect(
    await historyStartMs(
      await filesWith({ "snapshot.0": Buffer.of(1), "log.100000001": logBytes([E1 + 1]) }),
    ),
  ).toBe(1_700_000_000_000);
});

test("an inspection skips a repeated txn, and ignores what is beyond its range", async () => {
  const files = await filesWith({
    "log.1": Buffer.concat([logBytes([1, 2, 2, 3, E1 + 1]), Buffer.alloc(50, 9)]),
    "snapshot.0": Buffer.of(1),
  });
  const options = { ...files, completeFrom: zx(E1 + 1), snapshotSizeFactor: 0 };
  expect((await inspectLog({ ...options, zxid: zx(1), through: zx(E1 + 1) })).above).toBe(2);
  expect((await inspectLog({ ...options, zxid: zx(3), through: zx(E1) })).above).toBeUndefined();
});

test("a file of garbage is a hole, not a gap, and a copy of the txn in its name fills it", async () => {
  const intact = logBytes([E1 + 1]);
  const files = await filesWith({
    "log.100000001": Buffer.alloc(intact.length).fill(9, 0, intact.length - 4),
    "log.100000002": logBytes([E1 + 2]),
    "snapshot.100000001": Buffer.of(1),
    acceptedEpoch: Buffer.from("1"),
  });
  const damage = { finding: "", log: { path: `${DIR}/log.100000001`, isGapBefore: false } };
  const hole = (await findHole(files, damage))!;
  expect([hole.isInLastEpoch, await findGap(files, damage, hole)]).toEqual([true, undefined]);
  const filling = new HoleFilling({ ...hole, isInLastEpoch: false });
  filling.offer(framedRecordsIn(intact.subarray(16)), 1);
  expect(filling.result?.bytes).toEqual(intact);
});

test("a gap at the start of an epoch is requested from there through the txn behind it", () => {
  const filling = new GapFilling({ after: zx(E1), before: zx(E1 + 3) });
  expect(filling.wantedFrom(1)).toBe(E1);
  filling.offer(framedRecordsIn(logBytes([E1 + 2]).subarray(16)), 1);
  expect(filling.wantedFrom(1)).toBe(E1 + 2);
});
