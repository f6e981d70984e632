import { childOf, nameOf, parentOf } from "../../protocol/path.ts";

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

/** Where a semaphore keeps its znodes. Its waiters queue for an inner lock, whose holder is the first of them. */
export interface SemaphoreLayout {
  readonly path: string;
  readonly leases: string;
  readonly queue: string;
}

const KAZOO_QUEUE = "-__lock__";
const CURATOR_LEASE = /(^|-)lease-\d{10}$/;
const KAZOO_LEASE = /^[\da-f]{32}$/;

/** The layout of Curator's semaphore at this path. */
export function curatorSemaphore(path: string): SemaphoreLayout {
  return { path, leases: childOf(path, "leases"), queue: childOf(path, "locks") };
}

/** The semaphore of which this znode would be a lease. */
export function semaphoreOfLease(lease: string): SemaphoreLayout | undefined {
  const parent = parentOf(lease) ?? "/";
  if (KAZOO_LEASE.test(nameOf(lease))) return { path: parent, leases: parent, queue: parent + KAZOO_QUEUE };
  const isCurators = CURATOR_LEASE.test(nameOf(lease)) && nameOf(parent) === "leases";
  return isCurators ? curatorSemaphore(parentOf(parent)!) : undefined;
}

/** The semaphore of which this znode would hold the waiters. In Curator's layout, only a lease proves that. */
export function semaphoreOfQueue(queue: string): SemaphoreLayout | undefined {
  if (nameOf(queue) === "locks") return curatorSemaphore(parentOf(queue)!);
  const path = queue.slice(0, -KAZOO_QUEUE.length);
  return queue.endsWith(KAZOO_QUEUE) && !path.endsWith("/") ? { path, leases: path, queue } : undefined;
}

/**
 * The leases that are permits. Curator's first waiter creates its lease before it has a permit, so the newest of several
 * leases does not count if that waiter has created it.
 */
export function heldLeases<T extends { readonly name: string }>(
  leases: readonly T[],
  isOfFirstWaiter: (lease: T) => boolean,
): readonly T[] {
  if (leases.length < 2 || !leases.every(({ name }) => CURATOR_LEASE.test(name))) return leases;
  const sorted = leases.toSorted((a, b) => Number(a.name.slice(-10)) - Number(b.name.slice(-10)));
  return isOfFirstWaiter(sorted.at(-1)!) ? sorted.slice(0, -1) : sorted;
}
