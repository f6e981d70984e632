import type { ServiceInstance } from "../service-instance.ts";

interface Entry<T> {
  instance: ServiceInstance<T>;
  downUntilMs: number;
}

/** The instances of one service by the names of their znodes, and whose turn it is. */
export class InstancePool<T> {
  /**
   * The least recently picked instance comes first. Unlike a shared counter, this stays fair when callers alternate
   * between filters.
   */
  readonly #entries = new Map<string, Entry<T>>();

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
    else this.#entries.set(key, { instance, downUntilMs: 0 });
  }

  delete(key: string): void {
    this.#entries.delete(key);
  }

  markDown(instance: ServiceInstance<T>, untilMs: number): void {
    for (const entry of this.#entries.values())
      if (isSameProcess(entry.instance, instance)) entry.downUntilMs = untilMs;
  }

  pick(accepts: (instance: ServiceInstance<T>) => boolean, nowMs: number): ServiceInstance<T> | undefined {
    let chosen: [string, Entry<T>] | undefined;
    for (const candidate of this.#entries) {
      const [, { instance, downUntilMs }] = candidate;
      if (!instance.enabled || !accepts(instance)) continue;
      // If every instance has failed, the fault may be the caller's own, and refusing all calls would prolong it.
      const isUp = downUntilMs <= nowMs;
      if (isUp || chosen === undefined) chosen = candidate;
      if (isUp) break;
    }
    if (chosen === undefined) return undefined;
    const [key, entry] = chosen;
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
