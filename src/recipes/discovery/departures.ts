/**
 * Instances that are cut off together disappear one by one, as their sessions expire. This is the longest session
 * timeout of a server with the usual tick.
 */
const WINDOW_MS = 40_000;

/** The instances that have recently left each service, and that no other has replaced. */
export class Departures<T> {
  /** By service, and then by path in the order of the departures. */
  readonly #services = new Map<string, Map<string, { readonly value: T; readonly atMs: number }>>();

  left(service: string, path: string, value: T, nowMs: number): void {
    const departures = this.#services.get(service) ?? new Map();
    for (const [earlier, { atMs }] of departures) {
      if (nowMs - atMs <= WINDOW_MS) break;
      departures.delete(earlier);
    }
    departures.delete(path);
    this.#services.set(service, departures.set(path, { value, atMs: nowMs }));
  }

  /** A newcomer replaces the instance with its path, or else the one that left first, as in a deployment. */
  joined(service: string, path: string): void {
    const departures = this.#services.get(service);
    if (departures === undefined) return;
    if (!departures.delete(path)) departures.delete(departures.keys().next().value!);
    if (departures.size === 0) this.#services.delete(service);
  }

  /** Returns the departures of a service, and forgets them. */
  take(service: string): T[] {
    const departures = this.#services.get(service)?.values() ?? [];
    this.#services.delete(service);
    return Array.from(departures, ({ value }) => value);
  }
}
