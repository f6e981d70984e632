import { createPrng } from "../../../src/base/prng.ts";
import { BatchPacer } from "../../../src/core/zab/leader/batch-pacer.ts";
import { Int64 } from "../../../src/protocol/int64.ts";
import type { Zxid } from "../../../src/protocol/zxid.ts";

const WRITES = 3000;
const WARMUP_WRITES = 1000;

export interface ModelOptions {
  /** The flush time of each member, beginning with the leader. Each flush varies by up to 10 %. */
  readonly flushMs: readonly number[];
  /** The one-way latency of every link. */
  readonly hopMs?: number;
  readonly load: (model: PacingModel) => void;
}

interface ModelWrite {
  readonly session: Int64;
  readonly committed: () => void;
  sentAtMs: number;
}

/** A queueing model of three disks around the real pacer. Unlike the simulator, it has fractions of a millisecond. */
export class PacingModel {
  readonly #rng = createPrng(1);
  readonly #pacer = new BatchPacer();
  readonly #isPaced: boolean;
  readonly #hopMs: number;
  /** The next event is last. */
  readonly #events: { readonly atMs: number; readonly run: () => void }[] = [];
  readonly #disks: ((zxid: number) => void)[];
  readonly #acked = [0, 0, 0];
  readonly #writes: ModelWrite[] = [];
  readonly #latenciesMs: number[] = [];
  #nowMs = 0;
  #sent = 0;
  #committed = 0;

  constructor({ flushMs, hopMs = 0.05, load }: ModelOptions, isPaced: boolean) {
    this.#isPaced = isPaced;
    this.#hopMs = hopMs;
    this.#disks = flushMs.map((ms, member) => this.#disk(member, ms));
    load(this);
  }

  /** Runs the load, and returns the mean latency of its writes in ms. */
  run(): number {
    while (this.#latenciesMs.length < WRITES) {
      const { atMs, run } = this.#events.pop()!;
      this.#nowMs = atMs;
      run();
    }
    return this.#latenciesMs.slice(WARMUP_WRITES).reduce((sum, ms) => sum + ms) / (WRITES - WARMUP_WRITES);
  }

  /** Returns a number above 0 and up to 1. */
  random(): number {
    return (this.#rng.uint32() + 1) / 2 ** 32;
  }

  after(delayMs: number, run: () => void): void {
    const atMs = this.#nowMs + delayMs;
    this.#events.splice(this.#events.findLastIndex((event) => event.atMs > atMs) + 1, 0, { atMs, run });
  }

  /** Sends a write. Every third client is connected to the leader, and the others to a follower. */
  write(client: number, replied?: () => void): void {
    const beganMs = this.#nowMs;
    const travelMs = this.#hopMs * (client % 3 === 0 ? 1 : 2);
    const session = new Int64(1, client);
    const committed = (): void =>
      this.after(travelMs, () => {
        this.#latenciesMs.push(this.#nowMs - beganMs);
        replied?.();
      });
    this.after(travelMs, () => {
      const zxid = this.#writes.push({ session, committed, sentAtMs: 0 });
      this.#pacer.proposed(session, zxid as Zxid, this.#clockMs);
      this.#sendIfDue();
    });
  }

  get #clockMs(): number {
    return Math.floor(this.#nowMs);
  }

  #sendIfDue(): void {
    const last = this.#writes.length;
    if (this.#sent === last) return;
    const waitMs = this.#pacer.sendAtMs - this.#clockMs;
    if (this.#isPaced && waitMs > 0) {
      this.after(waitMs, () => this.#sent < last && this.#sendIfDue());
      return;
    }
    while (this.#sent < last) this.#writes[this.#sent++]!.sentAtMs = this.#clockMs;
    this.#pacer.sent(last as Zxid, this.#clockMs);
    for (const append of this.#disks) append(last);
  }

  #disk(member: number, flushMs: number): (zxid: number) => void {
    const hopMs = member === 0 ? 0 : this.#hopMs;
    let appended = 0;
    let isBusy = false;
    const flush = (): void => {
      const zxid = appended;
      this.after(flushMs * (0.9 + 0.2 * this.random()), () => {
        this.after(hopMs, () => this.#acknowledged(member, zxid));
        isBusy = appended > zxid;
        if (isBusy) flush();
      });
    };
    return (zxid) =>
      this.after(hopMs, () => {
        appended = zxid;
        if (!isBusy) this.after(0, flush);
        isBusy = true;
      });
  }

  #acknowledged(member: number, zxid: number): void {
    this.#acked[member] = zxid;
    if (member === 0) this.#pacer.persisted(zxid as Zxid, this.#clockMs);
    const onQuorum = this.#acked.toSorted((a, b) => a - b)[1]!;
    while (this.#committed < onQuorum) {
      const { session, sentAtMs, committed } = this.#writes[this.#committed++]!;
      this.#pacer.committed(session, this.#committed as Zxid, sentAtMs, this.#clockMs);
      committed();
    }
    this.#sendIfDue();
  }
}
