/** The maximum number of requests per session timeout whose send time is recorded. */
const SAMPLES_PER_TIMEOUT = 10;

/** A sampled request that has no reply yet. */
interface Sample {
  readonly xid: number;
  readonly sentMs: number;
}

/**
 * Computes the time until which the session is guaranteed to be alive.
 *
 * Servers keep a session for one timeout after the last request they received. A reply therefore proves that the
 * session lasts at least one timeout from when its request was sent. The time at which the reply is read proves
 * nothing, because a paused process can find old replies in its socket. All times are monotonic milliseconds.
 */
export class SessionProof {
  /** After this time the session may have expired. */
  endsMs = 0;
  #timeoutMs = 0;
  #sampledMs = 0;
  #everyMs = 0;
  #pingedMs = 0;
  /** Calls get their replies in order, but ping replies can overtake them, so each has its own queue. */
  #calls: Sample[] = [];
  #pings: number[] = [];

  /** Starts over after the server has accepted a handshake that was sent at `sentMs`. */
  start(timeoutMs: number, sentMs: number): void {
    this.#timeoutMs = timeoutMs;
    this.#everyMs = timeoutMs / SAMPLES_PER_TIMEOUT;
    this.#sampledMs = 0;
    this.#calls = [];
    this.#pings = [];
    this.endsMs = sentMs + timeoutMs;
  }

  /** Since when a call has been pending without a ping after it, or Infinity. */
  get awaitedSinceMs(): number {
    return Math.max(this.#calls[0]?.sentMs ?? Number.POSITIVE_INFINITY, this.#pingedMs);
  }

  sent(xid: number, nowMs: number): void {
    if (nowMs - this.#sampledMs < this.#everyMs) return;
    this.#sampledMs = nowMs;
    this.#calls.push({ xid, sentMs: nowMs });
  }

  replyReceived(xid: number): void {
    if (this.#calls.length > 0 && this.#calls[0]!.xid === xid) this.#prove(this.#calls.shift()!.sentMs);
  }

  pinged(nowMs: number): void {
    this.#pings.push(nowMs);
    this.#pingedMs = nowMs;
  }

  pingReplyReceived(): void {
    const sentMs = this.#pings.shift();
    if (sentMs !== undefined) this.#prove(sentMs);
  }

  #prove(sentMs: number): void {
    this.endsMs = Math.max(this.endsMs, sentMs + this.#timeoutMs);
  }
}
