import { Fifo } from "../../../base/fifo.ts";
import type { SessionId } from "../../../protocol/session-id.ts";
import { ZXID_ZERO, type Zxid } from "../../../protocol/zxid.ts";
import { FlushTime } from "./flush-time.ts";

/** The clock counts whole milliseconds, which is too coarse to pace a disk that flushes faster than this. */
const FLUSH_MS_MIN = 1.5;
/** On a disk that flushes more slowly than this, a delay of one flush could matter to a timeout. */
const FLUSH_MS_MAX = 100;
/** A write is *prompt* if it arrives within this many flush times after its session's previous write was committed. */
const RETURN_FLUSHES = 0.7;
/**
 * A prompt write must also arrive within this many flush times after the previous write was sent to the logs, which
 * excludes slow networks. No proposal waits longer than this after the last batch.
 */
const DEADLINE_FLUSHES = 2.5;
/** Batches are paced while this share of the recent writes is prompt. */
const PROMPT_SHARE_MIN = 0.8;
/**
 * A *cycle* is the time from one paced batch to the next. A synchronous write takes about this many flush times without
 * pacing, so pacing is suspended if the mean cycle is longer.
 */
const CYCLE_FLUSHES_MAX = 1.7;
/** The mean cycle starts at this value whenever pacing is tried, so that a few slow cycles do not suspend it. */
const CYCLE_FLUSHES_INITIAL = 1.6;
/** A suspension of pacing lasts for this many flush times. */
const SUSPENSION_FLUSHES = 300;
/** The weight of a new sample in the moving averages. */
const SAMPLE_WEIGHT = 1 / 32;

const NO_WAIT = Number.NEGATIVE_INFINITY;

/** A session's latest write. */
interface Write {
  readonly session: string;
  readonly zxid: Zxid;
  readonly isPrompt: boolean;
  /**
   * The session's next write is prompt if it arrives by this time. The time is set when this write is committed, so the
   * write of a client that does not wait for replies is never prompt.
   */
  returnByMs: number;
}

/**
 * Decides when the leader sends its proposals to the logs of all members (decision 32). It affects only speed: a
 * proposal that waits is in no log, and has not been acknowledged to anybody.
 *
 * A synchronous client waits for each reply before it sends its next write. That write arrives just after the disks
 * have begun another flush, so it takes two flushes. If most writes are of that kind, proposals wait until all those
 * clients have *returned* with their next writes, and then share one flush. This waiting is called *pacing*.
 * `Proposals` reports each step of a write to this class, and sends its batch at {@link sendAtMs}.
 */
export class BatchPacer {
  readonly #flushTime = new FlushTime();
  readonly #latest = new Map<string, Write>();
  /** The committed writes whose sessions may still return promptly, oldest first. */
  readonly #replied = new Fifo<Write>();
  /** How many sessions the next batch waits for: their latest write was prompt, and has been sent to the logs. */
  #awaited = 0;
  /** How many sessions have returned: their latest write is prompt, and has not been sent yet. */
  #returned = 0;
  #sent: Zxid = ZXID_ZERO;
  #sentAtMs = 0;
  /** The moving average of the share of writes that are prompt. */
  #promptShare = 0;
  /** The mean time between two paced batches, in flush times. */
  #cycleFlushes = CYCLE_FLUSHES_INITIAL;
  #suspendedUntilMs = NO_WAIT;
  #isPacing = false;
  /** Whether every proposal that was sent has been committed. */
  #isIdle = true;
  /** When the next batch is sent even if some of the awaited sessions have not returned. */
  #deadlineMs = NO_WAIT;

  /** The time until which unsent proposals wait. If it is not in the future, they are due. */
  get sendAtMs(): number {
    return this.#isPacing && this.#awaited > 0 ? this.#deadlineMs : NO_WAIT;
  }

  get recentFlushMs(): number {
    return this.#flushTime.recentMs;
  }

  /** A write has been given its zxid. */
  proposed(id: SessionId, zxid: Zxid, nowMs: number): void {
    if (this.#latest.size === 0 && !this.#suitsDisk) return;
    // If the first write of a batch arrives after the deadline, all clients have paused. Pacing has delayed nothing
    // then, so that time must not count as a slow cycle.
    if (zxid === this.#sent + 1 && nowMs >= this.#deadlineMs) this.#isPacing = false;
    const session = id.key;
    const previous = this.#latest.get(session);
    const isPrompt = previous !== undefined && nowMs <= previous.returnByMs;
    if (previous !== undefined) this.#forget(previous);
    this.#promptShare += (Number(isPrompt) - this.#promptShare) * SAMPLE_WEIGHT;
    if (this.#isPacing && this.#promptShare < PROMPT_SHARE_MIN) {
      // An abandoned cycle counts as one of the greatest length. Otherwise a load near the threshold would start and
      // abandon pacing again and again, and be delayed each time without ever causing a suspension.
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
      // The deadline has passed while the previous flush is still running. This batch queues behind that flush, and
      // later proposals can still join it there, so they must not wait.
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
    // Pacing begins only here, between two flushes. If it began at another time, a proposal could be held back from a
    // batch that is already queued for the disk.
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

  /** Adds a cycle to the mean, and suspends pacing if it has become slower than no pacing. */
  #countCycle(flushes: number, nowMs: number): void {
    this.#cycleFlushes += (flushes - this.#cycleFlushes) * SAMPLE_WEIGHT;
    if (this.#cycleFlushes <= CYCLE_FLUSHES_MAX) return;
    this.#cycleFlushes = CYCLE_FLUSHES_INITIAL;
    this.#suspendedUntilMs = nowMs + this.#msOf(SUSPENSION_FLUSHES);
    this.#isPacing = false;
  }

  /** Forgets the sessions that have not returned in time, so that no batch waits for them. */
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
