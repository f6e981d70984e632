/** A znode in the queue of a lock or an election. */
export interface Contender {
  readonly name: string;
  readonly sequence: number;
  readonly kind: "exclusive" | "read" | "write" | "candidate";
}

/** How Curator, kazoo, Apache's recipes, Solr and our recipes end a name before its sequence number. */
const MARKERS: readonly (readonly [RegExp, Contender["kind"]])[] = [
  [/(__READ__|__rlock__|(^|-)read-)$/, "read"],
  [/(__WRIT__|(^|-)write-)$/, "write"],
  [/(__lock__|(^|-)lock-|^x--?\d+-)$/, "exclusive"],
  [/(^|-)(latch-|n_)$/, "candidate"],
];

/** Undefined if the name does not follow one of the known recipes. */
export function contenderOf(name: string): Contender | undefined {
  const digits = name.slice(-10);
  if (!/^\d{10}$/.test(digits)) return undefined;
  const prefix = name.slice(0, -10);
  const kind = MARKERS.find(([marker]) => marker.test(prefix))?.[1];
  return kind === undefined ? undefined : { name, sequence: Number(digits), kind };
}

/** Splits a queue into those who hold the lock (the first, or all readers at its head) and those who wait. */
export function splitQueue<T extends Contender>(contenders: readonly T[]): { holders: T[]; waiters: T[] } {
  const queue = contenders.toSorted((a, b) => a.sequence - b.sequence);
  const firstWriter = queue.findIndex(({ kind }) => kind !== "read");
  const holderCount = firstWriter < 0 ? queue.length : Math.max(1, firstWriter);
  return { holders: queue.slice(0, holderCount), waiters: queue.slice(holderCount) };
}
