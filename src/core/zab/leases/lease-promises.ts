import { invariant } from "../../../base/invariant.ts";
import { LeaseExtension } from "../../pipeline/connections/lease-extension.ts";
import type { ServerMachine } from "../../pipeline/server-machine.ts";
import { containsAllQuorums, type QuorumView, votersOf } from "../../quorum/quorum-view.ts";
import type { Oracle } from "../oracle.ts";
import type { LeaseMessage } from "./lease-packets.ts";
import type { LeaseTiming } from "./lease-timing.ts";

/** What the promises need to know about the member that makes them. */
interface PromisingMember {
  readonly sid: number;
  readonly view: QuorumView;
  readonly oracle: Oracle | undefined;
  readonly server: ServerMachine | null;
  readonly nowMs: number;
  readonly tickMs: number;
  readonly syncLimitMs: number;
}

/** A promise outlasts its extension by this time, in which clients notice the closed connection and reconnect. */
export const MARGIN_TICKS = 1;
/**
 * An extension that is given up lasts this much longer, so that the leader can confirm the sessions before their leases
 * end.
 */
const REVOKED_TICKS = 1 / 2;
/** The length of the extension that a follower gets from the other voters while their leader is silent. */
const SILENCE_TICKS = 2;

/**
 * Keeps the promises that this voter has made to other members, and the extension of its own leases.
 *
 * A client's *lease* is the time for which it stays connected without the leader's confirmation of its session. A
 * member closes a connection whose lease has ended, because the others could expire that session and give its locks to
 * somebody else. That is unnecessary while no session can expire. A voter can therefore *promise* a member, the
 * *holder* of the promise, to consent to no expiry until that member has reported its active sessions. A member that
 * has the promises of a quorum *extends* its leases.
 *
 * Every promise must outlast the extension that rests on it. If a promise ended first, the leader could expire a
 * session whose client is still being answered by the holder, and two clients would hold one lock.
 * docs/internals/session-leases.md#extended-leases has the whole argument, and `lease-rounds.ts` has the leader's side.
 */
export class LeasePromises {
  readonly extension: LeaseExtension = new LeaseExtension();
  readonly #context: PromisingMember;
  // The three maps give the end of each promise by the id of its holder. A promise is ordered by a leader's LEASE,
  // assumed by `assume`, or made to another follower while the leader is silent. A leader cannot release the last kind,
  // because it did not order them.
  readonly #ordered = new Map<number, number>();
  readonly #assumed = new Map<number, number>();
  readonly #duringSilence = new Map<number, number>();
  /**
   * For each voter, when this member sent the latest request for a promise (`extend` in
   * `failure-detection/status-message.ts`) that the voter has granted.
   */
  readonly #granted = new Map<number, number>();
  /**
   * Until this time, some member may have an extension that was computed from `#otherTiming`, not from our settings.
   */
  #mixedUntilMs = Number.NEGATIVE_INFINITY;
  #otherTiming: LeaseTiming | undefined;

  constructor(context: PromisingMember) {
    this.#context = context;
  }

  /**
   * The length of the extension that a round of LEASE gives, counted from the start of the round. A follower learns of
   * its extension up to a tick later, and must still have `syncLimit` left then.
   */
  get roundMs(): number {
    return this.#context.syncLimitMs + this.#context.tickMs;
  }

  /** How long a promise lasts that a leader has ordered: the extension and the margin. */
  get lengthMs(): number {
    return promiseMsOf(this.#context);
  }

  get timing(): LeaseTiming {
    const { tickMs, syncLimitMs } = this.#context;
    return { tickMs, syncLimitMs };
  }

  /**
   * The timing to write to disk when this member joins a leader. After a restart, the member assumes promises of that
   * length. So while longer promises from other settings may still last, those settings are stored instead of ours.
   */
  get timingToStore(): LeaseTiming {
    const other = this.#otherTiming;
    return other !== undefined && this.#isTimingMixed && promiseMsOf(other) > this.lengthMs
      ? other
      : this.timing;
  }

  get #isTimingMixed(): boolean {
    return this.#context.nowMs < this.#mixedUntilMs;
  }

  /**
   * Whether another member has the same `tickTime` and `syncLimit`, so that its promises are long enough for this
   * member's extensions. A timing that is unknown is taken to agree.
   */
  agreesWith(timing: LeaseTiming | undefined): boolean {
    const { tickMs, syncLimitMs } = this.#context;
    return timing === undefined || (timing.tickMs === tickMs && timing.syncLimitMs === syncLimitMs);
  }

  /**
   * Notes the timing of another member, or of this member's previous process. If it differs from ours, no promise is
   * released early for as long as a promise lasts with that timing.
   */
  noteTiming(timing: LeaseTiming | undefined): void {
    if (timing === undefined || this.agreesWith(timing)) return;
    const untilMs = this.#context.nowMs + promiseMsOf(timing);
    if (untilMs > this.#mixedUntilMs) [this.#otherTiming, this.#mixedUntilMs] = [timing, untilMs];
  }

  /** When this voter's promises to `holder` end. */
  endFor(holder: number): number {
    const kinds = [this.#ordered, this.#assumed, this.#duringSilence];
    return Math.max(...kinds.map((promises) => promises.get(holder) ?? Number.NEGATIVE_INFINITY));
  }

  /** The other members to which this voter has a promise that has not ended. */
  get holders(): number[] {
    return this.#holdersIn(this.#ordered, this.#assumed, this.#duringSilence);
  }

  /** Whether this voter has really made a promise that has not ended. Assumed promises do not count. */
  get hasPromised(): boolean {
    return this.#holdersIn(this.#ordered, this.#duringSilence).length > 0;
  }

  /**
   * Acts as if this voter had just made a promise to each of `holders`.
   *
   * Promises are not stored, so a voter that restarts has forgotten them. After a reconfig, an extension may rest on
   * the promises of the old voters, which a quorum of the new ones need not include. In both cases a quorum could
   * otherwise consent to an expiry while a member still serves its clients under an extension. An ensemble with an
   * oracle (`oracle.ts`) has no extensions, so nothing is assumed there.
   */
  assume(holders: Iterable<number>): void {
    if (this.#context.oracle !== undefined) return;
    const endMs = Math.max(this.#endAfter(this.roundMs), this.#mixedUntilMs);
    for (const holder of holders) this.#assumed.set(holder, endMs);
  }

  /**
   * Applies a leader's LEASE: makes the promises that it orders, shortens those that it releases, and takes or gives up
   * this member's own extension. The leader applies its own LEASE in the same way.
   */
  follow({ holders, released, followerMs, timing }: LeaseMessage): void {
    const { nowMs, sid, tickMs } = this.#context;
    this.noteTiming(timing);
    // A released promise must still cover the remainder of a revoked extension. The leader infers from its own settings
    // that an extension has ended, so its releases are ignored while other settings may be in use.
    const releasedMs = this.#isTimingMixed
      ? Number.POSITIVE_INFINITY
      : this.#endAfter(REVOKED_TICKS * tickMs);
    for (const holder of holders) this.#ordered.set(holder, this.#endAfter(this.roundMs));
    for (const promises of [this.#ordered, this.#assumed])
      for (const [holder, endMs] of promises)
        if (released.includes(holder)) promises.set(holder, Math.min(endMs, releasedMs));
    if (!holders.includes(sid)) this.revoke();
    // `followerMs` is the end of the extension on this member's clock, or 0 while no quorum has promised it.
    else if (followerMs > nowMs && this.agreesWith(timing)) this.#extend(followerMs);
  }

  /** Gives up this member's extension. */
  revoke(): void {
    const { nowMs, server, tickMs } = this.#context;
    const endMs = nowMs + REVOKED_TICKS * tickMs;
    if (this.extension.untilMs <= endMs) return;
    this.extension.untilMs = endMs;
    server?.leases?.checkAt(endMs);
  }

  /** Makes a promise to a follower whose leader this voter does not hear either. */
  promise(holder: number): void {
    this.#duringSilence.set(holder, this.#endAfter(SILENCE_TICKS * this.#context.tickMs));
  }

  /**
   * Counts the promise that `voter` has made while the leader is silent, and extends the leases once a quorum has
   * promised. The extension counts from `requestedMs`, when this member sent its request, because each of those
   * promises began later. A reply that is delayed therefore cannot make the extension outlast a promise.
   */
  granted(voter: number, requestedMs: number): void {
    const { sid, tickMs, view } = this.#context;
    this.#granted.set(voter, requestedMs);
    const voters = [...this.#granted].filter(([, atMs]) => atMs >= requestedMs).map(([id]) => id);
    if (containsAllQuorums(view, new Set([sid, ...voters])))
      this.#extend(requestedMs + SILENCE_TICKS * tickMs);
  }

  /**
   * Checks this member's own state. The simulator also compares its extension with the promises of the other members.
   */
  checkInvariants(): void {
    const { nowMs, oracle } = this.#context;
    const { sinceMs, untilMs } = this.extension;
    invariant(sinceMs <= nowMs, "an extension begins in the future");
    invariant(untilMs <= nowMs + this.lengthMs, "an extension lasts longer than any promise");
    invariant(oracle === undefined || this.#assumed.size === 0, "promises are assumed despite an oracle");
  }

  /**
   * Only a voter takes an extension. A removed voter keeps following the leader, but a voter that restarts assumes no
   * promise to it, so its sessions could expire during the extension.
   */
  #extend(untilMs: number): void {
    const { nowMs, sid, view } = this.#context;
    if (votersOf(view).has(sid)) this.extension.extend(untilMs, nowMs);
  }

  /** The end of a promise that begins now and must cover an extension of this length. */
  #endAfter(extensionMs: number): number {
    return this.#context.nowMs + extensionMs + MARGIN_TICKS * this.#context.tickMs;
  }

  #holdersIn(...kinds: readonly Map<number, number>[]): number[] {
    const { nowMs, sid } = this.#context;
    const holders = new Set<number>();
    for (const promises of kinds) {
      for (const [holder, endMs] of promises) {
        if (endMs <= nowMs) promises.delete(holder);
        else if (holder !== sid) holders.add(holder);
      }
    }
    return [...holders];
  }
}

function promiseMsOf({ tickMs, syncLimitMs }: LeaseTiming): number {
  return syncLimitMs + (1 + MARGIN_TICKS) * tickMs;
}
