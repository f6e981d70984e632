/** A worker's partitions, in the order in which it got them, and all those that it can handle. */
export interface Share {
  readonly partitions: readonly string[];
  readonly accepted: ReadonlySet<string>;
}

interface Load {
  readonly rank: number;
  readonly partitions: string[];
  readonly accepted: ReadonlySet<string>;
}

/**
 * Gives each partition to one worker that accepts it, and moves as few as it takes to even out the loads. A worker
 * gives up its newest partitions first, so one that joins and leaves again and again always moves the same ones.
 *
 * @param shares oldest worker first. Workers with equal lists should share one `accepted` set.
 * @param reserved partitions that belong to workers outside of `shares`
 * @returns the new partitions of each share
 */
export function balance(shares: readonly Share[], reserved: Iterable<string> = []): string[][] {
  const assigned = new Set(reserved);
  const loads = shares.map(({ partitions, accepted }, rank): Load => {
    const kept = partitions.filter((partition) => accepted.has(partition) && !assigned.has(partition));
    for (const partition of kept) assigned.add(partition);
    return { rank, partitions: kept, accepted };
  });
  for (const list of new Set(shares.map(({ accepted }) => accepted))) {
    for (const partition of list) {
      if (assigned.has(partition)) continue;
      assigned.add(partition);
      leastLoaded(loads, partition).partitions.push(partition);
    }
  }
  const ascending = [...loads];
  do ascending.sort(byLoad);
  while (moveOne(ascending));
  return loads.map(({ partitions }) => partitions);
}

function byLoad(a: Load, b: Load): number {
  return a.partitions.length - b.partitions.length || a.rank - b.rank;
}

function leastLoaded(loads: readonly Load[], partition: string): Load {
  let least: Load | undefined;
  for (const load of loads)
    if ((least === undefined || byLoad(load, least) < 0) && load.accepted.has(partition)) least = load;
  return least!;
}

/** Moves a partition between two workers whose loads differ by more than one. Returns false if none can move. */
function moveOne(ascending: readonly Load[]): boolean {
  const tried = new Set<ReadonlySet<string>>();
  for (const { partitions, accepted } of ascending) {
    // A busier worker with the same list would find nothing either.
    if (tried.has(accepted)) continue;
    tried.add(accepted);
    for (const donor of ascending.toReversed()) {
      if (donor.partitions.length <= partitions.length + 1) break;
      const at = donor.partitions.findLastIndex((partition) => accepted.has(partition));
      if (at < 0) continue;
      partitions.push(...donor.partitions.splice(at, 1));
      return true;
    }
  }
  return false;
}
