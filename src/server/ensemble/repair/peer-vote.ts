import { decodeNotification } from "../../../core/election/notification.ts";
import type { ElectionVote } from "../../../core/election/vote.ts";
import { JuteError } from "../../../protocol/jute-reader.ts";

/** Returns the vote in a notification, or undefined if it is invalid. The state machine reports invalid ones. */
export function voteIn(payload: Uint8Array): ElectionVote | undefined {
  try {
    return decodeNotification(payload);
  } catch (error) {
    if (error instanceof JuteError || error instanceof RangeError) return undefined;
    throw error;
  }
}
