import { MisuseError, type Stat } from "../../client/index.ts";

/**
 * A parent's counter stops here (client-protocol 4.6). From then on every child gets this number, or a negative one if
 * several creates are in flight, so the numbers no longer give an order.
 */
const SEQUENCE_END = 2 ** 31 - 1;

/** Whether `suffix`, which the server appended to a name, comes from a counter that has reached its end. */
export function isEndSuffix(suffix: string): boolean {
  const sequence = Number(suffix);
  return sequence === SEQUENCE_END || sequence < 0;
}

/** The number of children that a znode has ever had, which is also its next sequence number. */
export function creationCount({ cversion, numChildren }: Stat): number {
  // `cversion` counts creates and deletes, so the sum is twice the number of creates, in 32 bits.
  return (cversion + numChildren) >>> 1;
}

/** Whether the counter of the znode with this stat has reached its end. */
export function isCounterAtEnd(stat: Stat): boolean {
  return creationCount(stat) === SEQUENCE_END;
}

/** The error of a recipe that needs ordered sequence numbers below `parent`. */
export function sequenceEndError(parent: string): MisuseError {
  return new MisuseError(
    `the sequence counter of ${parent} has reached its end (${SEQUENCE_END}), so new children cannot be ordered: ` +
      `delete ${parent} once it is no longer in use, which restarts the counter`,
  );
}
