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

// These are in ticks.
/** A promise outlasts its extension by this time, in which clients notice the closed connection and reconnect. */
export const MARGIN_TICKS = 1;
/** What remains of a revoked extension, so that a confirmation can arrive first. */
const REVOKED_TICKS = 1 / 2;
/** The extension that a follower gets from the other voters while their leader is silent. */
const SILENCE_TICKS = 2;

/**
 * A voter's promises, and the extension of its own leases. A promise to a member, its *holder*, means that this voter
 * consents to no expiry without that member's report. docs/internals/session-leases.md has the argument.
 */
export class LeasePromises {
  readonly extension: LeaseExtension = new LeaseExtension();
  readonly #context: PromisingMember;
  // The end of each promise by its holder. A leader cannot release those made during a silence, which it did not order.
  readonly #ordered = new Map<number, number>();
  readonly #assumed = new Map<number, number>();
  readonly #duringSilence = new Map<number, number>();
  /** When this member sent the latest request that each voter has granted. */
  readonly #granted = new Map<number, number>();
  /** Until then, an extension may last that was computed from this other timing. */
  #mixedUntilMs = Number.NEGATIVE_INFINITY;
  #otherTiming: LeaseTiming | undefined;

  constructor(context: PromisingMember) {
    this.#context = context;
  }

  /** The extension that a round gives. A follower learns of it up to a tick later, and must have `syncLimit` left. */
  get roundMs(): number {
    return this.#context.syncLimitMs + this.#context.tickMs;
  }

  /** How long a promise lasts that a round has ordered. */
  get lengthMs(): number {
    return promiseMsOf(this.#context);
  }

  get timing(): LeaseTiming {
    const { tickMs, syncLimitMs } = this.#context;
    return { tickMs, syncLimitMs };
  }

  /** The timing with which the next process must assume promises. Call it when this member joins a leader. */
  get timingToStore(): LeaseTiming {
    const other = this.#otherTiming;
    return other !== undefined && this.#isTimingMixed && promiseMsOf(other) > this.lengthMs
      ? other
      : this.timing;
  }

  get #isTimingMixed(): boolean {
    return this.#context.nowMs < this.#mixedUntilMs;
  }

  /** Whether promises with this timing match this member's extensions. Earlier versions do not report theirs. */
  agreesWith(timing: LeaseTiming | undefined): boolean {
    const { tickMs, syncLimitMs } = this.#context;
    return timing === undefined || (timing.tickMs === tickMs && timing.syncLimitMs === syncLimitMs);
  }

  /** Notes the timing of another member, or of this member's previous process. */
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

  get holders(): number[] {
    return this.#holdersIn(this.#ordered, this.#assumed, this.#duringSilence);
  }

  /** Whether a promise lasts that is not merely assumed. */
  get hasPromised(): boolean {
    return this.#holdersIn(this.#ordered, this.#duringSilence).length > 0;
  }

  /** Stands in for promises that a restart has erased, or that the voters of an earlier configuration have made. */
  assume(holders: Iterable<number>): void {
    if (this.#context.oracle !== undefined) return;
    const endMs = Math.max(this.#endAfter(this.roundMs), this.#mixedUntilMs);
    for (const holder of holders) this.#assumed.set(holder, endMs);
  }

  /** Applies a leader's query. */
  follow({ holders, released, followerMs, timing }: LeaseMessage): void {
    const { nowMs, sid, tickMs } = this.#context;
    this.noteTiming(timing);
    // The leader infers from its own timing that an extension has ended.
    const releasedMs = this.#isTimingMixed
      ? Number.POSITIVE_INFINITY
      : this.#endAfter(REVOKED_TICKS * tickMs);
    for (const holder of holders) this.#ordered.set(holder, this.#endAfter(this.roundMs));
    for (const promises of [this.#ordered, this.#assumed])
      for (const [holder, endMs] of promises)
        if (released.includes(holder)) promises.set(holder, Math.min(endMs, releasedMs));
    if (!holders.includes(sid)) this.revoke();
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

  /** Counts such a promise of `voter`, which this member requested at `requestedMs`. */
  granted(voter: number, requestedMs: number): void {
    const { sid, tickMs, view } = this.#context;
    this.#granted.set(voter, requestedMs);
    const voters = [...this.#granted].filter(([, atMs]) => atMs >= requestedMs).map(([id]) => id);
    if (containsAllQuorums(view, new Set([sid, ...voters])))
      this.#extend(requestedMs + SILENCE_TICKS * tickMs);
  }

  /** The simulator also compares the extension with the promises of the other members. */
  checkInvariants(): void {
    const { nowMs, oracle } = this.#context;
    const { sinceMs, untilMs } = this.extension;
    invariant(sinceMs <= nowMs, "an extension begins in the future");
    invariant(untilMs <= nowMs + this.lengthMs, "an extension lasts longer than any promise");
    invariant(oracle === undefined || this.#assumed.size === 0, "promises are assumed despite an oracle");
  }

  /** A removed voter keeps following, but a voter that restarts assumes no promise to it. */
  #extend(untilMs: number): void {
    const { nowMs, sid, view } = this.#context;
    if (votersOf(view).has(sid)) this.extension.extend(untilMs, nowMs);
  }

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
