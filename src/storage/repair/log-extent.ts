import { epochOf, ZXID_ZERO, type Zxid } from "../../protocol/zxid.ts";
import { logNames, pathIn, snapshotNames } from "../directory/file-names.ts";
import { framedRecordAt } from "./framed-records.ts";
import { type DataFiles, readRemains, readToEnd } from "./log-hole.ts";

/** How far a damaged member's data reaches, regardless of any holes before that point. */
export interface LogExtent {
  /** The last txn of which the files have an intact record or a snapshot. */
  readonly lastZxid: Zxid;
  /** Whether the member cannot have logged a later txn, because the end of its log is undamaged. */
  readonly isExact: boolean;
}

/** @param acceptedEpoch bounds the search after a hole, where a client's data could imitate a record */
export async function findExtent(files: DataFiles, acceptedEpoch: number): Promise<LogExtent> {
  const { disk, directory } = files;
  const snapshot = snapshotNames(await disk.list(directory.snapDir))[0]?.zxid ?? ZXID_ZERO;
  let isExact = true;
  for (const { name } of logNames(await disk.list(directory.logDir)).reverse()) {
    const path = pathIn(directory.logDir, name);
    const { previous, end } = await readToEnd(files, path);
    let last = previous;
    const isTornEnd = end.kind === "torn" && end.recordsAfter === 0;
    if (end.kind !== "clean" && end.kind !== "unterminated" && !isTornEnd) {
      isExact = false;
      const { remains, usedBytes } = await readRemains(disk, path, end.offset);
      for (let at = 0; at < Math.min(usedBytes, remains.length);) {
        const record = framedRecordAt(remains, at);
        at += record?.frame.length ?? 1;
        if (record !== undefined && epochOf(record.zxid) <= acceptedEpoch && record.zxid > (last ?? 0))
          last = record.zxid;
      }
    }
    if (last !== undefined) return { lastZxid: Math.max(last, snapshot) as Zxid, isExact };
  }
  return { lastZxid: snapshot, isExact };
}
