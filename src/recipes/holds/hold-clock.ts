import type { Client } from "../../client/index.ts";

/** A smaller jump of the wall clock, as a fraction of the session's timeout, is drift or a delay between two readings. */
const JUMP_MIN = 1 / 50;

/**
 * The client's monotonic clock, corrected for the time that the machine has slept. That clock stands still during a
 * sleep, whereas the servers' clocks go on. Only the wall clock shows the sleep, by jumping ahead. A clock that is set
 * ahead looks the same.
 */
export class HoldClock {
  readonly #client: Client;
  /** The wall clock minus the monotonic one, at the last reading. */
  #offsetMs: number | undefined;
  /** The recent sleeps, each with the monotonic time at which it was noticed. */
  #sleeps: { readonly wokeMs: number; readonly sleptMs: number }[] = [];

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
    return elapsedMs;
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
