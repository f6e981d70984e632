import type { Int64 } from "../../protocol/int64.ts";

/** An estimate for an entry of a Map or a Set, with its key. */
export const ENTRY_BYTES = 120;

/** Finds the ephemerals that a closeSession txn does not list. It keeps paths only for sessions that are known for that. */
export class EphemeralOwners {
  readonly #unlistedSessions: Set<string>;
  /** How many znodes of the shard each owner has. */
  readonly #counts = new Map<string, number>();
  readonly #pathsBySession = new Map<string, Set<string>>();
  readonly #pathsByMember = new Map<string, Set<string>>();

  /** @param unlistedSessions it adds the sessions whose paths it would have needed */
  constructor(unlistedSessions: Set<string>) {
    this.#unlistedSessions = unlistedSessions;
  }

  get bytes(): number {
    return (this.#counts.size + 2 * (this.#pathsBySession.size + this.#pathsByMember.size)) * ENTRY_BYTES;
  }

  /** Counts a znode of the shard that has appeared or gone. */
  count(owner: Int64, change: 1 | -1): void {
    if (owner.isZero()) return;
    const count = (this.#counts.get(owner.key) ?? 0) + change;
    if (count === 0) this.#counts.delete(owner.key);
    else this.#counts.set(owner.key, count);
  }

  /** Notes a new znode of any shard. */
  created(path: string, owner: Int64): void {
    if (owner.isZero() || !this.#unlistedSessions.has(owner.key)) return;
    const paths = this.#pathsBySession.get(owner.key) ?? new Set();
    this.#pathsBySession.set(owner.key, paths.add(path));
    this.#pathsByMember.set(path, paths);
  }

  /** Notes a deleted znode of any shard. */
  deleted(path: string): void {
    if (this.#pathsByMember.size === 0) return;
    this.#pathsByMember.get(path)?.delete(path);
    this.#pathsByMember.delete(path);
  }

  /** Returns the paths that an ending session still owns. */
  closed({ key }: Int64): Iterable<string> {
    if (this.#counts.has(key)) this.#unlistedSessions.add(key);
    const paths = this.#pathsBySession.get(key) ?? [];
    this.#pathsBySession.delete(key);
    return paths;
  }
}
