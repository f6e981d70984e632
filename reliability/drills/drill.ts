import type { Operator } from "./operator.ts";
import type { DrillSetup } from "./setup.ts";

export type { ConfigEntries, DrillSetup } from "./setup.ts";

/** What an operator does, written once for both products. */
export interface Drill extends DrillSetup {
  /** In lower case with hyphens. */
  readonly name: string;
  /** One sentence. */
  readonly summary: string;
  /** Part of the selection that CI runs. It must need no namespaces, and give the same result on a busy machine. */
  readonly isQuick?: boolean;
  /** Whether one run needs the whole machine, so that the products run one after the other. */
  readonly isCpuBound?: boolean;
  /** The commits that the drill passes to {@link Operator.use}. They are built before it starts. */
  readonly releases?: readonly string[];
  run(op: Operator): Promise<void>;
}
