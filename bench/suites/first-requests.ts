import type { BenchContext } from "../bench-context.ts";
import type { PlanName } from "../load/jobs.ts";
import { LatencyHistogram } from "../load/latency-histogram.ts";
import { planTemplates } from "../load/plans.ts";
import { SetupClient } from "../load/setup-client.ts";
import { inTurns } from "../rounds.ts";
import type { Cluster } from "../servers/cluster.ts";
import { cost, type Measured, type Workload } from "../workloads.ts";

const REQUESTS = 10_000;
const CONNECTIONS = 8;
const PLANS = { mix: "90 % get", set: "sets" } as const;

/** Restarts the server, and returns the time for its first requests and their p99, in ms. */
async function afterRestart(cluster: Cluster, plan: PlanName): Promise<number[]> {
  const plans = Array.from({ length: CONNECTIONS }, (_, connection) => planTemplates(plan, connection));
  const histogram = new LatencyHistogram();
  await cluster.end("stop");
  await cluster.startStopped();
  const startMs = performance.now();
  await Promise.all(
    plans.map(async (templates) => {
      const client = await SetupClient.connect(cluster.port);
      for (let i = 0; i < REQUESTS / CONNECTIONS; i++) {
        const sentMs = performance.now();
        await client.demand(templates[i % templates.length]!.frame, plan);
        histogram.record(Math.round((performance.now() - sentMs) * 1000));
      }
      await client.close();
    }),
  );
  return [performance.now() - startMs, histogram.percentileUs(0.99) / 1000];
}

async function measure(context: BenchContext): Promise<Measured> {
  const figures = await inTurns(context.options.subjects, context.options.rounds, async (name) => {
    const round: number[] = [];
    for (const plan of Object.keys(PLANS) as PlanName[]) {
      // Replaying a longer log would compile the code for writes, so each measurement has a new data directory.
      await using cluster = await context.startPrepared(name, { servers: 1 });
      round.push(...(await afterRestart(cluster, plan)));
    }
    return round;
  });
  const metrics = Object.values(PLANS).flatMap((name) => [cost(name, "ms"), cost(`${name}: p99`, "ms")]);
  return { metrics, figures };
}

/** What clients meet in a rolling restart: a server whose code is not compiled yet. */
export const FIRST_REQUESTS: Workload = {
  name: "first-requests",
  group: "memory",
  title: `the first 10,000 requests after a restart, ${CONNECTIONS} × 1`,
  run: measure,
};
