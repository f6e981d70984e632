import type { ObservedDisk } from "./observed-disk.ts";
import type { TestTime } from "./test-time.ts";

/**
 * Waits until the servers are idle: no timer is due and no disk operation is pending, however slow the disks are.
 * @param roundsMax limits the wait for servers that never become idle. A round is one event-loop turn and at most one
 *   wait for a disk.
 * @param afterWriteMs also runs the timers that are due this soon after a disk has responded. The log holds a write
 *   back on such a timer, to group it with others.
 */
export async function settle(
  time: TestTime,
  disks: readonly ObservedDisk[],
  roundsMax: number,
  afterWriteMs = 0,
): Promise<void> {
  let heldUntilMs = Number.NEGATIVE_INFINITY;
  let hasWritten = false;
  for (let round = 0; round < roundsMax; round++) {
    await time.turn();
    // The clock is read a turn after the disk has completed, because by then the server has set its timer.
    if (hasWritten && afterWriteMs > 0) heldUntilMs = time.now().elapsedMs + afterWriteMs;
    const busy = disks.find(({ isIdle }) => !isIdle);
    hasWritten = busy !== undefined;
    if (busy !== undefined) await busy.answered();
    else if (!time.isIdle) time.completeMillisecond();
    else if (!time.advanceToTimerBy(heldUntilMs)) return;
  }
}
