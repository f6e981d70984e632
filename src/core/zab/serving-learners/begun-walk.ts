import { JuteWriter } from "../../../protocol/jute-writer.ts";
import type { SnapshotWalk } from "../snapshot-walk.ts";

/** How much is serialized immediately. This amount takes only a few milliseconds. */
const AT_ONCE_BYTES_MAX = 1 << 20;

/**
 * A snapshot walk serializes the tree in chunks while the tree keeps changing. This one, which `LearnerSync` uses for
 * SNAP, serializes its first megabyte immediately. A tree of up to that size is therefore sent exactly as of the SNAP
 * packet's zxid, with no later txns mixed in. Apache 3.9 compares digests from the first txn after the snapshot, and
 * would otherwise report a mismatch.
 */
export class BegunWalk implements SnapshotWalk {
  readonly #rest: SnapshotWalk;
  readonly #begun: Uint8Array;
  readonly #isComplete: boolean;
  #at = 0;

  constructor(walk: SnapshotWalk) {
    this.#rest = walk;
    const out = new JuteWriter(4096);
    this.#isComplete = walk.writeNext(out, AT_ONCE_BYTES_MAX);
    this.#begun = out.take(0);
  }

  writeNext(out: JuteWriter, bytesMax: number): boolean {
    const end = Math.min(this.#at + bytesMax, this.#begun.length);
    out.writeRaw(this.#begun.subarray(this.#at, end));
    const left = bytesMax - (end - this.#at);
    this.#at = end;
    if (end < this.#begun.length) return false;
    return this.#isComplete || (left > 0 && this.#rest.writeNext(out, left));
  }

  abandon(): void {
    if (!this.#isComplete) this.#rest.abandon();
  }
}
