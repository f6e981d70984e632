import type { LatencyHistogram } from "./latency-histogram.ts";
import { type RequestTemplate, XID_AT } from "./templates.ts";
import { type FrameSink, WireConnection } from "./wire-connection.ts";

const XID_MAX = 0x7fff_ffff;
/** How often {@link LoadConnection.sendDue} must be called. */
export const PACER_MS = 1;

/** Counters shared by all connections of a run. */
export interface LoadCounters {
  replies: number;
  /** Successful setData operations, including those in multis. */
  sets: number;
  /** Records latencies during the measurement. */
  histogram: LatencyHistogram | undefined;
}

export interface LoadListener {
  opened(): void;
  /** Every request has received its reply. Called only after {@link LoadConnection.stop}. */
  drained(): void;
  failed(error: Error): void;
}

/** When requests are due: every `everyMs`, the first `offsetMs` after the start. */
export interface RequestSchedule {
  readonly everyMs: number;
  readonly offsetMs: number;
}

/**
 * Keeps `depth` requests in flight. With a pace, it sends requests when they are due, at most `depth` at once, and
 * measures latency from the due time to avoid coordinated omission. Requests cycle through a list of templates. Every
 * reply is checked for the next xid, err 0, the expected length, a zxid that never decreases (and increases for a
 * write), and the znode's data.
 */
export class LoadConnection implements FrameSink {
  readonly #connection: WireConnection;
  readonly #templates: readonly RequestTemplate[];
  readonly #depth: number;
  readonly #unit: number;
  readonly #counters: LoadCounters;
  readonly #listener: LoadListener;
  readonly #sentAt: Float64Array;
  readonly #out: Buffer;
  #outLength = 0;
  #sent = 0;
  #replied = 0;
  #zxidHigh = 0;
  #zxidLow = 0;
  #turnAt = 0;
  readonly #pace: RequestSchedule | undefined;
  #nextDueAt = 0;
  #isStopping = false;
  #isClosed = false;

  /** @param unit the number of consecutive requests that belong together; a run ends at a multiple of it */
  constructor(
    port: number,
    templates: readonly RequestTemplate[],
    depth: number,
    counters: LoadCounters,
    listener: LoadListener,
    unit = 1,
    pace?: RequestSchedule,
  ) {
    this.#templates = templates;
    this.#unit = unit;
    this.#pace = pace;
    this.#depth = depth;
    this.#counters = counters;
    this.#listener = listener;
    this.#sentAt = new Float64Array(depth);
    const frameBytes = templates.reduce((max, { frame }) => Math.max(max, frame.length), 0);
    this.#out = Buffer.allocUnsafe(frameBytes * depth);
    this.#connection = new WireConnection(port, this);
  }

  opened(sessionTimeoutMs: number): void {
    if (sessionTimeoutMs <= 0) this.#fail("the server refused a new session");
    else this.#listener.opened();
  }

  /** Sends the first `depth` requests, or starts the pacing clock. */
  start(): void {
    if (this.#pace !== undefined) {
      this.#nextDueAt = performance.now() + this.#pace.offsetMs;
      return;
    }
    for (let i = 0; i < this.#depth; i++) this.#enqueue();
    this.turnEnd();
  }

  /** In paced mode, sends the requests that are due. */
  sendDue(): void {
    if (this.#isStopping || this.#isClosed) return;
    this.#enqueueDue();
    this.turnEnd();
  }

  /** Stops sending. `drained` is called when the last reply arrives. */
  stop(): void {
    this.#isStopping = true;
    this.#drain();
    this.turnEnd();
  }

  /** Closes the session as well as the connection. */
  leave(): void {
    this.#isClosed = true;
    this.#connection.leave();
  }

  close(): void {
    this.#isClosed = true;
    this.#connection.destroy();
  }

  frame(bytes: Buffer, start: number, end: number): void {
    if (this.#isClosed) return;
    const template = this.#templates[this.#replied % this.#templates.length]!;
    this.#check(template, bytes, start, end);
    if (this.#turnAt === 0) this.#turnAt = performance.now();
    const histogram = this.#counters.histogram;
    if (histogram !== undefined) {
      histogram.record((this.#turnAt - this.#sentAt[this.#replied % this.#depth]!) * 1000);
    }
    this.#replied++;
    this.#counters.replies++;
    this.#counters.sets += template.sets;
    if (this.#isStopping) this.#drain();
    else if (this.#pace === undefined) this.#enqueue();
    else this.#enqueueDue();
  }

  turnEnd(): void {
    this.#turnAt = 0;
    if (this.#outLength === 0 || this.#isClosed) return;
    const now = performance.now();
    for (let i = this.#replied; i < this.#sent; i++) {
      const slot = i % this.#depth;
      if (this.#sentAt[slot] === -1) this.#sentAt[slot] = now;
    }
    this.#connection.write(this.#out, this.#outLength);
    this.#outLength = 0;
  }

  closed(error: Error | undefined): void {
    if (!this.#isClosed) this.#fail(error?.message ?? "the server closed the connection");
  }

  /** Completes the current unit of templates, so that every created znode is deleted, then reports the last reply. */
  #drain(): void {
    while (this.#sent % this.#unit !== 0 && this.#sent - this.#replied < this.#depth) this.#enqueue();
    if (this.#replied === this.#sent) this.#listener.drained();
  }

  #enqueueDue(): void {
    const now = performance.now();
    while (this.#nextDueAt <= now && this.#sent - this.#replied < this.#depth) {
      // The wait for the pacer's next tick is not caused by the server, and would dominate a fast server's latency.
      this.#enqueue(Math.min(now, this.#nextDueAt + PACER_MS));
      this.#nextDueAt += this.#pace!.everyMs;
    }
  }

  /** @param sentAt the start of its latency; by default, the time at which it is written */
  #enqueue(sentAt = -1): void {
    const { frame } = this.#templates[this.#sent % this.#templates.length]!;
    const at = this.#outLength;
    frame.copy(this.#out, at);
    this.#out.writeInt32BE((this.#sent % XID_MAX) + 1, at + XID_AT);
    this.#outLength = at + frame.length;
    this.#sentAt[this.#sent % this.#depth] = sentAt;
    this.#sent++;
  }

  #check(template: RequestTemplate, bytes: Buffer, start: number, end: number): void {
    const xid = bytes.readInt32BE(start);
    const zxidHigh = bytes.readInt32BE(start + 4);
    const zxidLow = bytes.readUInt32BE(start + 8);
    const err = bytes.readInt32BE(start + 12);
    if (xid !== (this.#replied % XID_MAX) + 1) this.#fail(`reply ${xid} where ${this.#replied + 1} was due`);
    if (err !== 0) this.#fail(`error ${err} in a reply`);
    if (end - start !== template.replyBytes) {
      this.#fail(`a reply of ${end - start} bytes where ${template.replyBytes} were due`);
    }
    const step = zxidHigh - this.#zxidHigh || zxidLow - this.#zxidLow;
    if (step < 0 || (template.isWrite && step === 0)) this.#fail("the zxid of a reply went back");
    this.#zxidHigh = zxidHigh;
    this.#zxidLow = zxidLow;
    if (template.tag !== undefined && bytes.readInt32BE(start + 20) !== template.tag) {
      this.#fail("a read returned the data of another znode");
    }
  }

  #fail(reason: string): void {
    this.close();
    this.#listener.failed(new Error(`load generator: ${reason}`));
  }
}
