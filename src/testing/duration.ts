import { mustBe, Schema } from "../base/arguments/index.ts";

const UNITS_MS: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};

/** Milliseconds, or a number with its unit: `"250ms"`, `"30s"`, `"5m"`, `"1.5h"`, `"2d"`. */
export type Duration = number | `${number}${"ms" | "s" | "m" | "h" | "d"}`;

const DURATION = 'milliseconds, or a number with ms, s, m, h or d such as "30s"';

const aDuration: Schema<Duration> = new Schema(DURATION, (value) => {
  const ms = typeof value === "number" ? value : typeof value === "string" ? parsed(value) : Number.NaN;
  return Number.isFinite(ms) && ms >= 0 ? undefined : mustBe(DURATION, value);
});

function parsed(text: string): number {
  const match = /^(\d+(?:\.\d+)?)(ms|s|m|h|d)$/.exec(text);
  return match === null ? Number.NaN : Number(match[1]) * UNITS_MS[match[2]!]!;
}

/**
 * Converts a duration to milliseconds.
 * @throws MisuseError if the value is negative or not a {@link Duration}
 */
export function durationMs(duration: Duration, call: string): number {
  aDuration.check(duration, call, "duration");
  return typeof duration === "number" ? duration : parsed(duration);
}
