import { scaleTimeout } from "../../../base/scale-timeout.ts";
import type { PeerContext } from "../peer-context.ts";
import { IN_SYNC_MS, mayKeepLeading, preferredVoters } from "../transfer/preferred-voters.ts";
import { encodeSuccessionReply, type Impairment } from "../transfer/transfer-packets.ts";
import type { LeaderLink } from "./leader-link.ts";

/**
 * A successor flushes three times before it serves, and all clients wait for that. A disk that takes longer than this
 * for one flush would stall them for about a second.
 */
export const FLUSH_MAX_MS = 300;
const NEVER = Number.POSITIVE_INFINITY;

/**
 * Replies to SUCCESSION, by which a leader asks its followers whether they can take over
 * (`leader/outgoing-transfer.ts`). A member that `preferredLeaders` lists can be made the leader without an operator's
 * request, so it first times a flush, and reports a disk that is too slow. Any member reports if no quorum could
 * connect to it when it recently tried to lead.
 */
export class SuccessionOffers {
  readonly #context: PeerContext;
  readonly #link: LeaderLink;
  /** While the reply waits for the timed flush, the time at which the disk counts as too slow. */
  #flushDueMs = NEVER;

  constructor(context: PeerContext, link: LeaderLink) {
    this.#context = context;
    this.#link = link;
  }

  get nextDeadline(): number {
    return this.#flushDueMs;
  }

  received(): void {
    const { flushProbe, nowMs, sid, unreachedAtMs } = this.#context;
    // The member remembers that it was unreachable for the longest wait between two transfers, which is an hour.
    if (nowMs - unreachedAtMs < IN_SYNC_MS.at(-1)!) this.#reply("unreachable");
    else if (!preferredVoters(this.#context).includes(sid)) this.#reply(undefined);
    else {
      this.#flushDueMs = nowMs + this.#flushMaxMs;
      flushProbe.start(nowMs);
    }
  }

  flushProbed(): void {
    if (this.#flushDueMs === NEVER) return;
    const { flushProbe, nowMs } = this.#context;
    this.#reply(flushProbe.durationMs(nowMs) > this.#flushMaxMs ? "slowDisk" : undefined);
  }

  tick(): void {
    if (this.#context.nowMs >= this.#flushDueMs) this.#reply("slowDisk");
  }

  get #flushMaxMs(): number {
    return scaleTimeout(FLUSH_MAX_MS, this.#context.tickMs);
  }

  #reply(impairment: Impairment | undefined): void {
    this.#flushDueMs = NEVER;
    const { isStopping, sid } = this.#context;
    const wouldStay = mayKeepLeading(this.#context, sid);
    this.#link.sendDurable(encodeSuccessionReply({ isAvailable: !isStopping, wouldStay, impairment }));
  }
}
