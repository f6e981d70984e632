import { parseDuration } from "../base/duration.ts";
import { isExactZxid, type Zxid } from "../protocol/zxid.ts";
import { InvalidQueryError } from "./history-errors.ts";

/** A point in history: just after a txn, or a time in milliseconds since 1970. */
export type PointInTime = { readonly zxid: Zxid } | { readonly timeMs: number };

const DAY_MS = 86_400_000;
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
  const timeMs = word === "now" ? nowMs : (timeAgo(text, nowMs) ?? timeOfDay(word, nowMs) ?? dateTime(word));
  // A zxid without its 0x, such as 10000001d, must not be mistaken for millions of days ago.
  if (timeMs !== undefined && timeMs >= 0) return { timeMs };
  throw new InvalidQueryError(
    `${JSON.stringify(text)} is neither a zxid nor a time. Write it like 0x1a, 2030-01-31T04:00:00Z, 04:00 or "10m ago"`,
  );
}

/** How a command has read the time that its user gave. */
export interface ChosenTime {
  readonly point: PointInTime;
  /** Names the instant, for standard error, and has no full stop. A zxid and `now` need no note. */
  readonly note?: string;
  /** Whether the text, such as `10m ago`, counts back from the command's own clock. */
  readonly isRelative: boolean;
}

/**
 * Reads the value of a command's flag, such as `--from`, as {@link parsePointInTime} does.
 *
 * @throws InvalidQueryError also if the command changes data, and the local time occurs twice
 */
export function choosePointInTime(
  flag: string,
  text: string,
  { nowMs, changesData }: { readonly nowMs: number; readonly changesData: boolean },
): ChosenTime {
  const point = parsePointInTime(text, nowMs);
  const word = text.trim().toLowerCase();
  if ("zxid" in point || word === "now") return { point, isRelative: false };
  const given = `${flag} ${JSON.stringify(text)}`;
  const chosen = localTimeText(point.timeMs);
  const isRelative = timeAgo(text, nowMs) !== undefined;
  const isLocal = !isRelative && !/:.*(z|utc|[+-]\d\d:?\d\d)$|t[\d:.,]+ \d/.test(word);
  const secondMs = isLocal ? secondOccurrence(point.timeMs) : undefined;
  // A time of day always means the past.
  if (secondMs === undefined || (CLOCK.test(word) && secondMs > nowMs))
    return { point, isRelative, note: `${given} means ${chosen}` };
  const second = localTimeText(secondMs);
  if (!changesData)
    return { point, isRelative, note: `${given} means ${chosen}. That local time occurs again at ${second}` };
  throw new InvalidQueryError(
    `${given} occurs twice in this time zone, because the clocks go back. Add the offset: write ${chosen} or ${second}`,
  );
}

/** A time in the local zone, with its offset, in a form that {@link parsePointInTime} accepts. */
export function localTimeText(timeMs: number): string {
  const offsetMs = offsetMsAt(timeMs);
  const text = new Date(timeMs + offsetMs).toISOString();
  if (offsetMs === 0) return text;
  const zone = new Date(Math.abs(offsetMs)).toISOString().slice(11, 16);
  return text.replace("Z", `${offsetMs < 0 ? "-" : "+"}${zone}`);
}

function offsetMsAt(timeMs: number): number {
  return -new Date(timeMs).getTimezoneOffset() * 60_000;
}

/** The later instant with the same local time, if the clocks go back. `Date` always takes the earlier one. */
function secondOccurrence(timeMs: number): number | undefined {
  const laterOffsetMs = offsetMsAt(timeMs + DAY_MS);
  const secondMs = timeMs + offsetMsAt(timeMs) - laterOffsetMs;
  return secondMs > timeMs && offsetMsAt(secondMs) === laterOffsetMs ? secondMs : undefined;
}

function timeAgo(text: string, nowMs: number): number | undefined {
  const ms = parseDuration(text.trim().replace(/ ago$/i, ""));
  return ms === undefined ? undefined : Math.round(nowMs - ms);
}

function timeOfDay(word: string, nowMs: number): number | undefined {
  const match = CLOCK.exec(word);
  if (match === null) return undefined;
  const now = new Date(nowMs);
  const clock = [Number(match[1]), Number(match[2]), Number(match[3] ?? 0)] as const;
  const onDay = (day: number) => new Date(now.getFullYear(), now.getMonth(), day, ...clock).getTime();
  const todayMs = onDay(now.getDate());
  return todayMs > nowMs ? onDay(now.getDate() - 1) : todayMs;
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
