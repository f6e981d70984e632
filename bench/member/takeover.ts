import { TLS_FLEET } from "../fleet/reconnecting.ts";
import { LatencyHistogram } from "../load/latency-histogram.ts";
import type { MeasuredMember } from "./measured-member.ts";

const GROWTH = 1.3;
const SESSIONS_MIN = 20;
/** The generator needs a file descriptor for each session. */
const SESSIONS_MAX = 18_000;

export interface Takeover {
  readonly member: MeasuredMember;
  /** Requests a second from all sessions. */
  readonly rate: number;
  /** Limits the member's processors. */
  confine(): Disposable | undefined;
}

/** Kills the other follower, whose half of the sessions can reconnect only to the member. */
export async function takeOver(
  { member, rate, confine }: Takeover,
  sessions: number,
): Promise<{ lost: number; writeP99Ms: number }> {
  const { cluster, server } = member;
  const leader = await cluster.leader();
  if (leader === server) throw new Error("the measured member has become the leader");
  const victim = cluster.processes.find((each) => each !== server && each !== leader)!;
  await member.replaceFleet({ ...TLS_FLEET, sessions }, [server, victim]);
  const { fleet } = member;
  let lost = 0;
  const { latenciesUs = [], longestAwayMs } = await fleet.during({ rate }, async () => {
    await victim.kill();
    using _limit = confine();
    lost = await fleet.settle();
  });
  console.error(`  ${sessions} sessions: ${lost} lost, longest absence ${longestAwayMs} ms`);
  if (lost === 0) await fleet.fanOut(1);
  const histogram = new LatencyHistogram();
  for (const microseconds of latenciesUs) histogram.record(microseconds);
  return { lost, writeP99Ms: histogram.percentileUs(0.99) / 1000 };
}

/** Searches upwards or downwards from `guess` for the largest fleet that loses no session. NaN if there is none. */
export async function largestFleet(takeover: Takeover, guess: number): Promise<number> {
  let largest = Number.NaN;
  let hasLost = false;
  for (let size = guess; size >= SESSIONS_MIN && size <= SESSIONS_MAX;) {
    if ((await takeOver(takeover, size)).lost > 0) hasLost = true;
    else largest = size;
    if (hasLost && largest > 0) break;
    size = Math.round(hasLost ? size / GROWTH : size * GROWTH);
  }
  return largest;
}
