import { Fifo } from "../../../base/fifo.ts";
import type { SessionId } from "../../../protocol/session-id.ts";
import { ZXID_ZERO, type Zxid } from "../../../protocol/zxid.ts";
import { FlushTime } from "./flush-time.ts";

/** The clock counts whole milliseconds, which is too coarse to pace a faster disk. */
const FLUSH_MS_MIN = 1.5;
/** On a slower disk, a delay of one flush could matter to a timeout. */
const FLUSH_MS_MAX = 100;
/** A prompt write arrives within this many flush times after its session's previous write was committed. */
const RETURN_FLUSHES = 0.7;
/** It also arrives within this many after that write was sent, which excludes slow networks. */
const DEADLINE_FLUSHES = 2.5;
/** Batches are paced while this share of the recent writes is prompt. */
const PROMPT_SHARE_MIN = 0.8;
/** A synchronous write takes about this many flush times without pacing. A longer mean cycle suspends pacing. */
const CYCLE_FLUSHES_MAX = 1.7;
/** Each attempt begins with this mean, so that a few slow cycles do not end it. */
const CYCLE_FLUSHES_INITIAL = 1.6;
const SUSPENSION_FLUSHES = 300;
/** The weight of a new sample in the moving averages. */
const SAMPLE_WEIGHT = 1 / 32;

const NO_WAIT = Number.NEGATIVE_INFINITY;

/** A session's latest write. */
interface Write {
  readonly session: string;
  readonly zxid: Zxid;
  readonly isPrompt: boolean;
  /** The session's next write is prompt until this time. It is set by the commit, so a pipelined write never is. */
  returnByMs: number;
}

/**
 * Decides when the leader sends its proposals to the logs of all members (decision 32).
 *
 * A synchronous client's next write arrives just after the disks have begun another flush, so it takes two flushes. If
 * most writes are of that kind, proposals wait until all those clients have returned, and then share one flush.
 */
export class BatchPacer {
  readonly #flushTime = new FlushTime();
  readonly #latest = new Map<string, Write>();
  /** The committed writes whose sessions may still return promptly, oldest first. */
  readonly #replied = new Fifo<Write>();
  /** The numbers of prompt writes in `#latest` that have been sent, and that have not. */
  #awaited = 0;
  #returned = 0;
  #sent: Zxid = ZXID_ZERO;
  #sentAtMs = 0;
  #promptShare = 0;
  /** The mean time between two paced batches, in flush times. */
  #cycleFlushes = CYCLE_FLUSHES_INITIAL;
  #suspendedUntilMs = NO_WAIT;
  #isPacing = false;
  #isIdle = true;
  #deadlineMs = NO_WAIT;

  /** The time until which unsent proposals wait. If it is not in the future, they are due. */
  get sendAtMs(): number {
    return this.#isPacing && this.#awaited > 0 ? this.#deadlineMs : NO_WAIT;
  }

  /** A write has been given its zxid. */
  proposed(id: SessionId, zxid: Zxid, nowMs: number): void {
    if (this.#latest.size === 0 && !this.#suitsDisk) return;
    // A pause of all clients has delayed nothing, so it does not count as a slow cycle.
    if (zxid === this.#sent + 1 && nowMs >= this.#deadlineMs) this.#isPacing = false;
    const session = id.key;
    const previous = this.#latest.get(session);
    const isPrompt = previous !== undefined && nowMs <= previous.returnByMs;
    if (previous !== undefined) this.#forget(previous);
    this.#promptShare += (Number(isPrompt) - this.#promptShare) * SAMPLE_WEIGHT;
    if (this.#isPacing && this.#promptShare < PROMPT_SHARE_MIN) {
      // An abandoned cycle counts as the longest, or a load near the threshold would be delayed again and again.
      this.#countCycle(DEADLINE_FLUSHES, nowMs);
      this.#isPacing = false;
    }
    if (!this.#suitsDisk) return;
    this.#latest.set(session, { session, zxid, isPrompt, returnByMs: NO_WAIT });
    if (isPrompt) this.#returned++;
  }

  /** All proposals, the last of which is `zxid`, have been sent. */
  sent(zxid: Zxid, nowMs: number): void {
    if (this.#isPacing && (this.#isIdle || nowMs >= this.#deadlineMs)) {
      this.#countCycle(Math.min((nowMs - this.#sentAtMs) / this.#flushTime.ms, DEADLINE_FLUSHES), nowMs);
      // If this batch queues behind an overdue flush, later proposals can still join it.
      if (!this.#isIdle) this.#isPacing = false;
    }
    this.#expire(nowMs);
    this.#flushTime.appended(zxid, nowMs);
    this.#sent = zxid;
    this.#sentAtMs = nowMs;
    this.#isIdle = false;
    this.#awaited += this.#returned;
    this.#returned = 0;
    this.#deadlineMs = nowMs + this.#msOf(DEADLINE_FLUSHES) + 1;
  }

  /** The leader's own log is durable up to `zxid`. */
  persisted(zxid: Zxid, nowMs: number): void {
    this.#flushTime.persisted(zxid, nowMs);
  }

  /** The proposal that was sent at `sentAtMs` has been committed. */
  committed(session: SessionId, zxid: Zxid, sentAtMs: number, nowMs: number): void {
    this.#flushTime.committed(nowMs - sentAtMs);
    this.#isIdle = zxid === this.#sent;
    // Pacing begins only here, between two flushes. Later, a delayed proposal would miss a batch that is queued.
    this.#isPacing =
      this.#promptShare >= PROMPT_SHARE_MIN && this.#suitsDisk && nowMs >= this.#suspendedUntilMs;
    if (this.#latest.size === 0) return;
    const returnByMs = Math.min(nowMs + this.#msOf(RETURN_FLUSHES), sentAtMs + this.#msOf(DEADLINE_FLUSHES));
    if (this.#isIdle) this.#deadlineMs = returnByMs + 1;
    const write = this.#latest.get(session.key);
    if (write?.zxid !== zxid) return;
    write.returnByMs = returnByMs;
    this.#replied.push(write);
  }

  get #suitsDisk(): boolean {
    const { ms, isRepresentative } = this.#flushTime;
    return isRepresentative && ms >= FLUSH_MS_MIN && ms <= FLUSH_MS_MAX;
  }

  #msOf(flushes: number): number {
    return Math.round(this.#flushTime.ms * flushes);
  }

  #countCycle(flushes: number, nowMs: number): void {
    this.#cycleFlushes += (flushes - this.#cycleFlushes) * SAMPLE_WEIGHT;
    if (this.#cycleFlushes <= CYCLE_FLUSHES_MAX) return;
    this.#cycleFlushes = CYCLE_FLUSHES_INITIAL;
    this.#suspendedUntilMs = nowMs + this.#msOf(SUSPENSION_FLUSHES);
    this.#isPacing = false;
  }

  #expire(nowMs: number): void {
    while (this.#replied.length > 0 && this.#replied.peek()!.returnByMs < nowMs) {
      const write = this.#replied.shift()!;
      if (this.#latest.get(write.session) === write) this.#forget(write);
    }
  }

  #forget({ session, zxid, isPrompt }: Write): void {
    this.#latest.delete(session);
    if (!isPrompt) return;
    if (zxid > this.#sent) this.#returned--;
    else this.#awaited--;
  }
}
