import type { Client } from "../../client/index.ts";

/** A smaller jump of the wall clock, as a fraction of the session's timeout, is drift or a delay between two readings. */
const JUMP_MIN = 1 / 50;
/** A hold's timer reads the clock every tenth of the session's timeout. Twice that gap shows that it could not run. */
const PAUSE_MIN = 1 / 5;

/**
 * The client's monotonic clock, corrected for the time that the machine has slept. That clock stands still during a
 * sleep, whereas the servers' clocks go on. Only the wall clock shows the sleep, by jumping ahead. A clock that is set
 * ahead looks the same.
 *
 * It also notices when this process did not run although the clock did, so that an error can name that cause.
 */
export class HoldClock {
  readonly #client: Client;
  /** The wall clock minus the monotonic one, at the last reading. */
  #offsetMs: number | undefined;
  /** The recent sleeps, each with the monotonic time at which it was noticed. */
  #sleeps: { readonly wokeMs: number; readonly sleptMs: number }[] = [];
  #readMs: number | undefined;
  /** The recent long gaps between two readings. */
  #pauses: { readonly endedMs: number; readonly gapMs: number }[] = [];

  constructor(client: Client) {
    this.#client = client;
  }

  /** The monotonic time. A sleep counts as having ended at the next reading, so read it regularly. */
  nowMs(): number {
    const now = this.#client.ports.clock.now();
    const { elapsedMs } = now;
    const offsetMs = (now.realWallMs ?? now.wallMs) - elapsedMs;
    const sleptMs = offsetMs - (this.#offsetMs ?? offsetMs);
    const timeoutMs = this.#client.shortestTimeoutMs;
    this.#offsetMs = offsetMs;
    if (sleptMs > timeoutMs * JUMP_MIN) {
      this.#sleeps = this.#sleeps.filter(({ wokeMs }) => wokeMs > elapsedMs - timeoutMs);
      this.#sleeps.push({ wokeMs: elapsedMs, sleptMs });
    }
    const gapMs = elapsedMs - (this.#readMs ?? elapsedMs);
    this.#readMs = elapsedMs;
    if (gapMs > timeoutMs * PAUSE_MIN) {
      this.#pauses = this.#pauses.filter(({ endedMs }) => endedMs > elapsedMs - timeoutMs);
      this.#pauses.push({ endedMs: elapsedMs, gapMs });
    }
    return elapsedMs;
  }

  /** Describes the longest pause of this process that has ended between a monotonic time and the last reading. */
  describePauseSince(atMs: number): string | undefined {
    const gaps = this.#pauses.filter(({ endedMs }) => endedMs > atMs).map(({ gapMs }) => gapMs);
    if (gaps.length === 0) return undefined;
    return `this process was paused or blocked its event loop for about ${Math.round(Math.max(...gaps))} ms`;
  }

  /** For how long the machine has slept between a monotonic time and the last reading. */
  sleptSince(atMs: number): number {
    let totalMs = 0;
    for (const { wokeMs, sleptMs } of this.#sleeps) if (wokeMs > atMs) totalMs += sleptMs;
    return totalMs;
  }

  /** Moves a monotonic time back by the sleeps since then, so that its distance from now is the true one. */
  corrected(atMs: number): number {
    return atMs - this.sleptSince(atMs);
  }

  /** Whether the session is certain to be alive. After a pause or a sleep, the client's state may not show that yet. */
  isSessionSure(): boolean {
    const { sessionEndsMs, session } = this.#client;
    const provenMs = sessionEndsMs - (session?.timeoutMs ?? 0);
    return this.nowMs() + this.sleptSince(provenMs) < sessionEndsMs;
  }
}
