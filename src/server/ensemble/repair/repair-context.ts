import type { MemberContext } from "../member-context.ts";

/** The interval between reminders in the log that a member is still waiting or halted. */
export const REMINDER_MS = 60_000;

/** What the repair of data, the vote screen and the safety halt need from the running member. */
export interface RepairContext
  extends Pick<MemberContext, "config" | "ports" | "storage" | "timeline" | "machine" | "step"> {
  /** Sends on the election link to a member. */
  readonly notify: (to: number, payload: Uint8Array) => void;
  /** Reports the epoch of a candidate in the current election. */
  readonly candidateSeen: (epoch: number) => void;
}

/**
 * For how many ticks a claim or an objection stays valid. A voter that is damaged or objects repeats its message on
 * every tick. The claim of an intact voter is renewed only by its next notification.
 */
export function validityTicks({ config }: RepairContext): number {
  return Math.max(3, config.ensemble.syncLimitTicks);
}
