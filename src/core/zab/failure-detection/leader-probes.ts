import { Fifo } from "../../../base/fifo.ts";
import type { LeaderLink } from "../learner/leader-link.ts";
import type { PeerContext } from "../peer-context.ts";
import { encodeProbe } from "../session-probe.ts";

/** How long a probe waits before the learner asks for its result on the election port. The interval then doubles. */
const QUERY_MS = 100;
const QUERY_MAX_MS = 800;
const NEVER = Number.POSITIVE_INFINITY;

/**
 * A learner's probes (`session-probe.ts`). A probe is confirmed by its reply, which waits behind all txns on the link.
 * If that takes long, the learner asks for the result on the election port, so that lag does not end its leases.
 */
export class LeaderProbes {
  readonly #context: PeerContext;
  readonly #link: LeaderLink;
  /** The callback of each unconfirmed probe, oldest first. */
  readonly #unconfirmed = new Fifo<() => void>();
  /** The replies that are still due on the link. Some of their probes may be confirmed already. */
  #repliesDue = 0;
  /** The token of the oldest unconfirmed probe. It starts at random, so that a result for another link never matches. */
  #token: number;
  /** When the probe that is being timed was sent. Only one without predecessors is, so a pause is measured once. */
  #timedAtMs: number | undefined;
  /** When the last probe was confirmed, or the wait for the next confirmation began. */
  #progressMs = 0;
  #queryMs = QUERY_MS;
  #queryAtMs = NEVER;

  constructor(context: PeerContext, link: LeaderLink) {
    this.#context = context;
    this.#link = link;
    this.#token = context.options.rng.uint32() | 0;
  }

  get isWaiting(): boolean {
    return this.#unconfirmed.length > 0;
  }

  /** For how long probes have been waiting without any confirmation. */
  get unconfirmedMs(): number {
    return this.isWaiting ? this.#context.nowMs - this.#progressMs : 0;
  }

  get nextDeadline(): number {
    return this.#queryAtMs;
  }

  /** Sends a probe. `confirmed` is called once the leader has read it, and has heard from a quorum since. */
  send(confirmed: () => void): void {
    const token = this.#link.hasStatusMessages ? (this.#token + this.#unconfirmed.length) | 0 : undefined;
    this.#link.send(encodeProbe(this.#context.sid, token));
    this.#repliesDue++;
    this.#unconfirmed.push(confirmed);
    if (this.#unconfirmed.length > 1) return;
    this.#timedAtMs = this.#progressMs = this.#context.nowMs;
    this.#scheduleQuery(QUERY_MS);
  }

  /** Handles the reply to the oldest probe that has had none. */
  replied(): void {
    if (this.#repliesDue > 0 && --this.#repliesDue < this.#unconfirmed.length) this.#confirm(1);
  }

  /** Handles the result of a query: the probe with this token and all earlier ones are confirmed. */
  confirmedUpTo(token: number): void {
    const index = (token - this.#token) | 0;
    if (index >= 0 && index < this.#unconfirmed.length) this.#confirm(index + 1);
  }

  /** Whether the learner must send a query now. If so, the next one is scheduled. */
  takeQuery(): boolean {
    if (this.#context.nowMs < this.#queryAtMs) return false;
    this.#scheduleQuery(Math.min(2 * this.#queryMs, QUERY_MAX_MS));
    return true;
  }

  #confirm(count: number): void {
    const { nowMs, peerStats, roundTrips } = this.#context;
    this.#link.heardAtMs = this.#progressMs = nowMs;
    if (this.#timedAtMs !== undefined) {
      roundTrips.add(nowMs - this.#timedAtMs);
      peerStats.timedRoundTrip(this.#link.leaderSid, nowMs - this.#timedAtMs);
    }
    this.#timedAtMs = undefined;
    for (let left = count; left > 0; left--) {
      this.#token = (this.#token + 1) | 0;
      this.#unconfirmed.shift()!();
    }
    this.#scheduleQuery(QUERY_MS);
  }

  #scheduleQuery(delayMs: number): void {
    this.#queryMs = delayMs;
    this.#queryAtMs = this.isWaiting && this.#link.hasStatusMessages ? this.#context.nowMs + delayMs : NEVER;
  }
}
