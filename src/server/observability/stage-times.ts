import { Summary } from "../../base/summary.ts";
import type { PipelinePoint } from "../../core/pipeline/accounting/request-observer.ts";
import type { Connection, Request } from "../../core/pipeline/connections/connection.ts";

/**
 * Measures how long requests take from one stage to the next. Reading the clock at every stage of every request would
 * cost several percent of throughput. So it follows one read and one write after each call of {@link sampleNext}.
 */
export class StageTimes {
  readonly #read: Sampler;
  readonly #write: Sampler;

  /** @param nowMs a monotonic clock with fractions of a millisecond */
  constructor(nowMs: () => number) {
    this.#read = new Sampler(nowMs);
    this.#write = new Sampler(nowMs);
  }

  sampleNext(): void {
    this.#read.arm();
    this.#write.arm();
  }

  reached(point: PipelinePoint, request: Request): void {
    (request.operation.kind === "write" ? this.#write : this.#read).reached(point, request);
  }

  /** The times in microseconds. */
  *series(): Iterable<readonly [{ kind: string; stage: string }, Summary]> {
    for (const [kind, sampler] of Object.entries({ read: this.#read, write: this.#write }))
      for (const [stage, times] of sampler.timesUs) yield [{ kind, stage }, times];
  }
}

/** Follows one request at a time. */
class Sampler {
  readonly timesUs = new Map<PipelinePoint, Summary>();
  readonly #nowMs: () => number;
  #isArmed = true;
  /** These two identify the request. The `Request` object does not, because the pipeline reuses and copies it. */
  #connection: Connection | undefined;
  #xid = 0;
  #previousAtMs = 0;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** A slow request is followed to its end, because it is the one that matters. A closed connection has no end. */
  arm(): void {
    if (this.#connection?.phase === "closed") this.#connection = undefined;
    this.#isArmed = this.#connection === undefined;
  }

  reached(point: PipelinePoint, { connection, xid }: Request): void {
    if (connection === this.#connection && xid === this.#xid) this.#record(point);
    else if (this.#isArmed && point === "receive" && connection !== null && xid > 0) {
      this.#isArmed = false;
      this.#connection = connection;
      this.#xid = xid;
      this.#previousAtMs = this.#nowMs();
    }
  }

  #record(point: PipelinePoint): void {
    const nowMs = this.#nowMs();
    const times = this.timesUs.getOrInsertComputed(point, () => new Summary());
    times.add((nowMs - this.#previousAtMs) * 1000);
    this.#previousAtMs = nowMs;
    if (point === "reply") this.#connection = undefined;
  }
}
