import { ageText } from "../base/age-text.ts";
import { wallMs } from "../base/real-time.ts";
import { ADMIN_WORD } from "../protocol/admin-location.ts";
import type { Member } from "./member.ts";
import type { ClockOffset, MemberFacts } from "./types.ts";

/** Clocks that differ by no more than this count as synchronised. */
export const CLOCK_OFFSET_MS_MAX = 5000;

/**
 * The offset of a server that reported `serverMs` in response to a query. The server read its clock at some instant
 * between the query and the response, so a delay widens the range but never moves the true offset out of it.
 */
export function offsetOf(serverMs: unknown, sentMs: number, receivedMs: number): ClockOffset | undefined {
  if (typeof serverMs !== "number" || receivedMs < sentMs) return undefined;
  return { minMs: serverMs - receivedMs, maxMs: serverMs - sentMs };
}

/** Compares a server's clock with ours. Undefined if the server is unreachable, or does not report its time. */
export async function readClockOffset(member: Member): Promise<ClockOffset | undefined> {
  try {
    // Apache logs an unknown four-letter word as a broken request.
    if (!/^Zookeeper version: .*menagerie/.test(await member.word("srvr"))) return undefined;
    const sentMs = wallMs();
    const response = await member.word(ADMIN_WORD);
    return offsetOf(JSON.parse(response).timeMs, sentMs, wallMs());
  } catch {
    return undefined;
  }
}

/** Such as "3 h ahead of". Undefined unless the first clock certainly differs from the second beyond the tolerance. */
export function clockDifferenceText(first: ClockOffset, second: ClockOffset): string | undefined {
  const isAhead = first.minMs - second.maxMs > CLOCK_OFFSET_MS_MAX;
  if (!isAhead && second.minMs - first.maxMs <= CLOCK_OFFSET_MS_MAX) return undefined;
  // The upper bound is shown, because ages are rounded down and a whole hour should not appear as 59 minutes.
  return isAhead
    ? `${ageText(first.maxMs - second.minMs)} ahead of`
    : `${ageText(second.maxMs - first.minMs)} behind`;
}

/** One sentence for each server whose clock certainly differs from the leader's, or from that of another server. */
export function clockDifferences(servers: readonly MemberFacts[]): string[] {
  const timed = servers
    .filter(({ clockOffset }) => clockOffset !== undefined)
    .sort((a, b) => Number(b.role === "leader") - Number(a.role === "leader"));
  return timed.flatMap((server, at) => {
    for (const other of timed.slice(0, at)) {
      const difference = clockDifferenceText(server.clockOffset!, other.clockOffset!);
      if (difference !== undefined)
        return `The clock of ${server.name} is ${difference} that of ${other.name}.`;
    }
    return [];
  });
}
