import type { Clock, Instant, Timer } from "../base/ports.ts";
import { clearTimeout, setImmediate, setTimeout, TIMEOUT_MS_MAX } from "../base/real-time.ts";

/** How late a timer may fire on a busy machine. Any further delay is treated as a stall of this process. */
const LATE_MS = 50;

/** The resolution of the clock. */
const CLOCK_MS = 1;

interface PendingTimer {
  /** When the timer is due, in elapsed milliseconds of the test clock. */
  readonly dueMs: number;
  readonly callback: () => void;
  timeout: NodeJS.Timeout | undefined;
}

/**
 * The clock and timers of a test server: real time plus an offset that a test can advance. {@link stop} simulates a
 * stalled server: the clock keeps running, but callbacks are held back until {@link go}.
 *
 * If this process really stalls, on a busy machine or in a debugger, the clock leaves that time out. Servers, proxies
 * and clients in the process have all stalled together, so none of them should time out.
 */
export class TestTime implements Clock, Timer {
  readonly #base: Clock;
  readonly #lateMs: number;
  readonly #timers = new Set<PendingTimer>();
  readonly #held: (() => void)[] = [];
  #soonCount = 0;
  #offsetMs = 0;
  /** The latest elapsed time that was reported. The clock never goes back before it. */
  #reportedMs = Number.NEGATIVE_INFINITY;
  #isStopped = false;
  /** The real time at which the clock stands while real time is not followed. */
  #frozenAt: Instant | undefined;
  /** The real time that was not followed. The two clocks round differently, so each has its own amount. */
  #skipped: Instant = { elapsedMs: 0, wallMs: 0 };

  /** @param lateMs the timer delay that counts as a stall. Lower it if servers time out after a few milliseconds. */
  constructor(base: Clock, lateMs = LATE_MS) {
    this.#base = base;
    this.#lateMs = Math.min(lateMs, LATE_MS);
  }

  /** True if no callback is due before the clock's next millisecond. */
  get isIdle(): boolean {
    return this.#soonCount === 0 && this.#nextDueMs() >= this.now().elapsedMs + CLOCK_MS;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  now(): Instant {
    const { elapsedMs, wallMs } = this.#realTime();
    if (!this.#isStopped) {
      const lostMs =
        elapsedMs + this.#offsetMs - Math.max(this.#reportedMs, this.#nextDueMs() + this.#lateMs);
      if (lostMs > 0) this.#offsetMs -= lostMs;
    }
    this.#reportedMs = elapsedMs + this.#offsetMs;
    return { elapsedMs: this.#reportedMs, wallMs: wallMs + this.#offsetMs };
  }

  after(delayMs: number, callback: () => void): () => void {
    const timer: PendingTimer = { dueMs: this.now().elapsedMs + delayMs, callback, timeout: undefined };
    this.#timers.add(timer);
    this.#arm(timer, delayMs);
    return () => {
      this.#timers.delete(timer);
      clearTimeout(timer.timeout);
    };
  }

  soon(callback: () => void): void {
    this.#soonCount++;
    setImmediate(() => {
      this.#soonCount--;
      if (this.#isStopped) this.#held.push(callback);
      else callback();
    });
  }

  /** Advances the monotonic clock and the wall clock, and fires the timers that become due, in order. */
  advance(ms: number): void {
    this.now();
    this.#offsetMs += ms;
    this.#reportedMs += ms;
    this.#fireDueTimers();
  }

  /** While real time is not followed, only {@link advance} moves the clock. */
  followRealTime(isFollowed: boolean): void {
    const reached = this.#realTime();
    this.#skipped = difference(this.#base.now(), reached);
    this.#frozenAt = isFollowed ? undefined : reached;
  }

  /** Advances the clock to the next timer if that is due by `elapsedMs`. Returns whether it was. */
  advanceToTimerBy(elapsedMs: number): boolean {
    const dueMs = this.#nextDueMs();
    if (dueMs > elapsedMs) return false;
    this.advance(Math.max(0, Math.ceil(dueMs - this.now().elapsedMs)));
    return true;
  }

  /**
   * Advances the clock by a millisecond if a timer is due sooner than that. The clock counts whole milliseconds, but
   * servers also wait for fractions of one, for example between two deletions of TTL znodes. Timers that are due already
   * fire now, because the system's timer needs a millisecond, in which hundreds of turns can pass.
   */
  completeMillisecond(): void {
    const leftMs = this.#nextDueMs() - this.now().elapsedMs;
    if (leftMs > 0 && leftMs < CLOCK_MS) this.advance(CLOCK_MS);
    else if (leftMs <= 0 && this.#soonCount === 0) this.#fireDueTimers();
  }

  /** Holds back all callbacks until {@link go}. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Runs the callbacks that were held back and the timers that became due while stopped. */
  go(): void {
    if (!this.#isStopped) return;
    // Read the clock while still stopped, so that the pause counts in full and is not mistaken for a stall.
    this.now();
    this.#isStopped = false;
    for (const callback of this.#held.splice(0)) callback();
    this.#fireDueTimers();
  }

  /** Resolves one turn of the event loop later; not stopped by {@link stop}. */
  turn(): Promise<void> {
    return new Promise((resolve) => setImmediate(resolve));
  }

  #realTime(): Instant {
    return this.#frozenAt ?? difference(this.#base.now(), this.#skipped);
  }

  #arm(timer: PendingTimer, delayMs: number): void {
    timer.timeout = setTimeout(() => this.#onTimeout(timer), Math.min(Math.max(0, delayMs), TIMEOUT_MS_MAX));
  }

  /**
   * Fires the timer, or re-arms it if it is not due yet. The system timer also counts stalls that our clock leaves out,
   * and it may fire a millisecond early.
   */
  #onTimeout(timer: PendingTimer): void {
    const leftMs = timer.dueMs - this.now().elapsedMs;
    if (leftMs > 1) this.#arm(timer, leftMs);
    else this.#fire(timer);
  }

  #nextDueMs(): number {
    let nextMs = Number.POSITIVE_INFINITY;
    for (const { dueMs } of this.#timers) nextMs = Math.min(nextMs, dueMs);
    return nextMs;
  }

  #fireDueTimers(): void {
    if (this.#isStopped) return;
    const nowMs = this.now().elapsedMs;
    const due = [...this.#timers].filter(({ dueMs }) => dueMs <= nowMs).sort((a, b) => a.dueMs - b.dueMs);
    for (const timer of due) if (this.#timers.has(timer)) this.#fire(timer);
    // The clock may have jumped, so re-arm the remaining timers.
    for (const timer of this.#timers) {
      clearTimeout(timer.timeout);
      this.#arm(timer, timer.dueMs - nowMs);
    }
  }

  #fire(timer: PendingTimer): void {
    if (this.#isStopped) return;
    clearTimeout(timer.timeout);
    this.#timers.delete(timer);
    timer.callback();
  }
}

function difference(a: Instant, b: Instant): Instant {
  return { elapsedMs: a.elapsedMs - b.elapsedMs, wallMs: a.wallMs - b.wallMs };
}
