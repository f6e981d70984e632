import { counterOf, ZXID_ZERO, type Zxid, zxidText } from "../../protocol/zxid.ts";
import { CLOCK_TOLERANCE_MS } from "../../storage/believed-times.ts";
import type { LogRecord } from "../../storage/log/log-format.ts";
import { timeOf } from "../../storage/log/log-format.ts";
import { HistoryUnavailableError } from "../history-errors.ts";
import type { Archive, LogSpan } from "./archive.ts";
import type { Held } from "./partial-tree.ts";
import { Replay } from "./replay.ts";

/** Returns the tree at `zxid`, ready to move on to `through`. @throws HistoryUnavailableError, which says how far history reaches */
export async function replayAt(archive: Archive, held: Held, zxid: Zxid, through: Zxid): Promise<Replay> {
  rejectFuture(archive, Math.max(zxid, through) as Zxid);
  const replay = await Replay.before(archive, held, zxid, through);
  if (replay === undefined) throw await beforeReach(archive, held, zxid);
  if (replay.end < through) throw gapAfter(replay.end);
  await replay.skipTo(zxid);
  return replay;
}

/** The log above `after` up to `through`. @throws HistoryUnavailableError if a txn is missing */
export async function completeSpan(archive: Archive, after: Zxid, through: Zxid): Promise<LogSpan> {
  rejectFuture(archive, Math.max(after, through) as Zxid);
  const span = await archive.span({ zxid: after }, through);
  if (span.end < through) throw gapAfter(span.end);
  return span;
}

/** The error for a zxid that is older than all usable snapshots. It says how far history reaches. */
export async function beforeReach(
  archive: Archive,
  held: Held,
  zxid: Zxid,
): Promise<HistoryUnavailableError> {
  const unknown = `The state at ${zxidText(zxid)} is not known`;
  const oldest = await replayAfter(archive, held, -1, archive.present);
  if (oldest === undefined)
    return new HistoryUnavailableError(
      `${unknown}. There is no intact snapshot with the log that follows it`,
    );
  const timeMs = await timeOfZxid(archive, oldest.exactFrom);
  const time = timeMs === undefined ? "" : ` (${new Date(timeMs).toISOString()})`;
  return new HistoryUnavailableError(
    `${unknown}. History reaches back to ${zxidText(oldest.exactFrom)}${time}; the option history.keep makes a server keep more`,
  );
}

/** Starts at the oldest usable snapshot above `zxid`. */
export async function replayAfter(
  archive: Archive,
  held: Held,
  zxid: number,
  through: Zxid,
): Promise<Replay | undefined> {
  for (const file of archive.snapshots.toReversed()) {
    if (file.zxid <= zxid || file.zxid > through) continue;
    const replay = await Replay.from(archive, file, held, through);
    if (replay !== undefined && replay.exactFrom <= replay.end) return replay;
  }
  return undefined;
}

/** @throws HistoryUnavailableError if the txn has not happened yet */
export function rejectFuture({ present }: Archive, zxid: Zxid): void {
  if (zxid > present)
    throw new HistoryUnavailableError(
      `There is no zxid ${zxidText(zxid)} yet. History ends at ${zxidText(present)}`,
    );
}

/**
 * Most numbers between two epochs were never a zxid. A mistyped zxid or a Unix time must not be accepted as a point in
 * time.
 *
 * @throws HistoryUnavailableError if the log skips this zxid without a gap
 */
export async function rejectUnused(archive: Archive, zxid: Zxid): Promise<void> {
  const start = archive.snapshots.find((snapshot) => snapshot.zxid <= zxid);
  if (start === undefined || start.zxid === zxid || counterOf(zxid) === 0) return;
  if ((await archive.segmentWith(zxid)) || (await archive.span(start, zxid)).end < zxid) return;
  throw new HistoryUnavailableError(
    `No txn has the zxid ${zxidText(zxid)}. Copy a zxid from "history", or write a time like 2030-01-31T04:00:00Z`,
  );
}

/** The error for a log that does not continue after `zxid`. */
export function gapAfter(zxid: Zxid): HistoryUnavailableError {
  return new HistoryUnavailableError(
    `The txns after ${zxidText(zxid)} are missing from the log. They were purged or damaged, or the server received a snapshot in their place. In an ensemble, try another member`,
  );
}

/**
 * The last zxid before the first txn that is stamped later than `timeMs`.
 *
 * @param held the znodes for which the error names the earliest usable zxid
 * @param nowMs txns at the beginning of the log that are dated after this time are passed over
 * @throws HistoryUnavailableError if the time falls into a gap. With `acceptsGap`, the result is the zxid before that gap.
 */
export async function zxidAtTime(
  archive: Archive,
  timeMs: number,
  acceptsGap = false,
  held: Held = { path: "/", depth: 0 },
  nowMs = Number.POSITIVE_INFINITY,
): Promise<Zxid> {
  const believed = await firstBelievedRecord(archive, nowMs);
  const from = believed !== undefined && timeOf(believed) <= timeMs ? believed.zxid : ZXID_ZERO;
  let previous: Zxid | undefined;
  for await (const segment of archive.segmentsFrom(from)) {
    if (segment.first > from && segment.firstTimeMs > timeMs) {
      const zxid = previous ?? ZXID_ZERO;
      if (acceptsGap || (await archive.span({ zxid }, segment.first)).end === segment.first)
        return upToPresent(archive, zxid);
      if (previous !== undefined) throw gapAfter(previous);
      const start = `${new Date(segment.firstTimeMs).toISOString()} (${zxidText(segment.first)})`;
      const earliest = await unbrokenFrom(archive, held);
      const advice =
        earliest === undefined
          ? "In an ensemble, try another member"
          : `Give ${zxidText(earliest)} instead of that time, or in an ensemble try another member`;
      throw new HistoryUnavailableError(
        `The state at ${new Date(timeMs).toISOString()} is not known. The log begins at ${start}. ${advice}`,
      );
    }
    for await (const records of segment.timeMsMax > timeMs ? archive.index.read(segment) : []) {
      const later = records.find((record) => record.zxid > from && timeOf(record) > timeMs);
      if (later !== undefined) return upToPresent(archive, later.zxid - 1);
    }
    previous = segment.last;
  }
  const { end } = await archive.span({ zxid: previous ?? ZXID_ZERO }, archive.present);
  if (acceptsGap || end === archive.present) return end;
  throw new HistoryUnavailableError(
    `No log records when ${zxidText(archive.present)} happened. Give that zxid instead of a time`,
  );
}

/** If the log begins with txns that a wrong clock has dated in the future, returns the first one after them. */
async function firstBelievedRecord(archive: Archive, nowMs: number): Promise<LogRecord | undefined> {
  const latestMs = nowMs + CLOCK_TOLERANCE_MS;
  let isFirst = true;
  for await (const segment of archive.segmentsFrom(ZXID_ZERO)) {
    if (isFirst && segment.firstTimeMs <= latestMs) break;
    isFirst = false;
    for await (const records of archive.index.read(segment)) {
      const record = records.find((each) => timeOf(each) <= latestMs);
      if (record !== undefined) return record;
    }
  }
  return undefined;
}

/** The earliest known state from which the log leads to the present. */
async function unbrokenFrom(archive: Archive, held: Held): Promise<Zxid | undefined> {
  let replay = await replayAfter(archive, held, -1, archive.present);
  while (replay !== undefined && replay.end < archive.present)
    replay = await replayAfter(archive, held, replay.end, archive.present);
  return replay?.exactFrom;
}

function upToPresent({ present }: Archive, zxid: number): Zxid {
  return Math.min(zxid, present) as Zxid;
}

/** The time of a txn, or undefined if it is not in the log. */
export async function timeOfZxid(archive: Archive, zxid: Zxid): Promise<number | undefined> {
  const record = await recordOf(archive, zxid);
  return record && timeOf(record);
}

/** The record of a txn, or undefined if it is not in the log. */
export async function recordOf(archive: Archive, zxid: Zxid): Promise<LogRecord | undefined> {
  const segment = await archive.segmentWith(zxid);
  if (segment === undefined) return undefined;
  const blocks = zxid === segment.last ? [segment.lastOffset - segment.start] : undefined;
  for await (const records of archive.index.read(segment, blocks)) {
    const record = records.find((each) => each.zxid === zxid);
    if (record !== undefined) return record;
  }
  return undefined;
}
