import type { MemberContext } from "../member-context.ts";

/** The interval between reminders in the log that a member is still waiting or halted. */
export const REMINDER_MS = 60_000;

/**
 * What `RepairExchange` and its parts, `RecordFetcher`, `VoteScreen` and `SafetyHalt`, need from the running member.
 */
export interface RepairContext
  extends Pick<MemberContext, "config" | "ports" | "storage" | "timeline" | "machine" | "step"> {
  /** Sends on the election link to a member. */
  readonly notify: (to: number, payload: Uint8Array) => void;
  /**
   * Reports the epoch of a candidate in the current election, so that `EpochStore` can prepare the next epoch's file.
   */
  readonly candidateSeen: (epoch: number) => void;
}

/**
 * For how many ticks another voter's claim or objection stays valid. A *claim* names a txn that the next leader must
 * have (`VoteScreen`), and an *objection* halts the members whose history lacks committed txns (`SafetyHalt`).
 *
 * A voter that is damaged or objects repeats its message on every tick. The claim of an intact voter is renewed only by
 * its next notification.
 */
export function validityTicks({ config }: RepairContext): number {
  return Math.max(3, config.ensemble.syncLimitTicks);
}
