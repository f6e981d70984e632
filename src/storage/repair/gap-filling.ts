import { Buffer } from "node:buffer";
import { counterOf, follows, nextZxid, type Zxid } from "../../protocol/zxid.ts";
import { DonorPositions } from "./donor-positions.ts";
import type { FramedRecord } from "./framed-records.ts";
import type { Filling } from "./hole-filling.ts";
import type { LogGap } from "./log-hole.ts";

/** How many bytes of copies are held in memory. A larger gap is repaired with a leader's snapshot. */
const GAP_BYTES_MAX = 256 * 1024 * 1024;

/**
 * Fills a gap with other servers' records. It works backwards from the txn after the gap: within an epoch each zxid has
 * only one possible predecessor, and a log that contains the first txn of an epoch shows which txn came before it.
 */
export class GapFilling {
  readonly gap: LogGap;
  readonly #copies = new Map<Zxid, Buffer>();
  /** For the first txn of an epoch, the txn before it. */
  readonly #predecessors: Map<Zxid, Zxid>;
  readonly donors: DonorPositions;
  #result: (Filling & { readonly firstZxid: Zxid }) | undefined;

  /** @param predecessors for the first txn of an epoch, the txn before it, as far as this server has recorded that */
  constructor(gap: LogGap, predecessors: ReadonlyMap<Zxid, Zxid> = new Map()) {
    this.gap = gap;
    // The first request includes the txn before the gap, to see what follows it in the donor's log.
    const start = counterOf(gap.after) === 0 ? gap.after : ((gap.after - 1) as Zxid);
    this.donors = new DonorPositions(start, GAP_BYTES_MAX);
    this.#predecessors = new Map(predecessors);
  }

  /** Undefined until the whole gap is filled. */
  get result(): (Filling & { readonly firstZxid: Zxid }) | undefined {
    return this.#result;
  }

  /** The records that are needed next from a server are those above this zxid. Undefined if it has no more to give. */
  wantedFrom(sid: number): Zxid | undefined {
    const wanted = this.donors.wantedFrom(sid);
    return wanted !== undefined && wanted < this.gap.before ? wanted : undefined;
  }

  /** Takes the records that follow {@link wantedFrom} in that server's log. Returns whether any of them is new. */
  offer(records: readonly FramedRecord[], sid: number): boolean {
    const known = this.#copies.size;
    for (const record of records) {
      const { zxid, frame } = record;
      const previous = this.donors.lastFrom(sid);
      if (!this.donors.advance(sid, record) || zxid > this.gap.before) continue;
      // A donor with the same gap shows an earlier predecessor, so the latest one is right.
      if (counterOf(zxid) === 1 && previous !== undefined && previous > (this.#predecessors.get(zxid) ?? -1))
        this.#predecessors.set(zxid, previous);
      if (!this.#copies.has(zxid)) this.#copies.set(zxid, frame);
    }
    this.#result ??= this.#assemble();
    return this.#copies.size > known;
  }

  #assemble(): GapFilling["result"] {
    const { after, before } = this.gap;
    const frames: Buffer[] = [];
    let first = before;
    while (first !== nextZxid(after)) {
      const previous = counterOf(first) === 1 ? this.#predecessors.get(first) : ((first - 1) as Zxid);
      if (previous === after) break;
      const frame = previous === undefined || previous < after ? undefined : this.#copies.get(previous);
      if (frame === undefined) return undefined;
      frames.push(frame);
      first = previous!;
    }
    if (frames.length === 0 || !follows(after, first)) return undefined;
    return { bytes: Buffer.concat(frames.reverse()), records: frames.length, firstZxid: first };
  }
}
