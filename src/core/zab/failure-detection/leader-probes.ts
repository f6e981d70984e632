import { Fifo } from "../../../base/fifo.ts";
import type { LeaderLink } from "../learner/leader-link.ts";
import type { PeerContext } from "../peer-context.ts";
import { encodeProbe } from "../session-probe.ts";

/** How long a probe waits before the learner asks for its result on the election port. The interval then doubles. */
const QUERY_MS = 100;
const QUERY_MAX_MS = 800;
const NEVER = Number.POSITIVE_INFINITY;

/**
 * Sends a learner's probes (`session-probe.ts`), and tracks which of them the leader has confirmed. A confirmed probe
 * renews the leases of the sessions that were reported before it, and shows that the leader is not silent. A *lease* is
 * the time for which a client stays connected without such a confirmation (docs/internals/session-leases.md).
 *
 * The usual confirmation is the leader's reply on the link. That reply waits behind all txns that were queued before
 * it, so a learner that lags by seconds would disconnect its clients although its leader is healthy. If a probe has
 * waited too long, the learner therefore sends a *query* on the election port (`status-message.ts`), where no txns are
 * queued. Each probe carries a token, and the answer to the query is the token of the last probe that the leader has
 * confirmed.
 *
 * Probes are confirmed in the order in which they were sent, and each only once, by whichever answer comes first.
 */
export class LeaderProbes {
  readonly #context: PeerContext;
  readonly #link: LeaderLink;
  /** The callback of each unconfirmed probe, oldest first. */
  readonly #unconfirmed = new Fifo<() => void>();
  /** How many replies have not arrived on the link yet. A query may already have confirmed some of their probes. */
  #repliesDue = 0;
  /**
   * The token of the oldest unconfirmed probe; the later probes have the following numbers. The first token is random,
   * so that a late answer about the probes of an earlier link does not confirm a probe of this one.
   */
  #token: number;
  /**
   * When the probe was sent whose round trip is being measured. A probe is measured only if no other one was waiting,
   * so that one pause of the leader gives one long round trip, not one for each probe that it has delayed.
   */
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

  /**
   * Handles a reply on the link. It confirms the oldest probe, unless a query has already confirmed the one it is for.
   */
  replied(): void {
    if (this.#repliesDue > 0 && --this.#repliesDue < this.#unconfirmed.length) this.#confirm(1);
  }

  /** Handles the answer to a query: the probe with this token and all earlier ones are confirmed. */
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
