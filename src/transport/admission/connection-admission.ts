import type { Timer } from "../../base/ports.ts";
import { performance } from "../../base/real-time.ts";
import { AdaptiveQueue, OVERLOAD_WAIT_MS, type Waiter } from "./adaptive-queue.ts";
import { ADMISSION_MS_MAX, ReadRound } from "./read-round.ts";

/** The handshakes that start in one turn. They take a few milliseconds, for which quorum packets wait. */
export const STARTS_PER_TURN = { plain: 32, tls: 4, dial: 4 } as const;
/** Connections that arrive in a row are accepted for this long at first, so that their sessions share a flush. */
export const ACCEPT_MS_INITIAL = 1;
/** The peers decide when the last step of a TLS handshake arrives, and it is as expensive as the first. */
export const ENDS_PER_TURN_MAX = 32;

/**
 * The handshake of a connection whose first bytes have arrived, or of a TLS connection that a proxy will `dial`. If it
 * `wasDelayed`, its client may soon time out.
 */
export type Handshake =
  | { readonly kind: "plain" | "dial"; start(wasDelayed: boolean): void }
  | { readonly kind: "tls"; start(wasDelayed: boolean): void; setReading(isReading: boolean): void };

/** Is told how long a connection has waited, when its handshake starts or its client gives up. */
export type WaitObserver = (waitMs: number, isAbandoned: boolean) => void;

interface Arrival extends Waiter {
  readonly handshake: Handshake;
  readonly turn: number;
}

/**
 * Decides when new connections get the thread's time (docs/internals/admission.md). Node.js accepts one connection in
 * each turn of the event loop, and a busy server has few turns. So while connections wait, the server works in
 * {@link ReadRound}s, most of whose turns only accept connections and run handshakes.
 */
export class ConnectionAdmission {
  observe: WaitObserver;
  /** A server that does not serve can admit nobody, so the work by which it joins its ensemble is not paced. */
  isServing: () => boolean = () => true;
  /** The timer for work in slices, such as a snapshot. Like a busy client, it gets one slice in each round. */
  readonly pacedTimer: Timer = {
    after: (delayMs, callback) => this.#timer.after(delayMs, callback),
    soon: (callback) =>
      this.#round !== undefined && this.isServing()
        ? this.#round.atEnd(callback)
        : this.outputTimer.soon(callback),
  };
  /**
   * The timer for the output of a turn, which waits only while connections are accepted in a row. Otherwise its fixed
   * cost, with its packets and its flush, would be paid for each of them.
   */
  readonly outputTimer: Timer = {
    after: (delayMs, callback) =>
      this.#timer.after(delayMs, () => {
        // After a stall of the process, the pings of paused clients must be read before a tick expires their sessions.
        if (this.#round !== undefined && this.#nowMs() - this.#turnBeganMs > ADMISSION_MS_MAX)
          this.#round.resumeAll();
        callback();
      }),
    soon: (callback) =>
      this.#round === undefined ? this.#timer.soon(callback) : this.#deferred.push(callback),
  };
  readonly #timer: Timer;
  readonly #nowMs: () => number;
  /** These wait for one more read, which shows whether their clients have closed the connection already. */
  readonly #arrived = new Set<Arrival>();
  readonly #queue = new AdaptiveQueue<Arrival>();
  readonly #running = new Map<Arrival, Extract<Handshake, { kind: "tls" }>>();
  readonly #deferred: (() => void)[] = [];
  #round: ReadRound | undefined;
  #turn = 0;
  #isTurnDue = false;
  #hasAccepted = false;
  /** The consecutive turns with an accepted connection. */
  #acceptingTurns = 0;
  /** The time for which the next turns may do nothing but accept. */
  #acceptCreditMs = 0;
  #isOnlyAccepting = false;
  #turnBeganMs = 0;
  #endsInTurn = 0;

  constructor(timer: Timer, observe: WaitObserver = () => {}, nowMs: () => number = performance.now) {
    this.#timer = timer;
    this.observe = observe;
    this.#nowMs = nowMs;
  }

  /** Set while connections wait. A connected client that has been read must then pause until the round ends. */
  get round(): Pick<ReadRound, "atEnd"> | undefined {
    return this.#round;
  }

  /** Notes that a listener has accepted a connection, so more may be in the kernel's queue. */
  accepted(): void {
    this.#hasAccepted = true;
    this.#scheduleTurn();
  }

  /**
   * Starts the handshake in a later turn. The caller must keep reading, to notice a client that gives up.
   * @returns the function to call if the connection closes first, and when a TLS handshake ends in any way
   */
  enqueue(handshake: Handshake): () => void {
    const arrival: Arrival = { handshake, turn: this.#turn, arrivedMs: this.#nowMs() };
    this.#arrived.add(arrival);
    this.#scheduleTurn();
    return () => this.#end(arrival);
  }

  #end(arrival: Arrival): void {
    if (this.#arrived.delete(arrival) || this.#queue.abandon(arrival, this.#nowMs()))
      this.observe(this.#nowMs() - arrival.arrivedMs, true);
    const handshake = this.#running.get(arrival);
    if (handshake === undefined) return;
    this.#running.delete(arrival);
    if (++this.#endsInTurn === ENDS_PER_TURN_MAX) this.#setReading(false);
    else if (this.#endsInTurn > ENDS_PER_TURN_MAX) handshake.setReading(true);
    this.#scheduleTurn();
  }

  #setReading(isReading: boolean): void {
    for (const handshake of this.#running.values()) handshake.setReading(isReading);
  }

  #scheduleTurn(): void {
    if (this.#isTurnDue) return;
    this.#isTurnDue = true;
    this.#timer.soon(() => this.#endTurn());
  }

  #endTurn(): void {
    const nowMs = this.#nowMs();
    this.#isTurnDue = false;
    this.#updateAcceptCredit(nowMs);
    if (this.#endsInTurn >= ENDS_PER_TURN_MAX) this.#setReading(true);
    this.#endsInTurn = 0;
    for (const arrival of this.#arrived) {
      if (arrival.turn === this.#turn) break;
      this.#arrived.delete(arrival);
      this.#queue.add(arrival);
    }
    this.#turn++;
    this.#round?.turnEnded(nowMs);
    // Handshakes at the edges of a round would count as the time of the connected clients.
    const isEdge = this.#round?.isServing || this.#round?.isOver(nowMs);
    this.#isOnlyAccepting = !isEdge && this.#acceptCreditMs > 0;
    if (!isEdge && !this.#isOnlyAccepting) this.#start(nowMs);
    const hasWork = this.#acceptingTurns + this.#arrived.size + this.#queue.size > 0;
    if (hasWork) this.#scheduleTurn();
    this.#updateRound(nowMs, hasWork);
    if (!this.#isOnlyAccepting) for (const callback of this.#deferred.splice(0)) callback();
  }

  /**
   * Accepting may take as long as all other work. It is much cheaper than a handshake, so the kernel's queue, which
   * has the oldest connections in front, stays short.
   */
  #updateAcceptCredit(nowMs: number): void {
    const turnMs = nowMs - this.#turnBeganMs;
    this.#turnBeganMs = nowMs;
    this.#acceptingTurns = this.#hasAccepted ? this.#acceptingTurns + 1 : 0;
    this.#hasAccepted = false;
    if (this.#acceptingTurns <= 1) this.#acceptCreditMs = this.#acceptingTurns * ACCEPT_MS_INITIAL;
    else if (this.#isOnlyAccepting && this.#endsInTurn === 0)
      this.#acceptCreditMs = Math.max(0, this.#acceptCreditMs - turnMs);
    else this.#acceptCreditMs = Math.min(this.#acceptCreditMs + turnMs, ADMISSION_MS_MAX / 2);
  }

  #start(nowMs: number): void {
    for (let load = 0; load < 1 && this.#queue.size > 0;) {
      const arrival = this.#queue.take(nowMs)!;
      const { handshake } = arrival;
      load += 1 / STARTS_PER_TURN[handshake.kind];
      if (handshake.kind === "tls") this.#running.set(arrival, handshake);
      const waitMs = nowMs - arrival.arrivedMs;
      this.observe(waitMs, false);
      handshake.start(waitMs > OVERLOAD_WAIT_MS);
    }
  }

  /** A single connection begins no round, because pausing every busy client has a cost too. */
  #updateRound(nowMs: number, hasWork: boolean): void {
    const round = this.#round;
    if (hasWork && round?.isOver(nowMs) === false) return;
    this.#round = this.#acceptingTurns > 1 || this.#queue.size > 0 ? new ReadRound(nowMs) : undefined;
    round?.resumeAll();
  }
}
