import type { Rng } from "../../src/base/ports.ts";
import type { Config } from "../../src/config/config.ts";

/** One list is frequent. The others contradict it, or name an unknown server, as during a rolling change. */
const LISTS = [[1, 2], [1, 2], [1, 2], [1], [3, 99], []];

/** Gives a starting member one of several lists of `preferredLeaders`. */
export function randomPreference(config: Config, rng: Rng): Config {
  return { ...config, ensemble: { ...config.ensemble, preferredLeaders: LISTS[rng.below(LISTS.length)]! } };
}
