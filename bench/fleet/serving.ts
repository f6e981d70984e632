import { connect } from "../../src/client/index.ts";
import { machineTicks } from "../../test/support/processes/proc.ts";
import type { BenchContext } from "../bench-context.ts";
import { wait } from "../load/interval.ts";
import type { LoadResult } from "../load/jobs.ts";
import type { SubjectName } from "../options.ts";
import { counted } from "../report.ts";
import { inTurns, warmupMs } from "../rounds.ts";
import { takeGarbage } from "../servers/process-probes.ts";
import { measureRounds } from "../suites/steady.ts";
import { CPU_COST, cost, P50, P99, RATE, type Workload } from "../workloads.ts";
import { FLUSH_DELAY_MS, Fleet, type FleetLoad, type FleetSettings } from "./fleet.ts";
import { CONTINUED_P99, metricsAt, RATES } from "./rates.ts";
import { TLS_FLEET } from "./reconnecting.ts";

/** With this timeout the idle side's sessions ping rarely. Under an open-loop load they ping as with one of 10 s. */
const TIMEOUT_MS = 40_000;
const [HIGH_RATE, MIDDLE_RATE, LOW_RATE] = RATES;
const LEAD_IN_MS = 4000;
const FAN_OUT_BYTES = 100_000;
const PRODUCTION_LOAD = { workers: 48 };

async function warmFleets(
  context: BenchContext,
  settings: FleetSettings,
  load: FleetLoad,
): Promise<Map<SubjectName, Fleet>> {
  const fleets = new Map<SubjectName, Fleet>();
  for (const side of context.options.subjects) {
    const fleet = await Fleet.of(context, side, settings);
    const { ensemble, tls } = fleet.cluster;
    // A session that can move makes every server of ours keep the move journal.
    await context.keep(`client of ${side}`, () => connect(ensemble.connectString, { tls: tls! }));
    await fleet.during(load, () => wait(warmupMs(side, context.options.warmup)));
    fleets.set(side, fleet);
  }
  return fleets;
}

/** Synchronous reads, multis and locks on the big tree, beside sessions that only watch. */
export const PRODUCTION: Workload = {
  name: "production",
  title: "production",
  flushDelayMs: FLUSH_DELAY_MS,
  async run(context) {
    const { znodes, sessions, seconds, rounds } = context.options;
    const settings = { znodes, sessions, watches: 10, timeoutMs: TIMEOUT_MS, hasTls: true };
    const fleets = await warmFleets(context, settings, PRODUCTION_LOAD);
    const clusters = new Map([...fleets].map(([side, { cluster }]) => [side, cluster]));
    const measured = await measureRounds(clusters, rounds, [RATE, P50, P99, CPU_COST], (side) =>
      fleets.get(side)!.measure(PRODUCTION_LOAD, 5 * seconds * 1000),
    );
    return {
      ...measured,
      title: `production, with ${counted(znodes)} znodes and ${counted(sessions)} watching sessions`,
    };
  },
};

/** Measures an open-loop load. The figures are those of {@link metricsAt}. */
async function atRate(fleet: Fleet, rate: number, ms: number): Promise<LoadResult & { figures: number[] }> {
  const before = machineTicks();
  const result = await fleet.measure({ rate }, ms);
  const { all, idle } = machineTicks();
  const load = 1 - (idle - before.idle) / (all - before.all);
  return { ...result, figures: [P99.of(result), P50.of(result), 100 * load] };
}

/** Open-loop loads below saturation, and a value that all sessions watch. */
export const serving = (ioThreads?: number): Workload => ({
  name: ioThreads === undefined ? "serving" : `serving-threads-${ioThreads}`,
  title: "serving sessions with TLS",
  flushDelayMs: FLUSH_DELAY_MS,
  async run(context) {
    const { subjects, seconds, givenSizes } = context.options;
    const { sessions = TLS_FLEET.sessions, rounds = 7 } = givenSizes;
    const fleets = await warmFleets(
      context,
      { ...TLS_FLEET, sessions, timeoutMs: TIMEOUT_MS, ioThreads },
      { rate: HIGH_RATE },
    );
    const figures = await inTurns(subjects, rounds, async (side) => {
      const fleet = fleets.get(side)!;
      const { cluster } = fleet;
      // The first requests after an idle period, or after the probe's first call, are no steady load.
      await takeGarbage(cluster.processes);
      await fleet.during({ rate: HIGH_RATE }, () => wait(LEAD_IN_MS));
      await takeGarbage(cluster.processes);
      const high = await atRate(fleet, HIGH_RATE, 2 * seconds * 1000);
      const { bytes, minor, full } = await takeGarbage(cluster.processes);
      // At every rate, the p99 comes from at least 4,000 writes with the default sizes.
      const middle = await atRate(fleet, MIDDLE_RATE, 2 * seconds * 1000);
      const low = await atRate(fleet, LOW_RATE, 4 * seconds * 1000);
      const continued = await atRate(fleet, HIGH_RATE, 2 * seconds * 1000);
      const fanOutMs = await fleet.fanOut(FAN_OUT_BYTES);
      const peakMib = cluster.peakMib / cluster.processes.length;
      return [
        ...[high, middle, low].flatMap((each) => each.figures),
        P99.of(continued),
        bytes / high.count,
        minor,
        full,
        low.serverCpu / low.seconds,
        fanOutMs,
        peakMib,
      ];
    });
    const metrics = [
      ...RATES.flatMap((rate) => Object.values(metricsAt(rate))),
      CONTINUED_P99,
      cost("allocated by all servers", "bytes/request"),
      { ...cost("minor collections", "in a round"), isCount: true },
      { ...cost("full collections", "in a round"), isCount: true },
      cost(`CPU time at ${counted(LOW_RATE)} requests a second`, "cores"),
      cost("100 kB reach all watchers", "ms"),
      cost("peak RSS of one server", "MiB"),
    ];
    const setting = ioThreads === undefined ? "" : `, with ioThreads=${ioThreads}`;
    return { metrics, figures, title: `serving ${counted(sessions)} sessions with TLS${setting}` };
  },
});
