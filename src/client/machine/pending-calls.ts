import { ChurnMap } from "../../base/churn-map.ts";
import { Fifo } from "../../base/fifo.ts";
import type { Reason } from "../../base/setting-problem.ts";
import { OpCode } from "../../protocol/opcode.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import {
  AbortedError,
  ClosedError,
  ConnectionError,
  DeadlineError,
  type Outcome,
  type ZooKeeperError,
} from "../errors.ts";
import { type Call, CallState } from "./call.ts";
import type { Delivery } from "./ready.ts";

/**
 * Returns the outcome of a pending call. It is unknown only for a write that was sent, since reads change nothing.
 */
export function outcomeOf(call: Call): Outcome {
  return call.state === CallState.sent && call.isWrite ? "unknown" : "not-applied";
}

/**
 * Holds the calls that are waiting for a connection, and the sent calls in the order in which their replies will
 * arrive. A sent call that is aborted or times out stays in the queue until its reply arrives.
 */
export class PendingCalls {
  readonly waiting: Fifo<Call> = new Fifo();
  readonly sent: Fifo<Call> = new Fifo();
  /** The unsettled calls that would set a watch, by path. A search of the queues would make `unwatch` quadratic. */
  readonly #watching = new ChurnMap<string, Set<Call>>();
  /** Whether closeSession has been sent on this connection. */
  isClosing = false;
  #deliveries: Delivery[] = [];
  /** The number of calls in `waiting` that were aborted or have timed out. */
  #abandoned = 0;
  /** The number of internal requests in `sent`. They do not count towards `pendingCallsMax`. */
  #own = 0;
  /** A lower bound for the earliest deadline of any pending call. */
  #nextDeadlineMs = Number.POSITIVE_INFINITY;
  /** When the last reply to an application's call arrived. */
  #repliedMs = 0;

  get count(): number {
    return this.waiting.length + this.sent.length;
  }

  get nextDeadlineMs(): number {
    // The value may belong to a call that has already completed. Clear it so that no timer keeps the process alive.
    if (this.count === 0) this.#nextDeadlineMs = Number.POSITIVE_INFINITY;
    return this.#nextDeadlineMs;
  }

  deliver(delivery: Delivery): void {
    this.#deliveries.push(delivery);
  }

  takeDeliveries(): readonly Delivery[] {
    if (this.#deliveries.length === 0) return NOTHING;
    const deliveries = this.#deliveries;
    this.#deliveries = [];
    return deliveries;
  }

  wait(call: Call): void {
    this.#note(call);
    this.waiting.push(call);
  }

  send(call: Call): void {
    if (call.state !== CallState.settled) call.state = CallState.sent;
    this.#note(call);
    if (call.op === OpCode.closeSession) this.isClosing = true;
    this.sent.push(call);
  }

  /** Records a request that the client sent internally. */
  sendOwn(call: Call): void {
    call.isOwn = true;
    this.#own++;
    this.send(call);
  }

  /** Removes the oldest sent call, whose reply has arrived. */
  replyReceived(nowMs: number): void {
    if (this.sent.shift()!.isOwn) this.#own--;
    else this.#repliedMs = nowMs;
  }

  /** Whether another call fits within `limit`. If the queues are full, abandoned waiting calls are dropped first. */
  hasRoom(limit: number): boolean {
    if (this.count - this.#own >= limit && this.#abandoned > 0) {
      for (const call of this.waiting.drain()) if (call.state !== CallState.settled) this.waiting.push(call);
      this.#abandoned = 0;
    }
    return this.count - this.#own < limit;
  }

  /** The next call to be sent. */
  nextWaiting(): Call | undefined {
    for (let call = this.waiting.shift(); call !== undefined; call = this.waiting.shift()) {
      if (call.state !== CallState.settled) return call;
    }
    this.#abandoned = 0;
    return undefined;
  }

  /** The unsettled calls on this path that were made with a watcher. */
  watching(path: string): Iterable<Call> {
    return this.#watching.get(path) ?? [];
  }

  /** Makes sure that a call's watcher is never registered. */
  dropWatcher(call: Call): void {
    this.#unindex(call);
    call.watcher = null;
  }

  #note(call: Call): void {
    if (call.deadlineMs < this.#nextDeadlineMs) this.#nextDeadlineMs = call.deadlineMs;
    if (call.watcher === null || call.state === CallState.settled) return;
    this.#watching.set(call.path!, (this.#watching.get(call.path!) ?? new Set<Call>()).add(call));
  }

  #unindex(call: Call): void {
    const calls = call.watcher === null ? undefined : this.#watching.get(call.path!);
    if (calls?.delete(call) === true && calls.size === 0) this.#watching.delete(call.path!);
  }

  succeed(call: Call, value: unknown, zxid: Zxid): void {
    if (call.state === CallState.settled) return;
    this.#unindex(call);
    call.state = CallState.settled;
    call.value = value;
    call.zxid = zxid;
    this.#deliveries.push(call);
  }

  fail(call: Call, error: ZooKeeperError): void {
    if (call.state === CallState.settled) return;
    if (call.frame !== null) {
      call.frame = null;
      this.#abandoned++;
    }
    this.#unindex(call);
    call.state = CallState.settled;
    call.error = error;
    this.#deliveries.push(call);
  }

  /** Fails a call whose AbortSignal was aborted. */
  withdraw(call: Call, reason: unknown): void {
    const detail =
      call.state === CallState.sent
        ? "after it was sent: it may still be executed"
        : "before it was sent: it has not been executed";
    this.fail(call, new AbortedError(`the call was aborted ${detail}`, outcomeOf(call), reason));
  }

  /**
   * Fails the calls whose deadline has passed and computes the next deadline. `lastFailure` is reported as the cause
   * for calls that never got a connection.
   */
  expire(nowMs: number, lastFailure: ConnectionError | undefined): void {
    if (nowMs < this.#nextDeadlineMs) return;
    let next = Number.POSITIVE_INFINITY;
    for (const queue of [this.sent, this.waiting]) {
      for (const call of queue) {
        if (call.state === CallState.settled) continue;
        const deadlineMs = Math.max(call.deadlineMs, this.#repliedMs + call.renewalMs);
        if (deadlineMs > nowMs) next = Math.min(next, deadlineMs);
        else this.fail(call, deadlineError(call, lastFailure));
      }
    }
    this.#nextDeadlineMs = next;
  }

  /** Fails all sent calls after a connection loss. Calls that were not sent keep waiting. */
  loseSent(server: string | undefined, { message: cause, problem }: Reason): void {
    // Replies arrive in order, so the one that is too large belongs to the oldest call.
    let isCause = problem?.code === "REPLY_TOO_LARGE";
    this.failSent((outcome) => {
      const retryable = !isCause || outcome === "unknown";
      isCause = false;
      const ofRead = retryable ? "it was a read and can be retried" : "a retry would fail too";
      const what = outcome === "unknown" ? "it may or may not have been executed" : ofRead;
      const message = `the connection to ${server} was lost before the answer (${cause}): ${what}`;
      return Object.assign(new ConnectionError("lost", message, { server, outcome }), {
        retryable,
      }).withProblem(problem);
    });
  }

  failSent(make: (outcome: Outcome) => ZooKeeperError): void {
    this.#own = 0;
    this.isClosing = false;
    for (const call of this.sent.drain()) this.fail(call, make(outcomeOf(call)));
  }

  failWaiting(make: (outcome: Outcome) => ZooKeeperError): void {
    for (const call of this.waiting.drain()) this.fail(call, make("not-applied"));
    this.#abandoned = 0;
  }
}

const NOTHING: readonly Delivery[] = [];

/** Builds the error for a missed deadline. If the call was never sent, `lastFailure` is reported as the cause. */
export function deadlineError(call: Call, lastFailure: ConnectionError | undefined): DeadlineError {
  if (call.state === CallState.sent) {
    return new DeadlineError(
      "the deadline passed before the server answered: the call may still be executed",
      outcomeOf(call),
    );
  }
  const why = lastFailure === undefined ? "" : `; last attempt: ${lastFailure.message}`;
  return new DeadlineError(
    `the deadline passed while waiting for a connection${why}`,
    "not-applied",
    lastFailure,
  );
}

export function closedError(outcome: Outcome): ClosedError {
  return new ClosedError("the client is closed", outcome);
}
