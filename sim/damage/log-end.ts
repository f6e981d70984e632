// Losses at the end of a log that its server must notice, although the remaining files are intact.
import { lostTxn } from "../../src/core/zab/lineage/lineage.ts";
import { CHANGE_BOUNDS, readLineage } from "../../src/core/zab/lineage/lineage-codec.ts";
import type { JuteReader } from "../../src/protocol/jute-reader.ts";
import type { Zxid } from "../../src/protocol/zxid.ts";
import { logNames, snapshotNames } from "../../src/storage/directory/file-names.ts";
import { LOG_MARK } from "../../src/storage/directory/log-mark.ts";
import { COMMITTED, decodeSafetyRecord, LINEAGE } from "../../src/storage/directory/safety-record.ts";
import { LOG_HEADER_BYTES } from "../../src/storage/log/log-format.ts";
import { framedRecordsIn } from "../../src/storage/repair/framed-records.ts";
import { DATA_DIRECTORY, dataFileNames, LOG_DIRECTORY } from "../observe/durable-view.ts";
import type { VirtualDisk } from "../virtual/virtual-disk.ts";

/** The name of the newest log file, unless a crash has come before the server could mark it. */
export function markedLog(disk: VirtualDisk): string | undefined {
  const newest = logNames(dataFileNames(disk.paths())).at(-1);
  return newest?.zxid === safetyFile(disk, LOG_MARK)?.readZxid() ? newest?.name : undefined;
}

/**
 * The newest file of a separate log directory as it was just before the last change that the server has recorded as
 * committed. It is undefined if that change is in another file or in a snapshot.
 */
export function olderLog(disk: VirtualDisk, currentEpoch: number): Buffer | undefined {
  const names = dataFileNames(disk.paths());
  const [name, record, lineageFile] = [
    markedLog(disk),
    safetyFile(disk, COMMITTED),
    safetyFile(disk, LINEAGE),
  ];
  if (name === undefined || record === undefined || lineageFile === undefined) return undefined;
  const committed = Math.min(record.readZxid(), CHANGE_BOUNDS.read(record).min) as Zxid;
  const lineage = readLineage(lineageFile);
  const log = Buffer.from(disk.get(LOG_DIRECTORY + name)!);
  const records = framedRecordsIn(log.subarray(LOG_HEADER_BYTES));
  const at = records.findIndex(({ zxid }) => zxid === committed);
  if (at < 1 || snapshotNames(names)[0]!.zxid >= records[at - 1]!.zxid) return undefined;
  const isProven = lostTxn({ lineage, committed, lastZxid: records[at - 1]!.zxid }) !== undefined;
  if (!isProven || lineage.epochs.at(-1)?.epoch !== currentEpoch) return undefined;
  return log.fill(0, records[at]!.frame.byteOffset - log.byteOffset);
}

function safetyFile(disk: VirtualDisk, name: string): JuteReader | undefined {
  const bytes = disk.get(DATA_DIRECTORY + name);
  return bytes && decodeSafetyRecord(bytes);
}
