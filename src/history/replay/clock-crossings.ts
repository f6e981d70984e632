import { type Zxid, zxidText } from "../../protocol/zxid.ts";
import { timeOf } from "../../storage/log/log-format.ts";
import { InvalidQueryError } from "../history-errors.ts";
import type { Segment } from "../index/log-index.ts";
import type { Archive } from "./archive.ts";

/** The most zxids that a message offers. */
const OFFERED_MAX = 5;

/** A place in the log at which the timestamps pass a given time. */
interface Crossing {
  /** The last zxid before it. */
  readonly zxid: Zxid;
  /** The time between the txns on its two sides. */
  readonly gapMs: number;
  /** The largest step back of the clock next to it. */
  stepBackMs: number;
}

/** A time as a zxid, with an explanation if the clock has passed it more than once. */
export interface ResolvedTime {
  readonly zxid: Zxid;
  readonly note?: string;
}

/**
 * Checks whether the clock passed a time again after the zxid `first`, because it was set back. A crossing that is at
 * least as wide as that step is the jump of a wrong clock itself. If that leaves one crossing, it is the one meant.
 * @param ifAmbiguous the crossing to take otherwise
 * @throws InvalidQueryError if the time is ambiguous and there is no such choice
 */
export async function resolveClockJumps(
  archive: Archive,
  { timeMs, nowMs, first }: { readonly timeMs: number; readonly nowMs: number; readonly first: Zxid },
  ifAmbiguous?: "first" | "last",
): Promise<ResolvedTime> {
  const crossings = first < archive.present ? await crossingsFrom(archive, first, timeMs, nowMs) : [];
  if (crossings.length < 2) return { zxid: first };
  const zxids = crossings.slice(0, OFFERED_MAX).map(({ zxid }) => zxidText(zxid));
  const problem = `The server's clock was set back, and passed ${new Date(timeMs).toISOString()} ${crossings.length} times: after ${zxids.join(", and after ")}`;
  const steady = crossings.filter(({ gapMs, stepBackMs }) => gapMs < stepBackMs);
  const chosen =
    steady.length === 1 ? steady[0] : ifAmbiguous && crossings.at(ifAmbiguous === "first" ? 0 : -1);
  if (chosen === undefined)
    throw new InvalidQueryError(`${problem}. Give one of these zxids instead of the time`);
  return { zxid: chosen.zxid, note: `${problem}. The result is for ${zxidText(chosen.zxid)}` };
}

async function crossingsFrom(
  archive: Archive,
  first: Zxid,
  timeMs: number,
  nowMs: number,
): Promise<Crossing[]> {
  const crossings: Crossing[] = [];
  let previousMs = Number.NEGATIVE_INFINITY;
  let stepBackMs = 0;
  const see = (zxid: number, txnMs: number): void => {
    if (previousMs > timeMs && txnMs <= timeMs) {
      stepBackMs = previousMs - txnMs;
      const before = crossings.at(-1)!;
      before.stepBackMs = Math.max(before.stepBackMs, stepBackMs);
    } else if (previousMs <= timeMs && txnMs > timeMs)
      crossings.push({ zxid: (zxid - 1) as Zxid, gapMs: txnMs - previousMs, stepBackMs });
    previousMs = txnMs;
  };
  const segments: Segment[] = [];
  for await (const segment of archive.segmentsFrom(first)) if (segment.last >= first) segments.push(segment);
  for (const [at, segment] of segments.entries()) {
    // The index has no earliest time. A segment is skipped if it begins later and the next one continues its clock.
    if (segment.firstTimeMs > timeMs && segment.timeMsMax <= (segments[at + 1]?.firstTimeMs ?? nowMs)) {
      see(segment.first, segment.firstTimeMs);
      see(segment.last, segment.timeMsMax);
      continue;
    }
    for await (const records of archive.index.read(segment))
      for (const record of records)
        if (record.zxid >= first && record.zxid <= archive.present) see(record.zxid, timeOf(record));
  }
  see(archive.present + 1, Math.max(nowMs, timeMs + 1));
  return crossings;
}
