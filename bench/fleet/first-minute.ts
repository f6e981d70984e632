import { wait } from "../load/interval.ts";
import { LatencyHistogram } from "../load/latency-histogram.ts";
import { counted } from "../report.ts";
import { inTurns } from "../rounds.ts";
import { cost, type Workload } from "../workloads.ts";
import { FLUSH_DELAY_MS, Fleet } from "./fleet.ts";
import { TLS_FLEET } from "./reconnecting.ts";

const RATE = 3000;
const MINUTE_MS = 60_000;

/** No client waits for a warm-up after a restart, so every round has new processes and begins as soon as they serve. */
export const FIRST_MINUTE: Workload = {
  name: "first-minute",
  title: "the first minute after all members start",
  flushDelayMs: FLUSH_DELAY_MS,
  async run(context) {
    const { sessions = TLS_FLEET.sessions, rounds = 3 } = context.options.givenSizes;
    const figures = await inTurns(context.options.subjects, rounds, async (side) => {
      await context.enter(undefined);
      const fleet = await Fleet.of(context, side, { ...TLS_FLEET, sessions: 0 });
      const startedAt = performance.now();
      await fleet.grow(sessions);
      const connectMs = performance.now() - startedAt;
      // A cold server may close connections. That is a result here, whereas `measure` rejects it.
      const { failed, latenciesUs = [] } = await fleet.during({ rate: RATE }, () => wait(MINUTE_MS));
      const histogram = new LatencyHistogram();
      for (const microseconds of latenciesUs) histogram.record(microseconds);
      return [connectMs / 1000, ...[0.99, 0.5].map((share) => histogram.percentileUs(share) / 1000), failed];
    });
    const metrics = [
      cost("all sessions are connected", "s"),
      cost(`p99 of writes in the next minute, at ${counted(RATE)} requests a second`, "ms"),
      cost("their median", "ms"),
      { ...cost("failed", "requests"), isCount: true },
    ];
    return { metrics, figures, title: `a cold start with ${counted(sessions)} TLS sessions` };
  },
};
