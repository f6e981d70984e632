import type { TimelineEvent } from "../admin/insights.ts";
import { CLOCK_OFFSET_MS_MAX } from "./clock-offset.ts";
import { roleAfter } from "./role-spans.ts";
import type { ClockOffset, EnsembleEvent, Sample } from "./types.ts";

/** Picks what is new in the timeline and the load samples of a Menagerie server, and dates it by the monitor's clock. */
export class ServerRecords {
  #aheadMs = 0;
  /** The time that each copied event has been given. */
  #copied = new Map<string, number>();
  /** By the server's clock. */
  #lastSampleMs = 0;

  /** By how much the server's clock is ahead. It stays 0 until a measurement contradicts that. */
  get aheadMs(): number {
    return this.#aheadMs;
  }

  /** The server's time after which its samples are new. */
  get lastSampleMs(): number {
    return this.#lastSampleMs;
  }

  /** Moves the estimate only as far as the measurement demands, so that a slow response does not shift the times. */
  measure(offset: ClockOffset | undefined): void {
    if (offset !== undefined) this.#aheadMs = Math.min(Math.max(this.#aheadMs, offset.minMs), offset.maxMs);
  }

  /** Makes the events that were dated after `nowMs` new again. */
  forgetEventsAfter(nowMs: number): void {
    this.#copied = new Map([...this.#copied].filter(([, time]) => time <= nowMs));
  }

  /** Makes all samples new again. */
  forgetSamples(): void {
    this.#lastSampleMs = 0;
  }

  /** @param timeline oldest first */
  newEvents(
    timeline: readonly TimelineEvent[],
    isStandalone: boolean,
    nowMs: number,
  ): Omit<EnsembleEvent, "member">[] {
    const copied = new Map<string, number>();
    const news: Omit<EnsembleEvent, "member">[] = [];
    // A clock that has since been set back may have dated an event after the next one, or after the present.
    let latestMs = nowMs;
    for (const event of timeline.toReversed()) {
      // Ids start again at each start of the server, so an id alone does not identify an event.
      const key = `${event.id} ${event.time}`;
      const statedMs = event.time - this.#aheadMs;
      const time = this.#copied.get(key) ?? Math.min(statedMs, latestMs);
      const { kind, level, text, epoch } = event;
      const bound = statedMs - time > CLOCK_OFFSET_MS_MAX && { isTimeBound: true as const };
      if (!this.#copied.has(key))
        news.push({ time, kind, level, text, epoch, role: roleAfter(event, isStandalone), ...bound });
      copied.set(key, time);
      latestMs = time;
    }
    this.#copied = copied;
    return news.reverse();
  }

  /** @param samples those after {@link lastSampleMs}, oldest first */
  newSamples(samples: readonly Sample[], nowMs: number): Sample[] {
    const serverMs = nowMs + this.#aheadMs;
    const past = samples.filter(({ time }) => time <= serverMs);
    this.#lastSampleMs = Math.min(past.at(-1)?.time ?? this.#lastSampleMs, serverMs);
    return past.map((sample) => ({ ...sample, time: sample.time - this.#aheadMs }));
  }
}
