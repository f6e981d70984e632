import type { ServiceInstance } from "./service-instance.ts";

/** How long every reported instance is avoided, however many there are. */
const PAUSE_MS = 1000;

interface Entry<T> {
  instance: ServiceInstance<T>;
  /** Whether it has failed since the last time that all instances had. */
  hasFailedAgain: boolean;
  /** The number of the pick that last chose it, or 0. */
  turn: number;
}

/** The instances of one service by the names of their znodes, and whose turn it is. */
export class InstancePool<T> {
  readonly #downMs: number;
  /**
   * The least recently picked instance comes first. Unlike a shared counter, this stays fair when callers alternate
   * between filters.
   */
  #entries = new Map<string, Entry<T>>();
  /** The time of each instance's last reported error, oldest first. */
  readonly #reports = new Map<string, number>();
  #isSorted = true;
  #turn = 0;
  #enabled = 0;

  constructor(downMs: number) {
    this.#downMs = downMs;
  }

  get size(): number {
    return this.#entries.size;
  }

  /** Sorted by name. */
  list(): ServiceInstance<T>[] {
    return [...this.#entries.keys()].sort().map((key) => this.#entries.get(key)!.instance);
  }

  hasEnabled(): boolean {
    return this.#enabled > 0;
  }

  set(key: string, instance: ServiceInstance<T>): void {
    const before = this.#entries.get(key);
    this.#enabled += Number(instance.enabled) - Number(before?.instance.enabled ?? false);
    if (before !== undefined && isSameProcess(before.instance, instance)) before.instance = instance;
    else {
      this.#entries.set(key, { instance, hasFailedAgain: false, turn: 0 });
      this.#reports.delete(key);
      this.#isSorted = false;
    }
  }

  delete(key: string): void {
    if (this.#entries.get(key)?.instance.enabled) this.#enabled--;
    this.#entries.delete(key);
    this.#reports.delete(key);
  }

  noteError(instance: ServiceInstance<T>, nowMs: number): void {
    for (const [key, entry] of this.#entries) {
      if (!isSameProcess(entry.instance, instance)) continue;
      entry.hasFailedAgain = true;
      this.#reports.delete(key);
      this.#reports.set(key, nowMs);
    }
  }

  /**
   * Returns the candidates that a pick avoids. Errors that any instance would return must not send all traffic to the
   * few that have had none yet, so after the first second only the half with the latest errors is avoided.
   */
  #avoidedAmong(candidates: ReadonlySet<string>, nowMs: number): Set<string> {
    this.#forgetOldReports(nowMs);
    const reports = [...this.#reports].filter(([key]) => candidates.has(key));
    const surplus = reports.length - Math.floor(candidates.size / 2);
    return new Set(
      reports.filter(([, atMs], at) => at >= surplus || nowMs < atMs + PAUSE_MS).map(([key]) => key),
    );
  }

  pick(
    accepts: ((instance: ServiceInstance<T>) => boolean) | undefined,
    nowMs: number,
  ): ServiceInstance<T> | undefined {
    if (!this.#isSorted)
      this.#entries = new Map(
        [...this.#entries].sort(([aKey, a], [bKey, b]) => a.turn - b.turn || (aKey < bKey ? -1 : 1)),
      );
    this.#isSorted = true;
    this.#forgetOldReports(nowMs);
    if (accepts === undefined && this.#enabled > 0 && 2 * this.#reports.size <= this.#enabled)
      return this.#nextUnreported();
    const candidates = new Set<string>();
    for (const [key, { instance }] of this.#entries) {
      if (!instance.enabled || (accepts !== undefined && !accepts(instance))) continue;
      if (candidates.size === 0 && !this.#reports.has(key)) return this.#take(key);
      // Once the reported instances are at most half, further candidates would not change the choice.
      if (candidates.add(key).size >= 2 * this.#reports.size) break;
    }
    const avoided = this.#avoidedAmong(candidates, nowMs);
    const keys = [...candidates];
    const chosen = keys.find((key) => !avoided.has(key)) ?? this.#nextOfFailed(keys);
    return chosen === undefined ? undefined : this.#take(chosen);
  }

  /**
   * While at most half of the instances are reported, all of those are avoided. Each that is passed over loses its turn,
   * so that the next pick does not meet it again.
   */
  #nextUnreported(): ServiceInstance<T> | undefined {
    let left = this.#entries.size;
    for (const key of this.#entries.keys()) {
      if (left-- === 0) break;
      const instance = this.#take(key);
      if (instance.enabled && !this.#reports.has(key)) return instance;
    }
    return undefined;
  }

  /**
   * If every instance has just failed, the fault may be the caller's own, and refusing all calls would prolong it. So
   * each is used until it fails again, which takes a dead one a single request.
   */
  #nextOfFailed(keys: readonly string[]): string | undefined {
    const entries = keys.map((key) => this.#entries.get(key)!);
    if (entries.every(({ hasFailedAgain }) => hasFailedAgain))
      for (const entry of entries) entry.hasFailedAgain = false;
    return keys[entries.findIndex(({ hasFailedAgain }) => !hasFailedAgain)];
  }

  #forgetOldReports(nowMs: number): void {
    for (const [key, atMs] of this.#reports) {
      if (nowMs < atMs + this.#downMs) return;
      this.#reports.delete(key);
    }
  }

  #take(key: string): ServiceInstance<T> {
    const entry = this.#entries.get(key)!;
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
