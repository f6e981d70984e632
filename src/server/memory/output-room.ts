import type { Timer } from "../../base/ports.ts";
import type { ConnectionId } from "../../core/connection-id.ts";
import { LARGE_REPLY_BYTES, type OutputBudget } from "../../core/memory/memory-budget.ts";
import { CRITICAL_LEVEL } from "./memory-arbiter.ts";

/**
 * Large reads wait above this share of the memory. It is below the level at which background work is stopped, so that
 * many clients that read a large value at once do not stop that work.
 */
const MEMORY_SHARE = 0.8;
/** Output may always take this share of the memory, or a full tree would stop all large reads. */
const MEMORY_WINDOW_SHARE = 1 / 32;
/**
 * Large reads also wait while the *backlogs*, the clients' unread replies and incomplete requests, exceed this share of
 * `maxClientBacklogBytes`.
 */
const BACKLOG_SHARE = 1 / 2;
/** The share of `maxClientBacklogBytes` that other clients get on top of the output that is stuck. */
const BACKLOG_WINDOW_SHARE = 1 / 8;
/** The time between two measurements while reads wait. */
const POLL_MS = 5;
/** The oldest read goes first after smaller ones have taken all the room this many times in a row. */
const OVERTAKEN_MAX = 3;
/**
 * If no read has had room for this long, that is a *stall*: the pending output belongs to clients that do not read. A
 * slow link can look the same, so a small read may wait this long. Late timers lengthen that wait, and it must stay
 * below a second.
 */
export const STALL_MS = 750;
/**
 * A connection whose output has not moved is closed after this many stalls at the critical level of memory, because
 * nothing else frees the kernel's buffers.
 */
export const STUCK_STALLS = 4;

/** One measurement of a server. */
export interface OutputReading {
  readonly limitBytes: number;
  /** The process, with its backlogs. */
  readonly processBytes: number;
  readonly socketBytes: number;
  readonly backlogBytes: number;
  readonly backlogBytesMax: number;
  /** The backlogs, with a shared reply counted for each of its connections. */
  readonly unsharedBytes: number;
}

/** A connection whose next read waits, with the expected size of the reply and the time at which the read arrived. */
interface Waiter {
  readonly bytes: number;
  readonly sinceMs: number;
  /**
   * Set once the host has withheld the input `outputTaken`, for which the core's connection waits. It sends that input.
   */
  resume?: () => void;
}

/**
 * Tells back pressure how much more output fits into the memory, and resumes the reads that have had to wait
 * (docs/internals/flow-control.md#large-reads-wait-for-memory). Without it, many clients that read a large value at
 * once could fill the process and the kernel's socket buffers until the container is killed.
 */
export class OutputRoom implements OutputBudget {
  roomBytes: number = Number.POSITIVE_INFINITY;
  /** Called when reads begin to wait. */
  onShortage: () => void = () => {};
  /** Called after each {@link STALL_MS} in which even the room up to the critical level was taken. */
  onExhaustion: () => void = () => {};
  readonly #read: () => OutputReading;
  readonly #timer: Pick<Timer, "after">;
  readonly #waiters = new Map<ConnectionId, Waiter>();
  /** What is left of the output that was pending at the last stall: all of it, and the part in backlogs. */
  #stuck = { bytes: 0, backlogBytes: 0 };
  #stalledMs = 0;
  #timesOvertaken = 0;
  #isPolling = false;
  #hasSent = true;

  constructor(read: () => OutputReading, timer: Pick<Timer, "after">) {
    this.#read = read;
    this.#timer = timer;
  }

  /** Notes output that the host has sent. */
  sent(bytes: number): void {
    if (bytes < LARGE_REPLY_BYTES) return;
    this.roomBytes -= bytes;
    this.#hasSent = true;
  }

  /**
   * Corrects the room for whatever else has grown or shrunk. It has to be called regularly.
   * @param isChanged whether the memory limit of the process has changed
   */
  check(isChanged = false): void {
    if (this.#waiters.size === 0 && (isChanged || this.#hasSent || this.roomBytes <= 0)) this.#measure();
    this.#hasSent = false;
  }

  /**
   * Returns whether a read with a reply of `bytes` has to wait, and registers it if so. While any read waits, a new one
   * waits too, so that `#resumeWithin` decides the order.
   * @param turnBytes the large replies that this turn has produced, and that the host has not sent yet
   * @param sinceMs when the read arrived
   */
  delays(connection: ConnectionId, bytes: number, turnBytes: number, sinceMs: number): boolean {
    if (this.#waiters.size === 0) {
      this.#measure();
      if (turnBytes < this.roomBytes) return false;
      this.onShortage();
    }
    this.#waiters.set(connection, { bytes, sinceMs });
    this.#pollSoon();
    return true;
  }

  isDelaying(connection: ConnectionId): boolean {
    return this.#waiters.has(connection);
  }

  /** Calls back when the wait of a connection that {@link isDelaying} ends. */
  whenResumed(connection: ConnectionId, resume: () => void): void {
    this.#waiters.get(connection)!.resume = resume;
  }

  /** Ends a connection's wait. Its read asks for room again. */
  resume(connection: ConnectionId): void {
    const waiter = this.#waiters.get(connection);
    this.forget(connection);
    waiter?.resume?.();
  }

  forget(connection: ConnectionId): void {
    this.#waiters.delete(connection);
  }

  #pollSoon(): void {
    if (this.#isPolling || this.#waiters.size === 0) return;
    this.#isPolling = true;
    this.#timer.after(POLL_MS, () => {
      this.#isPolling = false;
      this.#poll();
      this.#pollSoon();
    });
  }

  #poll(): void {
    this.#stalledMs += POLL_MS;
    this.#measure(this.#stalledMs >= STALL_MS);
    if (this.roomBytes > 0 || this.#waiters.size === 0) this.#stalledMs = 0;
    else if (this.#stalledMs % STALL_MS === 0) this.onExhaustion();
    if (this.roomBytes > 0) this.#resumeWithin(this.roomBytes);
  }

  /**
   * The smallest read goes first, because a client beside the server would otherwise wait until a slow link has taken
   * everything that was requested before. The oldest one precedes it only if it would otherwise starve.
   */
  #resumeWithin(roomBytes: number): void {
    const waiters = [...this.#waiters].sort(([, a], [, b]) => a.sinceMs - b.sinceMs);
    const oldest = waiters[0]?.[0];
    const starved = this.#timesOvertaken >= OVERTAKEN_MAX ? waiters.splice(0, 1) : [];
    const bySize = waiters.sort(([, a], [, b]) => a.bytes - b.bytes);
    this.#timesOvertaken++;
    let leftBytes = roomBytes;
    for (const [connection, { bytes }] of [...starved, ...bySize]) {
      if (connection === oldest) this.#timesOvertaken = 0;
      this.resume(connection);
      leftBytes -= bytes;
      if (leftBytes <= 0) return;
    }
  }

  /**
   * Computes `roomBytes`, which must fit into both the memory and `maxClientBacklogBytes`.
   *
   * After a stall, the pending output counts as *stuck*: its clients are not reading it. They must not delay healthy
   * clients for long, so those get their usual window on top of the stuck output. That can repeat up to the levels at
   * which the oldest backlogs are closed.
   */
  #measure(isStalled = false): void {
    const { limitBytes, processBytes, socketBytes, backlogBytes, backlogBytesMax, unsharedBytes } =
      this.#read();
    // Where socket buffers count towards the limit, the kernel will copy each waiting reply into the buffer of each of
    // its connections. That memory is needed even without any new read, so it is reserved now.
    const comingBytes = socketBytes > 0 ? unsharedBytes : 0;
    const heldBytes = socketBytes + Math.max(backlogBytes, comingBytes);
    const stuck = (this.#stuck = {
      bytes: isStalled ? heldBytes : Math.min(this.#stuck.bytes, heldBytes),
      backlogBytes: isStalled ? backlogBytes : Math.min(this.#stuck.backlogBytes, backlogBytes),
    });
    const below = (share: number): number => limitBytes * share - processBytes - socketBytes;
    const windowBytes = limitBytes * MEMORY_WINDOW_SHARE - heldBytes;
    // Output may fill the memory up to `MEMORY_SHARE`, and may always take `MEMORY_WINDOW_SHARE`. Stuck output does not
    // count towards the latter, as long as the memory stays below the critical level.
    const inMemory = Math.max(
      below(MEMORY_SHARE) - comingBytes,
      windowBytes,
      Math.min(windowBytes + stuck.bytes, below(CRITICAL_LEVEL.share)),
    );
    const inBacklogs = Math.max(
      backlogBytesMax * BACKLOG_SHARE,
      backlogBytesMax * BACKLOG_WINDOW_SHARE + stuck.backlogBytes,
    );
    this.roomBytes = Math.min(inMemory, inBacklogs - backlogBytes);
  }
}
