import type { Rng } from "../../base/ports.ts";
import type { DialTarget } from "../machine/server-list.ts";

const NEVER = Number.POSITIVE_INFINITY;
/** The pause before each round of probes. It is random, so that a restarted server does not get all sessions at once. */
const PAUSE_MS_MIN = 10_000;
const PAUSE_MS_MAX = 40_000;
/** The time that a preferred server has to accept a probe before the next one is asked. */
const PROBE_MS = 2_000;
/**
 * A return that fails has delayed the application's requests for nothing. Each failure therefore doubles the time until
 * the next round of probes, up to this many times.
 */
const DOUBLINGS_MAX = 5;

/** The servers that a session should use whenever one of them serves. */
export interface ServerPreference {
  includes(server: DialTarget): boolean;
  readonly rng: Rng;
}

/**
 * Tells `SessionMover` when a session that is not on a preferred server tries to *return* to one
 * (docs/internals/session-moves.md#the-return-to-a-preferred-server). In each *round*, the preferred servers are asked
 * one at a time whether they would take the session. Such a question is a *probe*. Times are monotonic milliseconds.
 */
export class ReturnSchedule {
  nextDeadline = NEVER;
  /** The server that has accepted a probe, until the move to it has ended. */
  target: DialTarget | undefined;
  readonly #preference: ServerPreference;
  /** The servers that this round has yet to probe. Undefined between rounds. */
  #round: DialTarget[] | undefined;
  /** The number of returns in a row that have ended on a server that is not preferred. */
  #failures = 0;

  constructor(preference: ServerPreference) {
    this.#preference = preference;
  }

  get isProbing(): boolean {
    return this.#round !== undefined;
  }

  /** The session has begun or continued on this server. */
  arrived(server: DialTarget, nowMs: number): void {
    const isPreferred = this.#preference.includes(server);
    if (isPreferred) this.#failures = 0;
    else if (this.target !== undefined) this.#failures++;
    this.pause(nowMs);
    if (isPreferred) this.nextDeadline = NEVER;
  }

  /** Ends the current round, and schedules the next one after a random pause. */
  pause(nowMs: number): void {
    const pauseMs = PAUSE_MS_MIN + this.#preference.rng.below(PAUSE_MS_MAX - PAUSE_MS_MIN);
    this.nextDeadline = nowMs + pauseMs * 2 ** Math.min(this.#failures, DOUBLINGS_MAX);
    this.#round = this.target = undefined;
  }

  /**
   * Begins a new round soon. It is for a session that cannot move at this moment, for example because too little of its
   * lease is left until its next ping.
   */
  postpone(nowMs: number): void {
    this.nextDeadline = nowMs + PROBE_MS / 4;
    this.#round = this.target = undefined;
  }

  /** Call it at the deadline. Returns the server to probe, if the round has one left. */
  tick(servers: readonly DialTarget[], nowMs: number): DialTarget | undefined {
    this.#round ??= servers.filter((server) => this.#preference.includes(server));
    const next = this.#round.shift();
    if (next === undefined) this.pause(nowMs);
    else this.nextDeadline = nowMs + PROBE_MS;
    return next;
  }

  /** Returns whether the session should move to this server. */
  probeAccepted(server: DialTarget): boolean {
    if (this.target !== undefined || !this.#preference.includes(server)) return false;
    this.target = server;
    this.nextDeadline = NEVER;
    return true;
  }
}
