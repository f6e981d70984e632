import { processMemory } from "../../test/support/processes/proc.ts";
import type { BenchContext } from "../bench-context.ts";
import { FLUSH_DELAY_MS } from "../fleet/fleet.ts";
import { TLS_FLEET } from "../fleet/reconnecting.ts";
import { wait } from "../load/interval.ts";
import type { Metric } from "../metric.ts";
import type { SubjectName } from "../options.ts";
import { counted } from "../report.ts";
import { inTurns } from "../rounds.ts";
import { cost, type Measured, P50, P99, PEAK, RATE, type Workload } from "../workloads.ts";
import { bareReads } from "./bare-reads.ts";
import { onOwnCore, withThreadQuota } from "./confinement.ts";
import { type CpuTime, MeasuredMember } from "./measured-member.ts";
import { largestFleet, takeOver } from "./takeover.ts";

const THREADS = [0, 1, 2, 4];
/** One member's share of the workload `serving`. */
const STEADY = { rate: 1333 };
const LEAD_IN_MS = 2000;
/** Five threads with this share leave a second processor for the generator and the other members. */
const QUOTA = 0.15;
const QUOTA_SESSIONS = 600;
const OWN_CORE_SESSIONS = 4000;

const READS: Metric = { name: "synchronous reads", unit: "/s", better: "higher" };
const BARE_READS: Metric = { ...READS, name: "their limit: a bare Node.js server that only replies" };
const ESTIMATED_READS: Metric = {
  ...READS,
  name: "estimate, not measured: reads with a processor for each thread",
};
const LARGEST: Metric = { name: "largest fleet", unit: "sessions", better: "higher" };
const CORES = cost(`CPU time at ${counted(STEADY.rate)} requests a second`, "cores");

/** Measures warm members in turn. Apache's stays for the next workload, because its warm-up takes minutes. */
async function measureMembers(
  context: BenchContext,
  ioThreads: number | "auto",
  metrics: readonly Metric[],
  measure: (member: MeasuredMember, ms: number) => Promise<number[]>,
): Promise<Measured> {
  const { subjects, seconds, givenSizes } = context.options;
  const { sessions, rounds = Math.min(3, context.options.rounds) } = givenSizes;
  const members = new Map<SubjectName, MeasuredMember>();
  for (const side of subjects)
    members.set(side, await MeasuredMember.of(context, side, ioThreads, sessions ? { sessions } : {}));
  const figures = await inTurns(subjects, rounds, async (side) => {
    const member = members.get(side)!;
    await member.fleet.during(STEADY, () => wait(LEAD_IN_MS));
    return measure(member, seconds * 1000);
  });
  await context.drop("menagerie");
  return { metrics, figures, isCold: [...members.values()].some(({ isWarm }) => !isWarm) };
}

const OWN_CORE: Workload = {
  name: "own-core",
  title: "a member on its own core",
  fixture: "member",
  run: (context) =>
    measureMembers(
      context,
      0,
      [READS, BARE_READS, cost("p99 of writes", "ms"), cost("their median", "ms"), CORES],
      async (member, ms) => {
        const bare = member.server.kind === "menagerie" ? await bareReads(member, ms) : Number.NaN;
        using _limit = onOwnCore(member.server.pid, member.otherPids);
        const [steady, { total }] = await member.timed(() => member.fleet.measure(STEADY, 2 * ms));
        const reads = await member.fleet.measure(member.reading, ms);
        return [RATE.of(reads), bare, P99.of(steady), P50.of(steady), total / steady.seconds];
      },
    ),
};

/** The rate at which the busiest thread would be saturated, if the work outside the main thread were divided evenly. */
function estimatedReads(count: number, { total, mainThread }: CpuTime, ioThreads: number | "auto"): number {
  if (ioThreads === "auto" || ioThreads === 0) return Number.NaN;
  return count / Math.max(mainThread, (total - mainThread) / ioThreads);
}

function threads(ioThreads: number | "auto"): Workload {
  const costs = ["read", "reconnect"].flatMap((each) => [
    cost(`CPU time for a ${each}`, "µs"),
    cost(`main thread's time for a ${each}`, "µs"),
  ]);
  return {
    name: `threads-${ioThreads}`,
    group: "threads",
    title: `a member on shared cores, with ioThreads=${ioThreads}`,
    fixture: "member",
    run: (context) =>
      measureMembers(
        context,
        ioThreads,
        [READS, ESTIMATED_READS, ...costs, CORES, PEAK],
        async (member, ms) => {
          const { fleet, reading, server } = member;
          const [steady, ofSteady] = await member.timed(() => fleet.measure(STEADY, ms));
          const [reads, ofReads] = await member.timed(() => fleet.measure(reading, ms));
          const [reconnects, ofReconnects] = await member.timed(() => fleet.reconnect());
          return [
            RATE.of(reads),
            estimatedReads(reads.count, ofReads, ioThreads),
            ...[ofReads.total, ofReads.mainThread].map((seconds) => (seconds * 1e6) / reads.count),
            ...[ofReconnects.total, ofReconnects.mainThread].map((seconds) => (seconds * 1e6) / reconnects),
            ofSteady.total / steady.seconds,
            processMemory(server.pid).peakRssBytes / 2 ** 20,
          ];
        },
      ),
  };
}

/** Starts new servers, and ends all others. The sessions of the warm-up are short, because their expiry is awaited. */
async function onlyMember(
  context: BenchContext,
  side: SubjectName,
  ioThreads: number,
): Promise<MeasuredMember> {
  await context.enter(undefined);
  const sessions = Math.min(context.options.sessions, 1000);
  return MeasuredMember.of(context, side, ioThreads, { sessions, timeoutMs: TLS_FLEET.timeoutMs });
}

const capacity = (name: string, title: string, hasOwnCore: boolean): Workload => ({
  name,
  title: `${title} takes over the sessions of another`,
  async run(context) {
    const { sessions = OWN_CORE_SESSIONS, rounds = 1 } = context.options.givenSizes;
    let isCold = false;
    const figures = await inTurns(context.options.subjects, rounds, async (side) => {
      const member = await onlyMember(context, side, 0);
      isCold ||= !member.isWarm;
      const confine = (): Disposable | undefined =>
        hasOwnCore ? onOwnCore(member.server.pid, member.otherPids) : undefined;
      return [await largestFleet({ member, confine, ...STEADY }, sessions)];
    });
    return { metrics: [LARGEST], figures, isCold };
  },
});

function quota(ioThreads: number): Workload {
  return {
    name: `quota-${ioThreads}`,
    group: "quota",
    title: `emulated: ${QUOTA * 100} % of a core for each thread, with ioThreads=${ioThreads}`,
    async run(context) {
      const { sessions = QUOTA_SESSIONS, rounds = 1 } = context.options.givenSizes;
      const figures = await inTurns(["menagerie"], rounds, async (side) => {
        const member = await onlyMember(context, side, ioThreads);
        const confine = (): Disposable => withThreadQuota(member.server.pid, QUOTA);
        const measureReads = async (): Promise<number> => {
          using _limit = confine();
          return RATE.of(await member.fleet.measure(member.reading, 2000 * context.options.seconds));
        };
        const takeover = { member, confine, rate: Math.round(STEADY.rate * QUOTA) };
        const reads = await measureReads();
        const { writeP99Ms } = await takeOver(takeover, sessions);
        return [
          reads,
          await largestFleet(takeover, Math.round(sessions * (1.3 + ioThreads / 2))),
          writeP99Ms,
        ];
      });
      const storm = cost(`p99 of writes while ${counted(sessions >> 1)} sessions reconnect`, "ms");
      return { metrics: [READS, LARGEST, storm], figures };
    },
  };
}

/** What one member can do for TLS clients. */
export const MEMBER_WORKLOADS: readonly Workload[] = [
  OWN_CORE,
  threads("auto"),
  ...THREADS.map(threads),
  capacity("own-core-capacity", "a member on its own core", true),
  capacity("shared-capacity", "a member on shared cores, without I/O threads,", false),
  ...THREADS.map(quota),
].map((workload) => ({ ...workload, flushDelayMs: FLUSH_DELAY_MS }));
