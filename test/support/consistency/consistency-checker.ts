import type { ServerTree } from "../data/server-tree.ts";
import { createdZnodes, invented, multis, refusedWrites, sequenceNumbers } from "./checks-nodes.ts";
import { oneOrder, sessionOrder } from "./checks-order.ts";
import { reads } from "./checks-reads.ts";
import { ephemerals, equalTrees } from "./checks-servers.ts";
import { chains } from "./checks-versions.ts";
import { indexHistory } from "./operation-index.ts";
import type { OperationLog } from "./operation-log.ts";

/** The state after a workload has stopped. */
export interface Evidence {
  readonly history: Pick<OperationLog, "writes" | "reads">;
  /** By server, after a sync. */
  readonly trees: ReadonlyMap<number, ServerTree>;
  /** The hex ids of the live sessions. */
  readonly liveSessions: ReadonlySet<string>;
}

const CHECKS = {
  createdZnodes,
  refusedWrites,
  invented,
  multis,
  sequenceNumbers,
  chains,
  sessionOrder,
  oneOrder,
  reads,
};

/**
 * Returns the violations of these guarantees: every acknowledged write is on every server unless superseded, no
 * rejected write is, all servers have the same tree, zxid order matches session order and real time, no version has two
 * writers, sequence numbers are unique, and ephemerals belong to live sessions.
 */
export function checkHistory(evidence: Evidence): string[] {
  return Object.values(findingsByCheck(evidence)).flat();
}

/** The findings of {@link checkHistory}, by the name of the check. */
export function findingsByCheck({ history, trees, liveSessions }: Evidence): Record<string, string[]> {
  const [first] = trees.values();
  if (first === undefined) return { equalTrees: ["no server was read"] };
  const index = indexHistory(history, first);
  return {
    equalTrees: [...equalTrees(trees)],
    ephemerals: [...ephemerals(index, liveSessions)],
    ...Object.fromEntries(Object.entries(CHECKS).map(([name, check]) => [name, [...check(index)]])),
  };
}
