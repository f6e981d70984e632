import type { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { until } from "../../support/until.ts";
import { loggedTxns } from "../support/apache-files.ts";

/**
 * Resolves when the logs of all members end with the same txn, so that the highest sid wins after a restart. A reply
 * only shows that a quorum has logged the txn.
 */
export async function untilLogsAreEqual({ members }: EnsembleProcesses): Promise<void> {
  const lastZxids = () => new Set(members.map(({ dataDir }) => loggedTxns(dataDir).at(-1)?.zxid));
  await until("every server has logged the last txn", () => lastZxids().size === 1, 30_000);
}
