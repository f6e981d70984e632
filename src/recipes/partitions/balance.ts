/** A worker's partitions, in the order in which it got them, and all those that it can handle. */
export interface Share {
  readonly partitions: readonly string[];
  readonly accepted: ReadonlySet<string>;
  /** With this many partitions, it gains only those for which no other worker has room. Default: no limit. */
  readonly limit?: number | undefined;
}

class Load {
  readonly rank: number;
  readonly accepted: ReadonlySet<string>;
  readonly partitions = new Set<string>();
  readonly #limit: number;
  /** Its partitions in each list that has been asked for, or each move would search all that the list lacks. */
  readonly #offers = new Map<ReadonlySet<string>, string[]>();

  constructor({ accepted, limit = Number.POSITIVE_INFINITY }: Share, rank: number) {
    this.rank = rank;
    this.accepted = accepted;
    this.#limit = limit;
  }

  get hasRoom(): boolean {
    return this.partitions.size < this.#limit;
  }

  add(partition: string): void {
    this.partitions.add(partition);
    for (const [list, offers] of this.#offers) if (list.has(partition)) offers.push(partition);
  }

  /** Removes and returns its newest partition in `list`. */
  giveUp(list: ReadonlySet<string>): string | undefined {
    const offers = this.#offers.getOrInsertComputed(list, () =>
      [...this.partitions].filter((partition) => list.has(partition)),
    );
    for (;;) {
      const partition = offers.pop();
      if (partition === undefined || this.partitions.delete(partition)) return partition;
    }
  }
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
  const loads = shares.map((share, rank): Load => {
    const load = new Load(share, rank);
    for (const partition of share.partitions) {
      if (!share.accepted.has(partition) || assigned.has(partition)) continue;
      assigned.add(partition);
      load.add(partition);
    }
    return load;
  });
  for (const list of new Set(shares.map(({ accepted }) => accepted))) {
    for (const partition of list) {
      if (assigned.has(partition)) continue;
      assigned.add(partition);
      receiverOf(loads, partition).add(partition);
    }
  }
  const ascending = [...loads];
  do ascending.sort(byLoad);
  while (moveOne(ascending));
  return loads.map(({ partitions }) => [...partitions]);
}

function byLoad(a: Load, b: Load): number {
  return a.partitions.size - b.partitions.size || a.rank - b.rank;
}

function receiverOf(loads: readonly Load[], partition: string): Load {
  let best: Load | undefined;
  for (const load of loads) {
    const order = best === undefined ? -1 : Number(best.hasRoom) - Number(load.hasRoom) || byLoad(load, best);
    if (order < 0 && load.accepted.has(partition)) best = load;
  }
  return best!;
}

/** Moves a partition between two workers whose loads differ by more than one. Returns false if none can move. */
function moveOne(ascending: readonly Load[]): boolean {
  const tried = new Set<ReadonlySet<string>>();
  for (const receiver of ascending) {
    // A busier worker with the same list would find nothing either.
    if (!receiver.hasRoom || tried.has(receiver.accepted)) continue;
    tried.add(receiver.accepted);
    for (let at = ascending.length - 1; ascending[at]!.partitions.size > receiver.partitions.size + 1; at--) {
      const partition = ascending[at]!.giveUp(receiver.accepted);
      if (partition === undefined) continue;
      receiver.add(partition);
      return true;
    }
  }
  return false;
}
