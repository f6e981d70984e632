import type { BenchContext } from "../bench-context.ts";
import { wait } from "../load/interval.ts";
import type { SubjectName } from "../options.ts";
import { counted } from "../report.ts";
import { inTurns, warmupMs } from "../rounds.ts";
import { cost, type Workload } from "../workloads.ts";
import { FAULTS, runFault } from "./faults.ts";
import { FLUSH_DELAY_MS, Fleet, type FleetSettings } from "./fleet.ts";

const COMMON = { timeoutMs: 10_000, znodes: 10_010 };
export const TLS_FLEET: FleetSettings = { ...COMMON, hasTls: true, sessions: 3000, watches: 100 };
const PLAIN_FLEET: FleetSettings = { ...COMMON, hasTls: false, sessions: 6000, watches: 20 };
const RATE = 2000;
/** A restarted member has no clients, so half as many again make the three members even. */
const GROWTH = 1.5;
/** The generator needs a file descriptor for each session. */
const SESSIONS_MAX = 18_000;

const transportOf = ({ hasTls }: FleetSettings): string => (hasTls ? "with TLS" : "without TLS");

/** Starts new servers, and ends all others, because the pings of an idle fleet would take a part of the machine. */
async function warmFleet(context: BenchContext, side: SubjectName, settings: FleetSettings): Promise<Fleet> {
  await context.enter(undefined);
  const fleet = await Fleet.of(context, side, settings);
  await fleet.during({ rate: RATE }, () => wait(warmupMs(side, context.options.warmup)));
  await fleet.settle();
  await fleet.grow(settings.sessions);
  return fleet;
}

function faults(name: string, usual: FleetSettings, isBusy: boolean): Workload {
  const titleOf = (sessions: number): string =>
    `${counted(sessions)} sessions ${transportOf(usual)}, ${isBusy ? "half of them reading in a loop" : `${counted(RATE)} requests a second`}`;
  return {
    name,
    group: "faults",
    title: titleOf(usual.sessions),
    flushDelayMs: FLUSH_DELAY_MS,
    async run(context) {
      const { subjects, givenSizes } = context.options;
      const { sessions = usual.sessions, rounds = 1 } = givenSizes;
      const load = isBusy ? { readers: sessions >> 1 } : { rate: RATE };
      const figures = await inTurns(subjects, rounds, async (side) => {
        const row: number[] = [];
        let fleet: Fleet | undefined;
        for (const fault of Object.values(FAULTS)) {
          fleet ??= await warmFleet(context, side, { ...usual, sessions });
          const { lost, awaySeconds } = await runFault(fleet, fault, load);
          row.push(awaySeconds, lost);
          if (lost > 0) fleet = undefined;
        }
        return row;
      });
      const metrics = Object.keys(FAULTS).flatMap((fault) => [
        cost(`${fault}: longest absence`, "s"),
        { ...cost(`${fault}: lost`, "sessions"), isCount: true },
      ]);
      return { metrics, figures, title: titleOf(sessions) };
    },
  };
}

function capacity(name: string, settings: FleetSettings): Workload {
  return {
    name,
    group: "capacity",
    title: `the largest fleet ${transportOf(settings)} that loses no session when a follower is killed`,
    flushDelayMs: FLUSH_DELAY_MS,
    async run(context) {
      const { subjects, givenSizes } = context.options;
      const { sessions: first = settings.sessions, rounds = 1 } = givenSizes;
      const figures = await inTurns(subjects, rounds, async (side) => {
        const fleet = await warmFleet(context, side, { ...settings, sessions: first });
        let largest = Number.NaN;
        for (let size = first; size <= SESSIONS_MAX; size = Math.round(size * GROWTH)) {
          await fleet.grow(size);
          const { lost, awaySeconds } = await runFault(fleet, FAULTS["follower killed"], { rate: RATE });
          console.error(
            `  ${side}, ${size} sessions: ${lost > 0 ? `${lost} lost` : `back after ${awaySeconds} s`}`,
          );
          if (lost > 0) break;
          largest = size;
        }
        return [largest];
      });
      return { metrics: [{ name: "largest fleet", unit: "sessions", better: "higher" }], figures };
    },
  };
}

/** What a fleet notices of failures and restarts. */
export const RECONNECTING_WORKLOADS: readonly Workload[] = [
  capacity("capacity-tls", { ...TLS_FLEET, sessions: 1000 }),
  capacity("capacity-plain", { ...PLAIN_FLEET, sessions: 8000 }),
  faults("faults-tls", TLS_FLEET, false),
  faults("faults-tls-busy", TLS_FLEET, true),
  faults("faults-plain-busy", PLAIN_FLEET, true),
];
