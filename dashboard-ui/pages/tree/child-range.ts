import { inParallel } from "../../../src/base/concurrency.ts";
import { PATHS_MAX, type ZnodeStat } from "../../../src/dashboard/shared/api.ts";
import { inDisplayOrder } from "../../../src/dashboard/shared/child-names.ts";
import { call, stream } from "../../state/api.ts";
import { childOf } from "../../values/paths.ts";

/** A name can have a megabyte. No details are requested for a path that is longer than this. */
export const PATH_LENGTH_MAX = 4000;

/** The children that the table holds at a time, in ascending order. */
export interface ChildRange {
  readonly names: readonly string[];
  /** The cursor of the next range, if there is one. */
  readonly next: string | null;
}

const SORT_KEYS = {
  Size: ({ dataLength }: ZnodeStat) => dataLength,
  Age: ({ mtime }: ZnodeStat) => -mtime,
  Owner: ({ owner }: ZnodeStat) => owner ?? "",
};
export type SortColumn = "Name" | keyof typeof SORT_KEYS;

/** Loads the names of one range. `onScanned` reports how many children the filter has been compared with. */
export async function loadRange(
  query: { path: string; filter: string; cursor: string | undefined },
  abort: AbortSignal,
  onScanned: (count: number) => void,
): Promise<ChildRange> {
  // A child that is deleted and created again is in two pages.
  const names = new Set<string>();
  let next: string | null = null;
  for await (const piece of stream("childRange", query, abort)) {
    for (const name of piece.names) names.add(name);
    next = piece.cursor;
    onScanned(piece.scanned);
  }
  return { names: inDisplayOrder([...names]), next };
}

/** Sorts by a column. Every column but the name costs one read for each child. Unreadable children come last. */
export async function sortedBy(
  column: SortColumn,
  parent: string,
  names: readonly string[],
  abort: AbortSignal,
): Promise<readonly string[]> {
  if (column === "Name") return names;
  const keys = new Map<string, number | string>();
  const wanted = names.filter((name) => parent.length + name.length <= PATH_LENGTH_MAX);
  const batches: string[][] = [];
  while (wanted.length > 0) batches.push(wanted.splice(0, PATHS_MAX));
  const readKeys = async (batch: string[]): Promise<void> => {
    abort.throwIfAborted();
    const stats = await call("stats", { paths: batch.map((name) => childOf(parent, name)) });
    for (const [index, stat] of stats.entries())
      if (typeof stat === "object") keys.set(batch[index]!, SORT_KEYS[column](stat));
  };
  await inParallel(batches, readKeys, 2);
  const known = names.filter((name) => keys.has(name));
  known.sort((a, b) => Number(keys.get(a)! > keys.get(b)!) - Number(keys.get(a)! < keys.get(b)!));
  return known.concat(names.filter((name) => !keys.has(name)));
}
