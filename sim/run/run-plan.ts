import { createPrng } from "../../src/base/prng.ts";
import { TREE_BYTES_MAX } from "../fill-memory.ts";
import { type Mode, type ModeName, modeOf, modeSettings } from "../modes/mode.ts";
import { type Shape, type ShapeName, shapeOf } from "../shapes/shape.ts";

/** Short enough that some intervals end by the timer, and long enough that others end by the size of the log. */
const SNAPSHOT_MIN_INTERVAL_MS = 3000;

/**
 * A leader of Apache learners steps down when its epoch is used up. The requests that queue during the election would use
 * up a shorter epoch at once, so that the elections would never end.
 */
const FOREIGN_COUNTER_MAX = 60;

/** The options of a run that decide its mode and shape. `EnsembleRunOptions` explains them. */
interface PlanOptions {
  readonly seed: number;
  readonly servers?: number;
  readonly shape?: ShapeName;
  readonly mode?: ModeName;
  readonly bug?: { readonly mode?: ModeName; readonly ignoredSettings?: RegExp };
  readonly isForeign?: boolean;
  readonly hasLogDirectory?: boolean;
  readonly hasSnapshotInterval?: boolean;
  readonly hasMemoryLimit?: boolean;
}

/** Chooses the mode and the shape of a run. The seed decides whatever the options leave open. */
export function planOf(options: PlanOptions): { readonly mode: Mode; readonly shape: Shape } {
  const { seed, bug, servers = 3, hasLogDirectory = false } = options;
  // The oracle needs two voters, so a seed does not choose it if another layout was requested.
  const isOracleUnfit = modeOf(seed).name === "oracle" && (options.shape !== undefined || servers !== 3);
  const isCongestedUnfit = modeOf(seed).name === "congested" && options.shape !== undefined;
  const isPlain = bug !== undefined || options.isForeign === true || isOracleUnfit || isCongestedUnfit;
  const chosen = modeOf(seed, options.mode ?? bug?.mode ?? (isPlain ? "plain" : undefined));
  const electsAtRollover = options.isForeign === true && chosen.counterMax !== undefined;
  const mode = electsAtRollover ? { ...chosen, counterMax: FOREIGN_COUNTER_MAX } : chosen;
  const shape = shapeFor(mode.name, options);
  const settings = modeSettings(mode).filter((line) => !bug?.ignoredSettings?.test(line));
  if (options.hasSnapshotInterval) settings.push(`snapshot.minInterval=${SNAPSHOT_MIN_INTERVAL_MS}`);
  if (keepsHistory(seed)) settings.push("history.keep=7d");
  if (options.hasMemoryLimit) settings.push(`treeMemoryLimit=${TREE_BYTES_MAX}`);
  return { mode, shape: { ...shape, settings, hasLogDirectory } };
}

/** In these runs, a learner that the quorum does not need gets the log where the others send it a snapshot. */
export function keepsHistory(seed: number): boolean {
  return createPrng(seed * 13 + 1).below(2) === 0;
}

function shapeFor(mode: ModeName, { seed, servers = 3, shape }: PlanOptions): Shape {
  if (mode === "oracle") return { ...shapeOf(seed, 2, "plain"), operator: "none" };
  if (mode !== "congested") return shapeOf(seed, servers, shape);
  // Its clients are checked in a period without any change of leader, which a reconfig could cause.
  return {
    ...shapeOf(seed, servers, shape ?? (seed % 2 === 0 ? "masters" : "plain")),
    spares: [],
    operator: "none",
  };
}
