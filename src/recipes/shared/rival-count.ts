import type { Client } from "../../client/index.ts";
import { epochOf, ZXID_ZERO } from "../../protocol/zxid.ts";

/** A single update of a rival then causes a wait of half a second at most. */
const RIVALS_PER_UPDATE_MAX = 60;
const FEW_WRITES = 4;

/**
 * Estimates how many clients are ahead of one optimistic update. A failed write takes a zxid too, so each rival is among
 * the zxids between our read and our write. So are unrelated writes. The znode's own updates therefore limit the
 * estimate, or a single rival on a busy ensemble would cause a long wait.
 */
export class RivalCount {
  readonly #client: Client;
  #readZxid = ZXID_ZERO;
  #writesMax = 0;
  #updatesBefore: number | undefined;
  #updatesSince = 0;

  constructor(client: Client) {
    this.#client = client;
  }

  readonly onRead = (updates: number): void => {
    this.#readZxid = this.#client.lastZxid;
    this.#updatesBefore ??= updates;
    this.#updatesSince = updates - this.#updatesBefore;
  };

  /** Whether so few clients compete that frequent attempts cost little. */
  get areFew(): boolean {
    return this.#writesMax <= FEW_WRITES;
  }

  afterConflict(): number {
    const { lastZxid } = this.#client;
    if (epochOf(lastZxid) === epochOf(this.#readZxid))
      this.#writesMax = Math.max(this.#writesMax, lastZxid - this.#readZxid);
    return Math.min(this.#writesMax, this.#updatesSince * RIVALS_PER_UPDATE_MAX);
  }
}
