import { ageText } from "../../src/base/age-text.ts";

/** Numbers and times for people. Each function writes a dash for a value that is not known. */
type Known = number | null | undefined;

export const DASH = "–";
const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const rounded = new Intl.NumberFormat("en", { maximumSignificantDigits: 3 });
const clock = new Intl.DateTimeFormat("en-GB", { timeStyle: "medium" });
const calendar = new Intl.DateTimeFormat("en-GB", { dateStyle: "medium", timeStyle: "long" });

/** `12,345` or `0.25`. */
export function count(value: Known): string {
  return value == null ? DASH : (Math.abs(value) < 100 ? rounded : whole).format(value);
}

/** `1 znode`, `2 znodes`. */
export function plural(value: Known, one: string, many = `${one}s`): string {
  return value == null ? DASH : `${count(value)} ${value === 1 ? one : many}`;
}

/** `1.5 MiB`. */
export function bytes(value: Known): string {
  if (value == null) return DASH;
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, value)) / 10));
  return `${count(value / 1024 ** power)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

/** `0.4 ms` or `1.2 s`. */
export function millis(ms: Known): string {
  if (ms == null) return DASH;
  return ms < 1000 ? `${count(Math.round(ms * 100) / 100)} ms` : `${count(ms / 1000)} s`;
}

/** `42 s`, `5 min`, `3 h` or `12 days`. */
export function duration(ms: Known): string {
  return ms == null ? DASH : ageText(ms);
}

/** `14:03:59`, in the browser's time zone. */
export function timeOfDay(time: number): string {
  return clock.format(time);
}

/** `3 May 2026, 14:03:59 CEST`. */
export function dateAndTime(time: Known): string {
  return time == null || Number.isNaN(new Date(time).getTime()) ? DASH : calendar.format(time);
}

/** `Menagerie 0.1.0` or `Apache 3.9.4`, from a server's version line. */
export function product(version: string | undefined): string {
  if (version === undefined) return DASH;
  const ours = /menagerie-([\d.]+)/.exec(version)?.[1];
  return ours === undefined ? `Apache ${/^[\d.]+/.exec(version)?.[0] ?? version}` : `Menagerie ${ours}`;
}
