import { type Schema, typed } from "../base/arguments/index.ts";
import { parseDuration } from "../base/duration.ts";

/** Milliseconds, or a number with its unit: `"250ms"`, `"30s"`, `"5m"`, `"1.5h"`, `"2d"`. */
export type Duration =
  | number
  | `${number}${"" | " "}${"ms" | "s" | "m" | "h" | "d" | "w" | `${"sec" | "second" | "min" | "minute" | "hour" | "day" | "week"}${"" | "s"}`}`;

const aDuration: Schema<Duration> = typed(
  'milliseconds, or a number with ms, s, m, h or d such as "30s"',
  (value) => Number.isFinite(parsed(value)) && parsed(value) >= 0,
);

function parsed(value: unknown): number {
  if (typeof value === "string") return parseDuration(value) ?? Number.NaN;
  return typeof value === "number" ? value : Number.NaN;
}

/**
 * Converts a duration to milliseconds.
 * @throws MisuseError if the value is negative or not a {@link Duration}
 */
export function durationMs(duration: Duration, call: string): number {
  aDuration.check(duration, call, "duration");
  return parsed(duration);
}
