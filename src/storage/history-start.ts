import { Buffer } from "node:buffer";
import { counterOf } from "../protocol/zxid.ts";
import { CLOCK_TOLERANCE_MS } from "./believed-times.ts";
import { readPart } from "./directory/file-chunks.ts";
import { type LogName, logNames, pathIn, snapshotNames } from "./directory/file-names.ts";
import { unlessMissing } from "./disk-errors.ts";
import {
  LOG_HEADER_BYTES,
  PAYLOAD_BYTES_MIN,
  payloadZxid,
  RECORD_HEAD_BYTES,
  timeOf,
} from "./log/log-format.ts";
import type { ServerFiles } from "./set-aside/set-aside.ts";

/**
 * The time of the first log that begins after the oldest snapshot with a log, or undefined if there is none yet. It goes
 * by the names of the files, so it does not notice damage. File times are not used, because copying changes them.
 *
 * @param nowMs logs that are dated after this time, or before an earlier log, are passed over
 */
export async function historyStartMs(
  files: ServerFiles,
  nowMs = Number.POSITIVE_INFINITY,
): Promise<number | undefined> {
  const { disk, directory } = files;
  const logs = logNames(await disk.list(directory.logDir));
  const [first] = logs;
  if (first === undefined) return undefined;
  const oldest = snapshotNames(await disk.list(directory.snapDir)).findLast(
    ({ zxid }) => first.zxid <= zxid + 1 || counterOf(first.zxid) === 1,
  );
  if (oldest === undefined) return undefined;
  let earlierMs = Number.NEGATIVE_INFINITY;
  for (const log of logs) {
    const timeMs = await firstTimeMs(files, log);
    const isWrong =
      timeMs !== undefined &&
      (timeMs > nowMs + CLOCK_TOLERANCE_MS || timeMs < earlierMs - CLOCK_TOLERANCE_MS);
    if (isWrong) continue;
    if (log.zxid > oldest.zxid) return timeMs;
    earlierMs = timeMs ?? earlierMs;
  }
  return undefined;
}

/** The time stamp of the first txn of a log file, or undefined if the file lacks it. */
export async function firstTimeMs(
  { disk, directory }: ServerFiles,
  log: LogName,
  path = pathIn(directory.logDir, log.name),
): Promise<number | undefined> {
  const header = await readPart(disk, path, LOG_HEADER_BYTES + RECORD_HEAD_BYTES, PAYLOAD_BYTES_MIN).catch(
    unlessMissing,
  );
  if (header === undefined) return undefined;
  const bytes = Buffer.concat([header], PAYLOAD_BYTES_MIN);
  return payloadZxid(bytes) === log.zxid ? timeOf({ bytes }) : undefined;
}
