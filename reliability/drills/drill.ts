import type { Operator } from "./operator.ts";
import type { DrillSetup } from "./setup.ts";

export type { ConfigEntries, DrillSetup } from "./setup.ts";

/** What an operator does, written once for both products. */
export interface Drill extends DrillSetup {
  /** In lower case with hyphens. */
  readonly name: string;
  /** One sentence. */
  readonly summary: string;
  /** Part of the selection that `--quick` runs. It must need no namespaces, and give the same result on a busy machine. */
  readonly isQuick?: boolean;
  /** Whether the work of other drills can decide its result, so that none of them runs beside it. */
  readonly needsIdleMachine?: boolean;
  /** Whether one run needs the whole machine. The drill then runs alone, and on one product after the other. */
  readonly isCpuBound?: boolean;
  /** The commits that the drill passes to {@link Operator.use}. They are built before it starts. */
  readonly releases?: readonly string[];
  run(op: Operator): Promise<void>;
}
