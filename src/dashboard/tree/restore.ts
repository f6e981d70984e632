// Restores a znode or a subtree with the plan, the schedule and the writer of `menagerie undo`.

import { createHash } from "node:crypto";
import { checkParents } from "../../actions/undo/check-parents.ts";
import { checkUndo } from "../../actions/undo/check-undo.ts";
import { lastDeletion } from "../../actions/undo/last-deletion.ts";
import { addToPlan, dropReachedCounters, emptyPlan, type UndoPlan } from "../../actions/undo/undo-plan.ts";
import { scheduleUndo } from "../../actions/undo/undo-schedule.ts";
import { StalePlanError, UndoWriter } from "../../actions/undo/undo-writer.ts";
import { sendHistoryQuery } from "../../client/feed/send-history-query.ts";
import type { Client } from "../../client/index.ts";
import type { StepLine } from "../../protocol/history.ts";
import { CallRejectedError, failureOf } from "../failure.ts";
import { LIMITS } from "../limits.ts";
import { EXAMPLES_MAX, type Omission, type Pieces, type RestorePreview } from "../shared/api.ts";
import { withProgress } from "./with-progress.ts";
import { tooLarge } from "./writes.ts";

const COMPARED_BYTES = 128 * 1024;

interface Target {
  readonly path: string;
  readonly scope: "znode" | "subtree";
}

/** What a plan reverts: the operation of one txn, or all changes in a range. */
type Reverted = { readonly zxid: string } | { readonly from: string; readonly to: string };

/** Plans the undo of the operation `zxid`, the return to the zxid `from`, or else the undo of the path's last deletion. */
export async function* previewRestore(
  client: Client,
  {
    from,
    zxid,
    ...target
  }: Target & { readonly from?: string | undefined; readonly zxid?: string | undefined },
): AsyncIterable<RestorePreview> {
  if (zxid !== undefined) yield (await planRestore(client, target, { zxid })).preview;
  else if (from !== undefined) yield (await planRestore(client, target, { from, to: "now" })).preview;
  else {
    const deletion = await lastDeletion((query) => sendHistoryQuery(client, query), target.path);
    const { range } = (await planRestore(client, { ...target, scope: "znode" }, { zxid: deletion.zxid }))
      .plan;
    const { preview } = await planRestore(client, target, { from: range!.from, to: "now" });
    yield { ...preview, fromTime: deletion.time };
  }
}

/** Applies the plan that was previewed. It is computed again, so that the dashboard holds nothing between the calls. */
export async function* restore(
  client: Client,
  request: Target &
    Pick<RestorePreview, "from" | "to" | "fingerprint"> & { readonly zxid?: string | undefined },
): AsyncIterable<Pieces["restore"]> {
  const { from, to, zxid } = request;
  const { plan, preview } = await planRestore(client, request, zxid === undefined ? { from, to } : { zxid });
  if (preview.fingerprint !== request.fingerprint)
    throw new CallRejectedError(
      "CONFLICT",
      `${request.path} has changed since the preview. Nothing was restored.`,
    );
  const schedule = scheduleUndo(plan.steps, plan.counters);
  let writer: UndoWriter | undefined;
  const progress = withProgress(0, async (onProgress, signal) => {
    const txns = await checkUndo(client, schedule, signal);
    writer = new UndoWriter(client, signal, onProgress);
    await writer.verify(plan.steps);
    await writer.run(request.path, txns);
  });
  try {
    for await (const applied of progress) yield { applied, warnings: [] };
  } catch (error) {
    if (writer === undefined) throw error;
    const failure =
      error instanceof StalePlanError
        ? { code: "CONFLICT", message: `The restore stopped, because ${error.message}.` }
        : failureOf(error);
    if (failure === undefined) throw error;
    const made = `${writer.applied} of ${plan.steps.length} changes are confirmed. Repeat the restore to finish it.`;
    throw new CallRejectedError(failure.code, `${failure.message} ${made}`);
  }
  const warnings = writer!.failedRaises
    .slice(0, EXAMPLES_MAX)
    .map(
      ({ path }) =>
        `The sequence counter of ${path} could not be restored, so new sequential children may collide with old ones. Repeat the restore with all permissions on it`,
    );
  yield { applied: writer!.applied, warnings };
}

async function planRestore(
  client: Client,
  { path, scope }: Target,
  reverted: Reverted,
): Promise<{ plan: UndoPlan; preview: RestorePreview }> {
  const plan = emptyPlan();
  const counts = {
    create: 0,
    delete: 0,
    setData: 0,
    setACL: 0,
    conflict: 0,
    skipped: 0,
    hidden: 0,
    counter: 0,
  };
  const [omissions, notes]: [Omission[], string[]] = [[], []];
  const hash = createHash("sha256");
  let bytes = 0;
  const lines = sendHistoryQuery(client, {
    queryType: "undo",
    path,
    depth: scope === "znode" ? 0 : -1,
    ...reverted,
  });
  for await (const line of checkParents(lines, client)) {
    addToPlan(plan, line);
    if (line.type === "step") {
      counts[line.op]++;
      bytes += line.path.length + bytesOf(line);
      hash.update(JSON.stringify([line.op, line.path, line.before?.stat.mzxid, line.before?.stat.aversion]));
    } else if (line.type === "hidden") counts.hidden++;
    else if (line.type === "conflict" || line.type === "skipped") {
      if (counts[line.type]++ < EXAMPLES_MAX) omissions.push({ path: line.path, reason: line.reason });
    } else if (line.type === "note" && !("counter" in line)) notes.push(line.text);
    if (plan.steps.length > LIMITS.subtreeZnodesMax || bytes > LIMITS.subtreeBytesMax)
      throw tooLarge(path, "menagerie undo");
  }
  await dropReachedCounters(plan, client);
  counts.counter = plan.counters.size;
  const steps = plan.steps
    .slice(0, EXAMPLES_MAX)
    .map((step) =>
      scope === "znode" && bytesOf(step) <= COMPARED_BYTES ? step : { op: step.op, path: step.path },
    );
  const range = { from: plan.range!.from, fromTime: plan.range!.fromTime ?? null, to: plan.range!.to };
  return {
    plan,
    preview: { ...range, fingerprint: hash.digest("base64url"), counts, steps, omissions, notes },
  };
}

function bytesOf({ before, after }: StepLine): number {
  return (before?.stat.dataLength ?? 0) + (after?.stat.dataLength ?? 0);
}
