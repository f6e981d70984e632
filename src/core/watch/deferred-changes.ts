import type { ConnectionId } from "../connection-id.ts";
import { WatchMode, type WatchTable } from "./watch-table.ts";
import type { DeferredEvent } from "./watch-types.ts";

// Work is counted in matches of one change with the watches of one connection.
/** The further work for a connection that was behind, because it gets an output of its own. */
const CONNECTION_WORK = 7;
/** The connections that one slice notifies of a single change. Each needs a write to its socket. */
export const SLICE_CONNECTIONS = 256;
const SLICE_WORK = SLICE_CONNECTIONS * (CONNECTION_WORK + 1);
/**
 * Beyond this many pending changes, each new one first does more work than it adds. A connection catches up with all
 * of them at once, so their number must stay small even if they come faster than slices fire them.
 */
export const PENDING_CHANGES_LONG = 16;
const WORK_PER_WATCHER = 4;

/** A change of the tree whose watches have not all fired yet. */
export interface DeferredChange {
  readonly path: string;
  /** The modes that fire on the path itself. */
  readonly mask: number;
  /** The ancestors whose recursive watches fire. */
  readonly ancestors: readonly string[];
  /** About how many connections it notifies. */
  readonly crowd: number;
  readonly event: DeferredEvent;
}

/**
 * Fires the watches of a change with thousands of watchers connection by connection, over several turns. No client can
 * tell, because a connection catches up before its watches are used and before anything else is sent to it.
 */
export class DeferredChanges {
  readonly #table: WatchTable;
  /** Oldest first. */
  readonly #pending: DeferredChange[] = [];
  /** The number of changes before the pending ones. */
  #completed = 0;
  /** How many changes each connection has caught up with. It has no entry if that is at most {@link #completed}. */
  readonly #caughtUp = new Map<ConnectionId, number>();
  /** The watchers of the oldest change that no slice has visited yet. */
  #watchers: Iterator<ConnectionId> | undefined;

  constructor(table: WatchTable) {
    this.#table = table;
  }

  get isPending(): boolean {
    return this.#pending.length > 0;
  }

  add(change: DeferredChange): void {
    const pending = this.#pending;
    this.#table.disarm(change.path, change.mask);
    if (pending.push(change) > PENDING_CHANGES_LONG)
      this.#work(SLICE_WORK + WORK_PER_WATCHER * pending[0]!.crowd);
  }

  /** Fires the connection's watches for all pending changes, in order. */
  catchUp(connection: ConnectionId): void {
    if (this.#pending.length > 0) this.#catchUp(connection);
  }

  /** Does a bounded part of the pending work. */
  fireSlice(): void {
    this.#work(SLICE_WORK);
  }

  fireAll(): void {
    this.#work(Number.POSITIVE_INFINITY);
  }

  /** Call it after a connection's watches have been removed. */
  forget(connection: ConnectionId): void {
    this.#caughtUp.delete(connection);
  }

  #work(budget: number): void {
    for (let left = budget; left > 0 && this.isPending;) {
      this.#watchers ??= this.#watchersOf(this.#pending[0]!);
      const next = this.#watchers.next();
      if (next.done) this.#completeOldest();
      else {
        const behind = this.#catchUp(next.value);
        left -= behind === 0 ? 1 : CONNECTION_WORK + behind;
      }
    }
  }

  #completeOldest(): void {
    this.#watchers = undefined;
    const oldest = this.#pending.shift()!;
    this.#completed++;
    if (!this.isPending) this.#caughtUp.clear();
    oldest.event.completed();
  }

  /** The watches of a connection that has not caught up are still as they were at the change. */
  *#watchersOf({ path, mask, ancestors }: DeferredChange): Iterator<ConnectionId> {
    yield* this.#table.watchersOf(path, mask);
    for (const ancestor of ancestors) yield* this.#table.watchersOf(ancestor, WatchMode.recursive);
  }

  /** Returns the number of changes that the connection was behind. */
  #catchUp(connection: ConnectionId): number {
    const pending = this.#pending;
    const first = Math.max(0, (this.#caughtUp.get(connection) ?? 0) - this.#completed);
    if (first === pending.length) return 0;
    // This comes first, because sending an event makes the connection catch up again.
    this.#caughtUp.set(connection, this.#completed + pending.length);
    for (let at = first; at < pending.length; at++) this.#fire(connection, pending[at]!);
    return pending.length - first;
  }

  #fire(connection: ConnectionId, { path, mask, ancestors, event }: DeferredChange): void {
    const table = this.#table;
    let isWatching = table.consume(connection, path, mask);
    for (let at = 0; at < ancestors.length && !isWatching; at++)
      isWatching = (table.modes(connection, ancestors[at]!) & WatchMode.recursive) !== 0;
    if (isWatching) event.deliver(connection);
  }
}
