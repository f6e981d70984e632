import type { ServerProcess } from "../../support/servers/server-process.ts";
import { until } from "../../support/until.ts";

export type SyncMode = "DIFF" | "TRUNC" | "SNAP";

/** The log line in which a learner, Apache's or ours, reports its sync mode. The last one counts. */
const WORDS: readonly (readonly [SyncMode, RegExp])[] = [
  ["DIFF", /Getting a diff from the leader|leader \d+ sends DIFF/],
  ["TRUNC", /Truncating log to get in sync with the leader|leader \d+ sends TRUNC/],
  ["SNAP", /Getting a snapshot from leader|leader \d+ sends SNAP/],
];

/** Starts a member and returns how the leader synchronised it. */
export async function syncModeOf(learner: ServerProcess, start: () => Promise<void>): Promise<SyncMode> {
  const before = learner.log().length;
  await start();
  // Our log is written in the background.
  if (learner.kind === "menagerie")
    await until("it logs that it serves", () => learner.log().includes("serving clients:", before), 20_000);
  let last: SyncMode | undefined;
  const output = learner.log().slice(before);
  for (const line of output.split("\n")) {
    for (const [mode, args] of WORDS) if (args.test(line)) last = mode;
  }
  if (last === undefined)
    throw new Error(`server ${learner.sid} says nothing of a synchronisation\n${output}`);
  return last;
}
