import { mustBe, Schema } from "../base/arguments/index.ts";
import { parseDuration } from "../base/duration.ts";

/** Milliseconds, or a number with its unit: `"250ms"`, `"30s"`, `"5m"`, `"1.5h"`, `"2d"`. */
export type Duration =
  | number
  | `${number}${"" | " "}${"ms" | "s" | "m" | "h" | "d" | "w" | `${"sec" | "second" | "min" | "minute" | "hour" | "day" | "week"}${"" | "s"}`}`;

const DURATION = 'milliseconds, or a number with ms, s, m, h or d such as "30s"';

const aDuration: Schema<Duration> = new Schema(DURATION, (value) => {
  const ms = typeof value === "number" ? value : typeof value === "string" ? parsed(value) : Number.NaN;
  return Number.isFinite(ms) && ms >= 0 ? undefined : mustBe(DURATION, value);
});

function parsed(text: string): number {
  return parseDuration(text) ?? Number.NaN;
}

/**
 * Converts a duration to milliseconds.
 * @throws MisuseError if the value is negative or not a {@link Duration}
 */
export function durationMs(duration: Duration, call: string): number {
  aDuration.check(duration, call, "duration");
  return typeof duration === "number" ? duration : parsed(duration);
}
