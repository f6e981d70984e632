import { localZone } from "../base/real-time.ts";
import { JAVA_ZONE_NAMES } from "./java-zone-names.ts";

type DateParts = Partial<Record<Intl.DateTimeFormatPartTypes, string>>;

/** Created on first use, because that takes several milliseconds and most servers never print a date. */
let printLocal: ((wallMs: number) => string) | undefined;

/** A time as Java's Date prints it, in the local time zone: `Sat Nov 21 07:21:11 UTC 2026`. */
export function javaDate(wallMs: number): string {
  printLocal ??= javaDates();
  return printLocal(wallMs);
}

/** The same for any time zone; without one, for the local zone. */
export function javaDates(timeZone?: string): (wallMs: number) => string {
  const format = new Intl.DateTimeFormat("en-US", {
    timeZone,
    weekday: "short",
    month: "short",
    day: "2-digit",
    hour: "2-digit",
    minute: "2-digit",
    second: "2-digit",
    hourCycle: "h23",
    year: "numeric",
    timeZoneName: "longOffset",
  });
  const partsAt = (wallMs: number): DateParts =>
    Object.fromEntries(format.formatToParts(wallMs).map(({ type, value }) => [type, value]));
  // Node maps some zones to others that have different names in Java: GMT to UTC, and MET to Europe/Brussels.
  const names = zoneNames(timeZone ?? localZone()) ?? zoneNames(format.resolvedOptions().timeZone);
  const winterOffsets = new Map<string, number>();
  /**
   * We assume daylight saving time if the offset is above the year's lowest, and that no offset lasts less than two
   * weeks. This is only wrong in a year in which a country changed its standard time.
   */
  const isSummer = (year: string, offset: string): boolean => {
    let winter = winterOffsets.get(year);
    if (winter === undefined) {
      const days = Array.from({ length: 26 }, (_, fortnight) =>
        Date.UTC(Number(year), 0, 1 + 14 * fortnight),
      );
      winter = Math.min(...days.map((day) => offsetMinutes(partsAt(day).timeZoneName)));
      winterOffsets.set(year, winter);
    }
    return offsetMinutes(offset) > winter;
  };
  return (wallMs) => {
    const { weekday, month, day, hour, minute, second, year = "", timeZoneName = "GMT" } = partsAt(wallMs);
    const name = names === undefined ? timeZoneName : names[isSummer(year, timeZoneName) ? 1 : 0];
    return `${weekday} ${month} ${day} ${hour}:${minute}:${second} ${name} ${year}`;
  };
}

/** Returns the zone's names in winter and summer, or undefined if Java names it by its offset, as in `GMT+03:00`. */
function zoneNames(zone = ""): readonly string[] | undefined {
  const row = Object.entries(JAVA_ZONE_NAMES).find(([, zones]) => zones.split(/\s+/).includes(zone));
  return row?.[0].split(" ");
}

/** Parses an offset such as `GMT-03:30`. Plain `GMT` is 0. */
function offsetMinutes(offset = "GMT"): number {
  const [, sign, hours, minutes] = /([+-])(\d+):(\d+)/.exec(offset) ?? [];
  return sign === undefined ? 0 : Number(`${sign}1`) * (Number(hours) * 60 + Number(minutes));
}
