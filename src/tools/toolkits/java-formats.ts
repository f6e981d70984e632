import { javaDate } from "../../admin/java-date.ts";
import { Int64 } from "../../protocol/int64.ts";

const MONTHS = "JanFebMarAprMayJunJulAugSepOctNovDec";
const CACHED_DATES_MAX = 100_000;
/** Formatting a date takes longer than the rest of a line, and many lines fall into the same second. */
const dates = new Map<number, string>();

/** Formats a time like Java's `Date.toString`. A damaged time that is no date is shown as a number. */
export function longDate(timeMs: number): string {
  const second = Math.floor(timeMs / 1000);
  let text = dates.get(second);
  if (text === undefined) {
    if (dates.size === CACHED_DATES_MAX) dates.clear();
    text = Number.isNaN(new Date(timeMs).getTime()) ? String(timeMs) : javaDate(timeMs);
    dates.set(second, text);
  }
  return text;
}

/** Formats a time like Java's short date and long time in English: `11/21/26, 7:10:01 AM UTC`. */
export function shortDate(timeMs: number): string {
  const [, month, day, hours, minutes, zone, year] =
    /^\w+ (\w+) (\d+) (\d+):(\S+) (\S+) (\d+)$/.exec(longDate(timeMs)) ?? [];
  if (month === undefined) return String(timeMs);
  const hour = Number(hours);
  const date = `${MONTHS.indexOf(month) / 3 + 1}/${Number(day)}/${year!.slice(-2)}`;
  return `${date}, ${hour % 12 || 12}:${minutes} ${hour < 12 ? "AM" : "PM"} ${zone}`;
}

/** Formats a number like Java's `%#016x`, whose width includes the prefix. */
export function paddedHex(value: number | Int64): string {
  return `0x${(typeof value === "number" ? Int64.fromNumber(value) : value).key.padStart(14, "0")}`;
}

/** Java's `String.hashCode`. */
export function stringHash(text: string): number {
  let hash = 0;
  for (let at = 0; at < text.length; at++) hash = (Math.imul(hash, 31) + text.charCodeAt(at)) | 0;
  return hash;
}

const LOAD_FACTOR = 0.75;
/** A Java hash table with fewer buckets than this also grows when one bucket gets more than {@link CHAIN_MAX} items. */
const SMALL_TABLE = 64;
const CHAIN_MAX = 8;

/** Orders items like a Java HashMap that began with `buckets` buckets: by bucket, then as they were added. */
export function inHashOrder<T>(
  items: readonly T[],
  hashOf: (item: T) => number,
  buckets: number,
): readonly T[] {
  if (items.length < 2) return items;
  const entries = items.map((item) => ({ item, hash: hashOf(item) }));
  let size = buckets;
  const bucketOf = ({ hash }: { hash: number }): number => (hash ^ (hash >>> 16)) & (size - 1);
  for (const [index, entry] of entries.entries()) {
    if (size < SMALL_TABLE) {
      const chain = entries.slice(0, index + 1).filter((other) => bucketOf(other) === bucketOf(entry));
      if (chain.length > CHAIN_MAX) size *= 2;
    }
    if (index + 1 > size * LOAD_FACTOR) size *= 2;
  }
  return entries.sort((a, b) => bucketOf(a) - bucketOf(b)).map(({ item }) => item);
}
