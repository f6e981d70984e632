// The files of a data directory.

import { BackupError } from "../../../src/admin/backups.ts";
import { Actors } from "../../../src/history/actors.ts";
import { crcOf, findBlocks, HEAD_BYTES, summaryOf } from "../../../src/history/index/index-format.ts";
import { scanSegment } from "../../../src/history/index/scan-segment.ts";
import { JuteError } from "../../../src/protocol/jute-reader.ts";
import { decodeTxn } from "../../../src/protocol/txn.ts";
import { readBackup } from "../../../src/server/backup/read-backup.ts";
import { adlerOf } from "../../../src/storage/checksum.ts";
import { readAt } from "../../../src/storage/directory/file-chunks.ts";
import { LOG_HEADER_BYTES } from "../../../src/storage/log/log-format.ts";
import { recover } from "../../../src/storage/recovery/recovery.ts";
import { diagnose } from "../../../src/storage/repair/diagnosis.ts";
import { framedRecordsIn } from "../../../src/storage/repair/framed-records.ts";
import { HoleFilling } from "../../../src/storage/repair/hole-filling.ts";
import { findHole } from "../../../src/storage/repair/log-hole.ts";
import { NewerSnapshotError } from "../../../src/storage/snapshot/snapshot-decoder.ts";
import { StartRejectedError } from "../../../src/storage/start-rejected-error.ts";
import { txnText } from "../../../src/tools/toolkits/txn-text.ts";
import { newDisk, openDirectory, scanLog } from "../../../test/support/data/storage.ts";
import { newDatabase } from "../../../test/support/data/tree.ts";
import { vectorBytes } from "../../../test/support/data/vectors.ts";
import { inTwoChunks, joinRecords, splitRecords, streamOf, type Target, texts } from "../target.ts";
import { firstSnapshot, logOf, recordedTxns } from "./recorded.ts";

const LOG = "/data/version-2/log.1";
/** The end of each section of a snapshot: a checksum of eight bytes, then the string "/". */
const SEAL_END = Buffer.from("000000012f", "hex");

function diskWith(txns: readonly Buffer[]) {
  const disk = newDisk();
  disk.put("/data/version-2/snapshot.0", firstSnapshot());
  disk.put(LOG, logOf(txns));
  return disk;
}

/** A log file, with its header, checksums and padding. */
export function logs(): Target {
  const log = logOf(recordedTxns().slice(0, 4));
  return { seeds: [log, Buffer.concat([log, Buffer.alloc(64)])], read: (input) => scanLog(input) };
}

/** Startup from a log whose checksums match the mutated txns, and the indexing of that log for history. */
export function recovery(): Target {
  return {
    seeds: [10, 25, 43].map((count) => joinRecords(recordedTxns().slice(0, count))),
    rejections: [StartRejectedError],
    async read(input) {
      const disk = diskWith(splitRecords(input));
      await scanSegment(await disk.openRead(LOG), LOG_HEADER_BYTES).catch((error) => {
        // log-index.ts converts these two into its own error.
        if (!(error instanceof JuteError || error instanceof RangeError)) throw error;
      });
      await recover({ disk, directory: await openDirectory(disk), createTarget: () => newDatabase() });
    },
  };
}

function correctSeals(snapshot: Buffer): Buffer {
  // The first "/" ends the list of znodes.
  const start = snapshot.indexOf(SEAL_END) + SEAL_END.length + 8;
  for (let at = snapshot.indexOf(SEAL_END, start); at >= 0; at = snapshot.indexOf(SEAL_END, at + 1))
    snapshot.writeUInt32BE(adlerOf(snapshot.subarray(0, at - 8)) >>> 0, at - 4);
  return snapshot;
}

/** A snapshot in each compression, loaded into a tree. Plain ones get correct checksums. */
export function snapshots(): Target {
  const names = [
    "version-2/snapshot.0",
    "version-2/snapshot.2b",
    "compressed/snapshot.2b.gz",
    "compressed/snapshot.2b.snappy",
  ];
  return {
    seeds: names.map((name) => vectorBytes(`standalone-restart/${name}`)),
    rejections: [JuteError, NewerSnapshotError, BackupError],
    read(input) {
      const bytes = input.toString("latin1", 0, 4) === "ZKSN" ? correctSeals(input) : input;
      return readBackup(streamOf(inTwoChunks(bytes)), newDatabase(), {
        fieldBytesMax: 2 ** 20,
        bytesMax: 2 ** 24,
      });
    },
  };
}

/** An index file of history, as it is and with a correct checksum of its head. */
export async function historyIndex(): Promise<Target> {
  const index = (await scanSegment(await diskWith(recordedTxns()).openRead(LOG), LOG_HEADER_BYTES))!;
  const keys = [...Array(128).keys()];
  return {
    seeds: [index],
    async read(input) {
      if (summaryOf(input) === undefined && input.length >= HEAD_BYTES)
        input.writeInt32LE(crcOf(input.subarray(8, HEAD_BYTES)), 4);
      if (summaryOf(input) === undefined) return;
      const read = async (into: Uint8Array, at: number) => input.copy(into, 0, at);
      const file = { size: input.length, read, close: async () => {} };
      await findBlocks(input, (at, length) => readAt(file, at, length), keys);
    },
  };
}

/** A member's startup from a damaged log, until the damaged range is filled with another member's records. */
export function damagedLogs(): Target {
  const log = logOf(recordedTxns().slice(0, 8));
  const copies = framedRecordsIn(log.subarray(LOG_HEADER_BYTES));
  return {
    seeds: [log, Buffer.concat([log, Buffer.alloc(512)])],
    rejections: [StartRejectedError],
    async read(input) {
      const disk = diskWith([]);
      disk.put(LOG, input);
      const files = { disk, directory: await openDirectory(disk), recordBytesMax: 2 ** 20 };
      const { damage } = await diagnose(recover({ ...files, createTarget: () => newDatabase() }));
      const hole = damage && (await findHole(files, damage));
      if (hole !== undefined) new HoleFilling(hole).offer(copies, 1);
    },
  };
}

/** A txn, as the log toolkit prints it. */
export function txnListings(): Target {
  return {
    seeds: recordedTxns(),
    rejections: [JuteError],
    read: (input) => txnText(decodeTxn(input), input),
  };
}

/** A line of an audit log or of the journal of writers. */
export function auditLines(): Target {
  const line = "session=0x1f\tuser=bob,10.0.0.1\tip=10.0.0.1\toperation=create\tznode=/a\tresult=success";
  return {
    seeds: texts(line, JSON.stringify({ msg: line })),
    read: (input) => new Actors().read(input.toString()),
  };
}
