import * as realTime from "../../base/real-time.ts";
import type { LogMessage } from "./line-log.ts";

/** The maximum number of similar warnings written per second. */
export const SAME_LINES_MAX = 20;
/** The maximum number of distinct message shapes tracked. Clients can influence messages, so this needs a bound. */
const SHAPES_MAX = 64;
const WINDOW_MS = 1000;
/** The number of leading characters that determine a message's shape. */
const SHAPE_CHARACTERS_MAX = 200;

type Timers = Pick<typeof realTime, "setTimeout" | "clearTimeout">;

/**
 * Rate-limits warnings, so that a misbehaving client cannot fill the disk or drown out other log lines.
 *
 * Warnings have the same "shape" if they differ only in numbers and quoted text. At most {@link SAME_LINES_MAX} of each
 * shape are written per second, followed by one line with the number suppressed. Other levels are not limited, because
 * clients cannot trigger errors at will.
 */
export class FloodLimit {
  readonly #write: (record: LogMessage) => void;
  readonly #counts = new Map<string, { last: LogMessage; lines: number }>();
  readonly #timers: Timers;
  #timeout: NodeJS.Timeout | undefined;

  constructor(write: (record: LogMessage) => void, timers: Timers = realTime) {
    this.#write = write;
    this.#timers = timers;
  }

  take(record: LogMessage): void {
    if (record.level === "warn" && this.#isTooMuch(record)) return;
    this.#write(record);
  }

  /** Writes the summaries of suppressed warnings and starts a new window. */
  flush(): void {
    this.#timers.clearTimeout(this.#timeout);
    this.#timeout = undefined;
    for (const { last, lines } of this.#counts.values()) {
      const more = lines - SAME_LINES_MAX;
      if (more > 0) {
        this.#write({
          ...last,
          message: `${last.message} (the last of ${more} more similar lines within a second)`,
        });
      }
    }
    this.#counts.clear();
  }

  #isTooMuch(record: LogMessage): boolean {
    if (this.#timeout === undefined) {
      this.#timeout = this.#timers.setTimeout(() => this.flush(), WINDOW_MS);
      this.#timeout.unref();
    }
    const shape = this.#shapeOf(record.message);
    const count = this.#counts.get(shape);
    if (count === undefined) {
      this.#counts.set(shape, { last: record, lines: 1 });
      return false;
    }
    count.last = record;
    return ++count.lines > SAME_LINES_MAX;
  }

  #shapeOf(message: string): string {
    const shape = message
      .slice(0, SHAPE_CHARACTERS_MAX)
      .replace(/".*/s, '"')
      .replace(/[0-9a-f:.]*\d[0-9a-f:.]*/gi, "#");
    return this.#counts.has(shape) || this.#counts.size < SHAPES_MAX ? shape : "";
  }
}
