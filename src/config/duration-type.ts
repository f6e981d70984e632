import { parseDuration } from "../base/duration.ts";
import { hoursOrInterval } from "./text-type.ts";
import { integer, type ValueType } from "./value-type.ts";

/** Extends a type of Apache's by our grammar of durations. The limits and messages remain those of `type`. */
function withDurations(type: ValueType<number>, bareUnitMs: number, msSuffix: string): ValueType<number> {
  return {
    ...type,
    parse(text, syntax) {
      // Apache's intervals take this for minutes, but it often means months.
      if (/\d\s*M$/.test(text))
        return { ok: false, reason: "has the unit M, which is unclear. Write m for minutes, or d for days" };
      const parsed = type.parse(text, syntax);
      if (parsed.ok) return parsed;
      const ms = parseDuration(text, bareUnitMs);
      // The advice of the narrower type would contradict the range.
      if (ms === undefined) return { ok: false, reason: parsed.reason };
      return type.parse(`${Math.round(ms)}${msSuffix}`, syntax);
    },
  };
}

/** A duration in which a number without a unit means hours. */
export function hoursOrDuration(maxMs?: number): ValueType<number> {
  return withDurations(hoursOrInterval(maxMs), 3_600_000, "ms");
}

/** A duration of up to 24 days in which a number without a unit means milliseconds. */
export function millisecondsOrDuration(): ValueType<number> {
  const type = withDurations(integer("ms", { min: 0 }), 1, "");
  return { ...type, name: "interval", range: "ms, or with a unit: 30s 1m; at most 24 days" };
}
