import { parseDuration } from "../../base/duration.ts";

/** Collects the values of a flag that may be repeated. */
export function repeated(text: string, previous: readonly string[] = []): string[] {
  return [...previous, text];
}

/** Collects comma-separated values of a flag that may be repeated. */
export function commaList(text: string, previous: readonly string[] = []): string[] {
  return [...previous, ...text.split(",")];
}

/** Rejects an empty value, which usually comes from an unset variable in a script. */
export function nonEmpty(text: string): string {
  if (text === "") throw new Error("It must not be empty.");
  return text;
}

/** Parses a whole number in a range. */
export function wholeNumber(lowest: number, highest = Number.POSITIVE_INFINITY): (text: string) => number {
  return (text) => {
    const digits = lowest < 0 ? /^-?\d+$/ : /^\d+$/;
    if (digits.test(text) && Number(text) >= lowest && Number(text) <= highest) return Number(text);
    const range = Number.isFinite(highest) ? `from ${lowest} to ${highest}` : `of ${lowest} or more`;
    throw new Error(`Write a whole number ${range}.`);
  };
}

/** Parses a duration such as `90s` or `5m` into seconds. A bare number counts as seconds. */
export function seconds(lowest: number, highest: number): (text: string) => number {
  return (text) => {
    const value = (parseDuration(text, 1000) ?? Number.NaN) / 1000;
    if (value >= lowest && value <= highest) return value;
    if (/\dM$/.test(text)) throw new Error("M is ambiguous. Write m for minutes, or d for days.");
    throw new Error(`Write a duration from ${lowest} to ${highest} seconds, such as 30, 30s or 5m.`);
  };
}
