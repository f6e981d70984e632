const UNITS: readonly (readonly [names: RegExp, ms: number])[] = [
  [/^ms$/, 1],
  [/^(s|secs?|seconds?)$/, 1000],
  [/^(m|mins?|minutes?)$/, 60_000],
  [/^(h|hours?)$/, 3_600_000],
  [/^(d|days?)$/, 86_400_000],
  [/^(w|weeks?)$/, 604_800_000],
];

/**
 * Parses a duration of one of our own options, flags or functions, such as `250ms`, `1.5h` or `2 weeks`, in any case.
 * The exception is `6M`, which often means months. Returns milliseconds, which may have a fraction, or undefined for
 * any other text.
 *
 * @param bareUnitMs the unit of a number that has none. Without it, the unit is required.
 */
export function parseDuration(text: string, bareUnitMs?: number): number | undefined {
  if (/\d\s*M$/.test(text)) return undefined;
  const [, amount, unit = ""] = /^\+?(\d+(?:\.\d+)?)\s*([a-z]*)$/.exec(text.toLowerCase()) ?? [];
  const unitMs = unit === "" ? bareUnitMs : UNITS.find(([names]) => names.test(unit))?.[1];
  return amount === undefined || unitMs === undefined ? undefined : Number(amount) * unitMs;
}

/** Parses a duration for a flag that counts in whole units, such as seconds. Returns the number of those units. */
export function parseWholeUnits(text: string, unitMs: number): number | undefined {
  const units = Math.round(parseDuration(text, unitMs) ?? Number.NaN) / unitMs;
  return Number.isInteger(units) ? units : undefined;
}
