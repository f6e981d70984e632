import type { Zxid } from "../../../protocol/zxid.ts";
import type { PeerContext } from "../peer-context.ts";
import type { ServedLearner } from "../serving-learners/served-learner.ts";
import type { Leadership } from "./leadership.ts";

/** The shortest of this many round trips is reported, so that a pause or a burst of txns does not count. */
const RECENT_COUNT = 5;

interface Timing {
  /** The timed PING that has no reply yet, with the last proposal that was sent before it. */
  awaited: { readonly token: Zxid; readonly sentMs: number; readonly lastProposed: Zxid } | undefined;
  recentMs: readonly number[];
}

/**
 * Times a leader's regular PINGs for the metrics, and tells from the replies which proposals a learner has received.
 * Every learner, Apache's too, replies to a PING without waiting for its disk, and copies the zxid into its reply. A
 * timed PING has a token as its zxid (`Leadership.nextPingToken`), which distinguishes its reply from the other PINGs
 * that the learner sends.
 */
export class PingTimes {
  readonly #context: PeerContext;
  readonly #leadership: Leadership;
  readonly #timings = new WeakMap<ServedLearner, Timing>();

  constructor(context: PeerContext, leadership: Leadership) {
    this.#context = context;
    this.#leadership = leadership;
  }

  /** Returns the zxid of the PING that is sent to this learner now. One PING at a time is timed. */
  start(learner: ServedLearner): Zxid {
    const timing = this.#timings.get(learner) ?? { awaited: undefined, recentMs: [] };
    const { lastProposed } = this.#leadership;
    if (learner.phase !== "serving" || timing.awaited !== undefined) return lastProposed;
    timing.awaited = { token: this.#leadership.nextPingToken(), sentMs: this.#context.nowMs, lastProposed };
    this.#timings.set(learner, timing);
    return timing.awaited.token;
  }

  /**
   * Handles a learner's PING. The link keeps its order, so the reply shows that all proposals before the leader's PING
   * have arrived. An untimed PING has the last of those as its zxid.
   */
  replied(learner: ServedLearner, zxid: Zxid): void {
    const timing = this.#timings.get(learner);
    if (timing?.awaited?.token !== zxid) {
      learner.receivedUpTo(zxid);
      return;
    }
    learner.receivedUpTo(timing.awaited.lastProposed);
    const ms = this.#context.nowMs - timing.awaited.sentMs;
    timing.awaited = undefined;
    timing.recentMs = [...timing.recentMs, ms].slice(-RECENT_COUNT);
    this.#context.peerStats.timedRoundTrip(learner.sid, ms);
  }

  /** Undefined until the learner has replied to a timed PING. */
  roundTripMsOf(learner: ServedLearner): number | undefined {
    const recentMs = this.#timings.get(learner)?.recentMs ?? [];
    return recentMs.length === 0 ? undefined : Math.min(...recentMs);
  }
}
