import { parseDuration } from "../base/duration.ts";
import { isExactZxid, type Zxid } from "../protocol/zxid.ts";
import { InvalidQueryError } from "./history-errors.ts";

/** A point in history: just after a txn, or a time in milliseconds since 1970. */
export type PointInTime = { readonly zxid: Zxid } | { readonly timeMs: number };

const CLOCK = /^([01]?\d|2[0-3]):([0-5]\d)(?::([0-5]\d))?$/;
const DATE = /^(\d{4}-\d\d-\d\d)(?:[t ](\d?\d:\d\d(?::\d\d(?:[.,]\d+)?)?) ?(z|utc|[+-]\d\d:?\d\d)?)?$/;

/**
 * Reads a zxid (`0x12` or `18`), a date with an optional time and zone, the latest `04:00`, `10m ago` or `now`. A time
 * without a zone is local.
 *
 * @throws InvalidQueryError
 */
export function parsePointInTime(text: string, nowMs: number): PointInTime {
  const word = text.trim().toLowerCase();
  const zxid = Number(word) as Zxid;
  if (/^(0x[0-9a-f]+|\d+)$/.test(word) && isExactZxid(zxid)) return { zxid };
  const timeMs = word === "now" ? nowMs : (timeAgo(word, nowMs) ?? timeOfDay(word, nowMs) ?? dateTime(word));
  // A zxid without its 0x, such as 10000001d, must not be mistaken for millions of days ago.
  if (timeMs !== undefined && timeMs >= 0) return { timeMs };
  throw new InvalidQueryError(
    `${JSON.stringify(text)} is neither a zxid nor a time. Write it like 0x1a, 2030-01-31T04:00:00Z, 04:00 or "10m ago"`,
  );
}

function timeAgo(word: string, nowMs: number): number | undefined {
  const ms = parseDuration(word.replace(/ ago$/, ""));
  return ms === undefined ? undefined : Math.round(nowMs - ms);
}

function timeOfDay(word: string, nowMs: number): number | undefined {
  const match = CLOCK.exec(word);
  if (match === null) return undefined;
  const date = new Date(nowMs);
  date.setHours(Number(match[1]), Number(match[2]), Number(match[3] ?? 0), 0);
  if (date.getTime() > nowMs) date.setDate(date.getDate() - 1);
  return date.getTime();
}

function dateTime(word: string): number | undefined {
  // In the query of a URL, the plus sign of a zone arrives as a space.
  const signed = word.replace(/(?<=t[\d:.,]{4,30}) (?=\d)/, "+");
  const [, day, time = "00:00", zone = ""] = DATE.exec(signed) ?? [];
  // Date.parse would take February 30 for a day in March.
  if (day === undefined || new Date(day).getUTCDate() !== Number(day.slice(8))) return undefined;
  const clock = time.replace(",", ".").replace(/^\d:/, "0$&");
  return Date.parse(`${day}T${clock}${zone.replace(/z|utc/, "Z")}`);
}
