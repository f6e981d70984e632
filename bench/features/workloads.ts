import { resolve } from "node:path";
import type { BenchContext } from "../bench-context.ts";
import { REPOSITORY } from "../paths.ts";
import { type Column, counted } from "../report.ts";
import { inTurns } from "../rounds.ts";
import { cost, type Measured, type Workload } from "../workloads.ts";
import { FEATURES, type Feature } from "./features.ts";

const ROUND_TRIP_MS = 20;

const METRICS = [
  cost("time", "ms"),
  { ...cost("round trips", "in series"), isCount: true },
  cost("CPU", "ms"),
  cost("CPU at 10 N", "ms"),
  cost("peak RSS at 10 N", "MiB"),
];

/** A round has the usual size on a slow link, and ten times that size without a delay. */
async function measure(
  { title, size: usual, shape = "bushy", run, peer }: Feature,
  context: BenchContext,
): Promise<Measured> {
  const { subjects, rounds, scale, seed, baseline } = context.options;
  const size = Math.ceil(usual * scale);
  const sides = subjects.map((name): Column => (name === "apache" ? "peer" : name));
  const figures = await inTurns(sides, rounds, async (column) => {
    const side = column === "baseline" ? column : "menagerie";
    const trial = {
      context,
      side,
      shape,
      seed,
      checkout: resolve(side === "baseline" ? baseline! : REPOSITORY),
    } as const;
    const once = column === "peer" ? peer[1] : run;
    const near = await once({ ...trial, size: 10 * size, roundTripMs: 0 });
    const far = await once({ ...trial, size, roundTripMs: ROUND_TRIP_MS });
    return [far.ms, far.roundTrips, far.cpuMs, near.cpuMs, near.peakMib];
  });
  return { metrics: METRICS, figures, peer: peer[0], title: `${title} (N = ${counted(size)})` };
}

export const FEATURE_WORKLOADS: readonly Workload[] = FEATURES.map((feature) => ({
  name: feature.name,
  group: feature.group,
  title: feature.title,
  run: (context) => measure(feature, context),
}));
