import { type Zxid, zxidText } from "../../protocol/zxid.ts";
import { timeOf } from "../../storage/log/log-format.ts";
import { InvalidQueryError } from "../history-errors.ts";
import type { Segment } from "../index/log-index.ts";
import type { Archive } from "./archive.ts";

/** The most zxids that a message offers. */
const OFFERED_MAX = 5;

/** A place in the log at which the timestamps pass a given time. */
interface Crossing<Place> {
  /** The last txn before it. */
  readonly place: Place;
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

/** Collects the places at which a sequence of timestamps passes a time. History and restores both decide with it. */
export class ClockCrossings<Place extends { readonly zxid: Zxid }> {
  readonly #timeMs: number;
  readonly #crossings: Crossing<Place>[] = [];
  #previousMs = Number.NEGATIVE_INFINITY;
  #stepBackMs = 0;

  constructor(timeMs: number) {
    this.#timeMs = timeMs;
  }

  /** Whether the last timestamp was later than the time. */
  get isPast(): boolean {
    return this.#previousMs > this.#timeMs;
  }

  /** Adds the timestamp that follows the place `before`. */
  see(before: Place, stampMs: number): void {
    if (this.isPast && stampMs <= this.#timeMs) {
      this.#stepBackMs = this.#previousMs - stampMs;
      const last = this.#crossings.at(-1)!;
      last.stepBackMs = Math.max(last.stepBackMs, this.#stepBackMs);
    } else if (!this.isPast && stampMs > this.#timeMs)
      this.#crossings.push({
        place: before,
        gapMs: stampMs - this.#previousMs,
        stepBackMs: this.#stepBackMs,
      });
    this.#previousMs = stampMs;
  }

  /**
   * A crossing that is at least as wide as the step back next to it is the jump of a wrong clock itself. If that leaves
   * one crossing, it is the one meant. The last timestamp must be later than the time.
   *
   * @param ifAmbiguous the crossing to take otherwise
   * @throws InvalidQueryError if the time is ambiguous and there is no such choice
   */
  choose(ifAmbiguous?: "first" | "last"): { readonly place: Place; readonly note?: string } {
    const crossings = this.#crossings;
    if (crossings.length === 1) return { place: crossings[0]!.place };
    const zxids = crossings.slice(0, OFFERED_MAX).map(({ place }) => zxidText(place.zxid));
    const problem = `The server's clock was set back, and passed ${new Date(this.#timeMs).toISOString()} ${crossings.length} times: after ${zxids.join(", and after ")}`;
    const steady = crossings.filter(({ gapMs, stepBackMs }) => gapMs < stepBackMs);
    const chosen =
      steady.length === 1 ? steady[0] : ifAmbiguous && crossings.at(ifAmbiguous === "first" ? 0 : -1);
    if (chosen === undefined)
      throw new InvalidQueryError(`${problem}. Give one of these zxids instead of the time`);
    return { place: chosen.place, note: `${problem}. The result is for ${zxidText(chosen.place.zxid)}` };
  }
}

/**
 * Checks whether the clock passed a time again after the zxid `first`, because it was set back.
 * @throws InvalidQueryError as {@link ClockCrossings.choose} does
 */
export async function resolveClockJumps(
  archive: Archive,
  { timeMs, nowMs, first }: { readonly timeMs: number; readonly nowMs: number; readonly first: Zxid },
  ifAmbiguous?: "first" | "last",
): Promise<ResolvedTime> {
  if (first >= archive.present) return { zxid: first };
  const { place, note } = (await crossingsFrom(archive, first, timeMs, nowMs)).choose(ifAmbiguous);
  return note === undefined ? { zxid: first } : { zxid: place.zxid, note };
}

async function crossingsFrom(
  archive: Archive,
  first: Zxid,
  timeMs: number,
  nowMs: number,
): Promise<ClockCrossings<{ zxid: Zxid }>> {
  const crossings = new ClockCrossings<{ zxid: Zxid }>(timeMs);
  const see = (zxid: number, txnMs: number): void => crossings.see({ zxid: (zxid - 1) as Zxid }, txnMs);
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
