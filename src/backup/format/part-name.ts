import type { Rng } from "../../base/ports.ts";

/**
 * A name such as `00000003-9f2c41d7-00000002-5be0a1c4.zkbackup` has the number and id of a series, and then those of
 * the part within it. Names sort by age. The ids are random, so two writers never replace each other's files.
 */
const PART_NAME = /^\d{8}-[0-9a-f]{8}-\d{8}-[0-9a-f]{8}\.zkbackup$/;

/** Whether a file is a part. All other files in a location are left alone. */
export function isPartName(name: string): boolean {
  return PART_NAME.test(name);
}

/** The beginning that the names of a full backup and its incremental backups share. */
export function seriesOf(name: string): string {
  return name.split("-", 2).join("-");
}

/** The position of a part's series among all that its location has ever had, from 1. */
export function seriesNumberOf(name: string): number {
  return Number(name.split("-")[0]);
}

/** Whether a part belongs to an earlier series than the part `other`. */
export function isOfEarlierSeries(name: string, other: string): boolean {
  return seriesOf(name) < seriesOf(other);
}

/** The name without its ids. Two parts share it if neither writer had seen the other's part. */
export function numbersOf(name: string): string {
  const [series, , part] = name.split("-");
  return `${series}-${part}`;
}

/** Names the full backup that follows the part `newest`. */
export function nextFullName(newest: string | undefined, rng: Rng): string {
  return `${numbered(seriesNumberOf(newest ?? "0") + 1, rng)}-${numbered(0, rng)}.zkbackup`;
}

/** Names the incremental backup that continues the part `parent`. */
export function nextIncrementName(parent: string, rng: Rng): string {
  return `${seriesOf(parent)}-${numbered(Number(parent.split("-")[2]) + 1, rng)}.zkbackup`;
}

function numbered(number: number, rng: Rng): string {
  return `${String(number).padStart(8, "0")}-${rng.bytes(4).toHex()}`;
}
