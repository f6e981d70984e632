// The bounds within which our additions may be worse than plain Zab. docs/internals/timeouts.md explains them.
import type { ReleaseOutcome } from "./lock-owners.ts";
import { releaseBoundMs } from "./release-bound.ts";
import type { Fault, Schedule } from "./schedule.ts";
import type { RunOutcome } from "./schedule-run.ts";
import { type ClientOutcome, RECONNECT_DELAY_MS } from "./timed-client.ts";

const HOLD_TIME_MS = 2000;
const DETECTION_TIME_MS = 1200;
const TICK_MS = 2000;

/** Whether the session has expired, or its client has been disconnected for a whole timeout. */
export function isLost({ isExpired, disconnectedMs, timeoutMs }: ClientOutcome): boolean {
  return isExpired || disconnectedMs >= timeoutMs;
}

/** Returns one sentence for each client that has fared worse with our additions than the bounds allow. */
export function regressionsOf(schedule: Schedule, plain: RunOutcome, ours: RunOutcome): string[] {
  const found = [plain.failure && `plain Zab: ${plain.failure}`, ours.failure];
  const unconfirmedMs = unconfirmedMsOf(schedule, plain);
  for (const [at, client] of ours.clients.entries()) {
    const { name, isExpired, disconnectedMs, outageMs, timeoutMs } = client;
    const other = plain.clients[at]!;
    if (isLost(client) && !isLost(other)) {
      // The two runs may find the client at different places in its list of servers.
      const attemptMs = timeoutMs / schedule.voters + RECONNECT_DELAY_MS;
      const allowedMs = Math.max(other.disconnectedMs, unconfirmedMs - timeoutMs / 3) + attemptMs;
      if (isExpired) found.push(`${name} expired`);
      else if (disconnectedMs > allowedMs)
        found.push(`${name} was disconnected for ${disconnectedMs} ms against ${other.disconnectedMs}`);
    }
    const electionMs =
      ours.hasElected && !plain.hasElected ? Math.min(changeMsOf(schedule), other.outageMs) : 0;
    if (outageMs > other.outageMs + HOLD_TIME_MS + reconnectMsOf(schedule) + electionMs)
      found.push(`${name} could not write for ${outageMs} ms against ${other.outageMs}`);
  }
  return found.filter((each) => each !== undefined);
}

/** Returns one sentence for each lock that has outlasted the bound. Unlike the manual, it excuses no time without a quorum. */
export function lateReleasesOf({ releases, failure }: ReleaseOutcome): string[] {
  if (failure !== undefined) return [failure];
  return releases
    .filter(({ afterMs, timeoutMs }) => afterMs > releaseBoundMs(timeoutMs))
    .map(({ name, afterMs }) => `the lock of dead ${name} lasted ${afterMs} ms under repeated faults`);
}

/** The time from the start of an election until the followers serve. */
function changeMsOf({ flushMs, roundTripMs }: Schedule): number {
  return 200 + 3 * flushMs + 6 * roundTripMs;
}

/** Two connection attempts, and the commit of the txn that records the reconnect. */
function reconnectMsOf({ flushMs, roundTripMs }: Schedule): number {
  return 2 * (RECONNECT_DELAY_MS + flushMs + roundTripMs);
}

/**
 * How long no session can be confirmed, if the faults take away a quorum that had a voter to spare. Leases must end
 * then, because the voters that a server does not hear may be a quorum that expires its sessions.
 */
function unconfirmedMsOf(schedule: Schedule, plain: RunOutcome): number {
  const { faults, running, voters } = schedule;
  const startMs = Math.min(...faults.map(({ atMs }) => atMs));
  const endsMs = faults.map(({ atMs, durationMs }) => atMs + durationMs);
  const blockedMs = Math.max(startMs, ...endsMs.filter((endMs) => !hasQuorum(schedule, endMs - 1))) - startMs;
  if (blockedMs === 0 || running - 1 < voters / 2) return 0;
  const silences = faults.filter(({ kind, members }) => members[0] === 0 && SILENCING.includes(kind));
  // The leader may have been heard last two checks and a round trip before its silence began.
  const toleratedMs = patienceMsOf(schedule) - DETECTION_TIME_MS / 3 - schedule.roundTripMs;
  const isReplaced = silences.some(({ durationMs }) => durationMs === 0 || durationMs > toleratedMs);
  if (isReplaced) return blockedMs + patienceMsOf(schedule) + changeMsOf(schedule);
  const waitedMs = Math.max(blockedMs, ...silences.map(({ durationMs }) => durationMs));
  return waitedMs + (plain.hasElected ? TICK_MS + changeMsOf(schedule) : 0);
}

/** How long followers wait for a silent leader. */
function patienceMsOf({ flushMs, roundTripMs }: Schedule): number {
  return DETECTION_TIME_MS + 3 * (flushMs + roundTripMs);
}

const SILENCING: readonly Fault["kind"][] = ["pause", "partition", "power failure"];

/** Whether the faults at this time leave the first leader its quorum, or let a quorum of followers hear each other. */
function hasQuorum({ faults, running, voters }: Schedule, timeMs: number): boolean {
  const active = faults.filter(
    ({ atMs, durationMs }) => atMs <= timeMs && (durationMs === 0 || timeMs < atMs + durationMs),
  );
  const absent = new Set(
    active.flatMap(({ kind, members }) => (kind === "cut" || kind === "disk stall" ? [] : members)),
  );
  const unable = absent.has(0)
    ? new Set(active.flatMap(({ kind, members }) => (kind === "disk stall" ? [] : members)))
    : absent;
  return running - unable.size > voters / 2;
}
