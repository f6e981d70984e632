import type { Clock, Log } from "../../../base/ports.ts";

const PERIOD_MS = 60_000;
const INTERRUPTIONS_UNTIL_LOGGED = 5;
/** Further messages in one period are dropped, so that strangers can fill neither the log nor the memory. */
const LINES_PER_PERIOD_MAX = 256;

/**
 * Logs the connections between servers that TLS or SASL has rejected. A rejected server retries constantly, so each
 * reason is logged only once a minute for each host.
 */
export class RejectionLog {
  readonly #log: Log;
  readonly #clock: Clock;
  readonly #counts = new Map<string, number>();
  #periodEndMs = 0;

  constructor(log: Log, clock: Clock) {
    this.#log = log;
    this.#clock = clock;
  }

  /**
   * This server has rejected a connection from `remote`, an `address:port`. The rejection is logged when it has
   * occurred `loggedAtCount` times in the period.
   */
  rejected(remote: string, reason: string, loggedAtCount = 1): void {
    const host = remote.replace(/:\d+$/, "");
    this.#warn(remote, `refused a server connection from ${host}: ${reason}`, loggedAtCount);
  }

  /** A peer has broken off its handshake. That is normal when two servers dial each other at once, unless it recurs. */
  interrupted(remote: string, reason: string): void {
    this.rejected(remote, reason, INTERRUPTIONS_UNTIL_LOGGED);
  }

  /** The server that was dialed at `remote` has rejected this one. */
  wasRejected(remote: string, reason: string): void {
    this.#warn(remote, `cannot connect to the server at ${remote}: ${reason}`);
  }

  #warn(remote: string, message: string, loggedAtCount = 1): void {
    const { elapsedMs } = this.#clock.now();
    if (elapsedMs >= this.#periodEndMs) {
      this.#periodEndMs = elapsedMs + PERIOD_MS;
      this.#counts.clear();
    }
    // The line about an expired certificate has the time of day, which does not make it a new line.
    const key = message.replace(/\d\d:\d\d:\d\d/g, "");
    const count = (this.#counts.get(key) ?? 0) + 1;
    if (count === 1 && this.#counts.size >= LINES_PER_PERIOD_MAX) return;
    this.#counts.set(key, count);
    if (count === loggedAtCount) this.#log.warn({ remote }, message);
  }
}
