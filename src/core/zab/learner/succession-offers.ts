import { scaleTimeout } from "../../../base/scale-timeout.ts";
import type { PeerContext } from "../peer-context.ts";
import { IN_SYNC_MS, mayKeepLeading, preferredVoters } from "../transfer/preferred-voters.ts";
import { encodeSuccessionReply, type Impairment } from "../transfer/transfer-packets.ts";
import type { LeaderLink } from "./leader-link.ts";

/** All clients wait for three of a successor's flushes, so a slower disk would stall them for about a second. */
export const FLUSH_MAX_MS = 300;
const NEVER = Number.POSITIVE_INFINITY;

/**
 * Replies to a leader's offer of a transfer (SUCCESSION). A member that `preferredLeaders` lists can be made the leader
 * without an operator's request, so it first times a flush, and reports a disk that is too slow. Any member reports if
 * no quorum could connect to it when it recently tried to lead.
 */
export class SuccessionOffers {
  readonly #context: PeerContext;
  readonly #link: LeaderLink;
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
