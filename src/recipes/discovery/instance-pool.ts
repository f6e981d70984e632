import type { ServiceInstance } from "./service-instance.ts";

interface Entry<T> {
  instance: ServiceInstance<T>;
  downUntilMs: number;
  /** Whether it has failed since the last time that all instances had. */
  hasFailedAgain: boolean;
  /** The number of the pick that last chose it, or 0. */
  turn: number;
}

/** The instances of one service by the names of their znodes, and whose turn it is. */
export class InstancePool<T> {
  /**
   * The least recently picked instance comes first. Unlike a shared counter, this stays fair when callers alternate
   * between filters.
   */
  #entries = new Map<string, Entry<T>>();
  #isSorted = true;
  #turn = 0;

  get size(): number {
    return this.#entries.size;
  }

  /** Sorted by name. */
  list(): ServiceInstance<T>[] {
    return [...this.#entries.keys()].sort().map((key) => this.#entries.get(key)!.instance);
  }

  set(key: string, instance: ServiceInstance<T>): void {
    const before = this.#entries.get(key);
    if (before !== undefined && isSameProcess(before.instance, instance)) before.instance = instance;
    else {
      this.#entries.set(key, { instance, downUntilMs: 0, hasFailedAgain: false, turn: 0 });
      this.#isSorted = false;
    }
  }

  delete(key: string): void {
    this.#entries.delete(key);
  }

  markDown(instance: ServiceInstance<T>, untilMs: number): void {
    for (const entry of this.#entries.values()) {
      if (!isSameProcess(entry.instance, instance)) continue;
      entry.downUntilMs = untilMs;
      entry.hasFailedAgain = true;
    }
  }

  isDown({ id }: ServiceInstance<T>, nowMs: number): boolean {
    return (this.#entries.get(id)?.downUntilMs ?? 0) > nowMs;
  }

  pick(accepts: (instance: ServiceInstance<T>) => boolean, nowMs: number): ServiceInstance<T> | undefined {
    if (!this.#isSorted)
      this.#entries = new Map(
        [...this.#entries].sort(([aKey, a], [bKey, b]) => a.turn - b.turn || (aKey < bKey ? -1 : 1)),
      );
    this.#isSorted = true;
    const down: [string, Entry<T>][] = [];
    for (const [key, entry] of this.#entries) {
      if (!entry.instance.enabled || !accepts(entry.instance)) continue;
      if (entry.downUntilMs <= nowMs) return this.#take(key, entry);
      down.push([key, entry]);
    }
    // If every instance has failed, the fault may be the caller's own, and refusing all calls would prolong it. So each
    // is used until it fails again, which takes a dead one a single request.
    if (down.every(([, entry]) => entry.hasFailedAgain))
      for (const [, entry] of down) entry.hasFailedAgain = false;
    const chosen = down.find(([, entry]) => !entry.hasFailedAgain);
    return chosen && this.#take(...chosen);
  }

  #take(key: string, entry: Entry<T>): ServiceInstance<T> {
    entry.turn = ++this.#turn;
    this.#entries.delete(key);
    this.#entries.set(key, entry);
    return entry.instance;
  }
}

/** A restart under a fixed id must not inherit the failures of its predecessor. */
function isSameProcess(a: ServiceInstance, b: ServiceInstance): boolean {
  return (["id", "address", "port", "sslPort", "registrationTimeUTC"] as const).every(
    (field) => a[field] === b[field],
  );
}
