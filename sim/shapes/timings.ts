import type { Rng } from "../../src/base/ports.ts";
import type { Config } from "../../src/config/config.ts";

/** Pairs of `tickTime` and `syncLimit`. One is frequent, because only members that agree extend their leases. */
const TIMINGS = [
  [400, 7],
  [400, 7],
  [400, 7],
  [400, 3],
  [200, 5],
] as const;

/** Gives a starting member one of several timings, as during a rolling change. */
export function randomTiming(config: Config, rng: Rng): Config {
  const [tickTimeMs, syncLimitTicks] = TIMINGS[rng.below(TIMINGS.length)]!;
  return {
    ...config,
    sessions: { ...config.sessions, tickTimeMs },
    ensemble: { ...config.ensemble, syncLimitTicks },
  };
}
