import { seriesOf } from "../../backup/format/part-name.ts";
import type { TimePorts } from "../host-ports.ts";
import { repeat } from "../timers.ts";

const LOOK_MS_MIN = 1_000;
const LOOK_MS_MAX = 60_000;
/** A series counts once it has been the newest for this many looks. */
const SETTLED_LOOKS = 5;
/** A listing counts for this many looks. The difference allows for a client of a share that caches its listings. */
const FRESH_LOOKS = 2;

/** The value of {@link LocationWatch.newestSeries} that cannot be compared. */
export const UNKNOWN_SERIES = -1;

/**
 * Finds out which series of backups is the newest in a member's location. A member reports a series only if it saw it
 * before every listing that another member may report, so two different reports mean two locations.
 */
export class LocationWatch {
  readonly stop: () => void;
  readonly #clock: TimePorts["clock"];
  readonly #lookMs: number;
  readonly #list: () => Promise<readonly string[] | undefined>;
  #isLooking = false;
  #seen: { readonly id: number; readonly sinceMs: number; readonly listedMs: number } | undefined;

  /** @param list resolves with the names of the parts, or with undefined if this member has nothing to report */
  constructor(ports: TimePorts, intervalMs: number, list: () => Promise<readonly string[] | undefined>) {
    this.#clock = ports.clock;
    this.#lookMs = Math.min(LOOK_MS_MAX, Math.max(LOOK_MS_MIN, intervalMs / SETTLED_LOOKS));
    this.#list = list;
    this.stop = repeat(ports, this.#lookMs, () => void (this.#isLooking || this.#look()));
  }

  /** The random id of the newest series, 0 for an empty location, or {@link UNKNOWN_SERIES}. */
  get newestSeries(): number {
    if (this.#seen === undefined) return UNKNOWN_SERIES;
    const { id, sinceMs, listedMs } = this.#seen;
    const nowMs = this.#clock.now().elapsedMs;
    const isSettled = nowMs - sinceMs >= SETTLED_LOOKS * this.#lookMs;
    return isSettled && nowMs - listedMs <= FRESH_LOOKS * this.#lookMs ? id : UNKNOWN_SERIES;
  }

  async #look(): Promise<void> {
    this.#isLooking = true;
    const listedMs = this.#clock.now().elapsedMs;
    // The leader's backups report the location's errors.
    const names = await this.#list().catch(() => undefined);
    this.#isLooking = false;
    if (names === undefined) return;
    const newest = names.toSorted().at(-1);
    const id = newest === undefined ? 0 : Number.parseInt(seriesOf(newest).split("-")[1]!, 16);
    const sinceMs = this.#seen?.id === id ? this.#seen.sinceMs : this.#clock.now().elapsedMs;
    this.#seen = { id, sinceMs, listedMs };
  }
}
