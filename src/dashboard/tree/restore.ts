// Restores a znode or a subtree with the action of `menagerie undo`.

import { createHash } from "node:crypto";
import { notesAboutJobs } from "../../actions/undo/job-notes.ts";
import type { SendQuery } from "../../actions/undo/last-deletion.ts";
import { chosenPlan, type UndoChoice } from "../../actions/undo/session-deletion.ts";
import { applyUndo, dryRunUndo, planUndo, type UndoPlan, UndoStoppedError } from "../../actions/undo/undo.ts";
import { keepingAcls, undoExposure } from "../../actions/undo/undo-exposure.ts";
import type { Raise } from "../../actions/undo/undo-schedule.ts";
import { StalePlanError } from "../../actions/undo/undo-writer.ts";
import type { Client } from "../../client/index.ts";
import { HistoryError, type HistoryLine, type StepLine } from "../../protocol/history.ts";
import { CallRejectedError, failureOf } from "../failure.ts";
import { LIMITS } from "../limits.ts";
import { EXAMPLES_MAX, type Omission, type Pieces, type RestorePreview } from "../shared/api.ts";
import { REVERT_IN_HISTORY } from "../shared/page-import.ts";
import { queriesOf, type Work } from "../work.ts";
import { chosenDeletion, type Picks } from "./restore-choices.ts";
import { withProgress } from "./with-progress.ts";
import { tooLarge } from "./writes.ts";

const COMPARED_BYTES = 128 * 1024;

interface Target extends Picks {
  readonly path: string;
  readonly scope: "znode" | "subtree";
  /** Keeps the present ACL of a znode whose old one allows more. */
  readonly keepAcls?: boolean | undefined;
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
  work: Work = {},
): AsyncIterable<RestorePreview> {
  const sendQuery = queriesOf(client, work);
  const isDeletion = (zxid ?? from) === undefined;
  const deletion = isDeletion ? await chosenDeletion(sendQuery, target) : undefined;
  if (isDeletion && deletion === undefined)
    throw new CallRejectedError("BADARGUMENTS", "A restore needs one of from, zxid and asOf.");
  const reverted =
    zxid === undefined ? { from: deletion?.from ?? from!, to: deletion?.to ?? "now" } : { zxid };
  const { plan, preview } = await planWhole(client, sendQuery, target, reverted, deletion);
  work.report?.("Checking the plan");
  const { warnings } = await dryRunUndo(client, plan, work.signal ?? new AbortController().signal);
  yield {
    ...preview,
    fromTime: deletion?.time ?? preview.fromTime,
    notes: [
      ...(deletion?.notes ?? []),
      ...preview.notes,
      ...notesAboutJobs(plan.steps, from !== undefined),
      ...warnings,
    ],
  };
}

/** Applies the plan that was previewed. It is computed again, so that the dashboard holds nothing between the calls. */
export async function* restore(
  client: Client,
  request: Target &
    Pick<RestorePreview, "from" | "to" | "fingerprint"> & {
      readonly zxid?: string | undefined;
      readonly widenAcls?: boolean | undefined;
    },
  work: Work = {},
): AsyncIterable<Pieces["restore"]> {
  const sendQuery = queriesOf(client, work);
  const { from, to, zxid } = request;
  const deletion = await chosenDeletion(sendQuery, request);
  const { root, plan, preview } = await planWhole(
    client,
    sendQuery,
    request,
    zxid === undefined ? { from, to } : { zxid },
    deletion,
  );
  if (preview.fingerprint !== request.fingerprint)
    throw new CallRejectedError(
      "CONFLICT",
      `${request.path} has changed since the preview. Nothing was restored.`,
    );
  if (preview.widening !== undefined && !request.widenAcls)
    throw new CallRejectedError("CONFLICT", `${preview.widening}. Nothing was restored.`);
  work.report?.("Checking the plan");
  let failedRaises: readonly Raise[] = [];
  const progress = withProgress(
    0,
    async (onProgress, signal) => {
      ({ failedRaises } = await applyUndo(client, root, plan, { signal, onProgress }));
    },
    work,
  );
  try {
    for await (const applied of progress) yield { applied, warnings: [] };
  } catch (error) {
    if (!(error instanceof UndoStoppedError)) throw error;
    const failure =
      error.cause instanceof StalePlanError
        ? { code: "CONFLICT", message: `The restore stopped, because ${error.cause.message}.` }
        : failureOf(error.cause);
    if (failure === undefined) throw error.cause;
    const made = `${error.progress.applied} of ${plan.steps.length} changes are confirmed. Repeat the restore to finish it.`;
    const revert = error.progress.hasWritten ? ` ${REVERT_IN_HISTORY}` : "";
    throw new CallRejectedError(failure.code, `${failure.message} ${made}${revert}`);
  }
  const warnings = failedRaises
    .slice(0, EXAMPLES_MAX)
    .map(
      ({ path }) =>
        `The sequence counter of ${path} could not be restored, so new sequential children may collide with old ones. Repeat the restore with all permissions on it`,
    );
  yield { applied: plan.steps.length, warnings };
}

interface Planned {
  /** The subtree that the plan covers. */
  readonly root: string;
  readonly plan: UndoPlan;
  readonly preview: RestorePreview;
}

/** Plans the whole of an operation, even if it reaches beyond the path that the visitor is looking at. */
async function planWhole(
  client: Client,
  sendQuery: SendQuery,
  target: Target,
  reverted: Reverted,
  choice: UndoChoice | undefined,
): Promise<Planned> {
  const part = await planRestore(client, sendQuery, target, reverted, choice);
  const path = part.plan.operationPath;
  if (path === undefined) return part;
  try {
    const whole = await planRestore(client, sendQuery, { ...target, path, scope: "subtree" }, reverted);
    const note = `The operation has also changed znodes outside ${target.path}, and the plan includes them`;
    return { ...whole, preview: { ...whole.preview, notes: [note, ...whole.preview.notes] } };
  } catch (error) {
    // A visitor who may not read the wider subtree gets the part, whose notes say what it leaves.
    if (error instanceof HistoryError && error.code === "NOAUTH") return part;
    throw error;
  }
}

async function planRestore(
  client: Client,
  sendQuery: SendQuery,
  { path, scope, keepAcls }: Target,
  reverted: Reverted,
  choice: UndoChoice = { notes: [] },
): Promise<Planned> {
  const omissions: Omission[] = [];
  const notes: string[] = [];
  const hash = createHash("sha256");
  const listed = { conflict: 0, skipped: 0 };
  let size = 0;
  let bytes = 0;
  const lines = chosenPlan(
    sendQuery,
    {
      queryType: "undo",
      path,
      depth: scope === "znode" ? 0 : -1,
      ...reverted,
    },
    choice,
  );
  const onLine = (line: HistoryLine): void => {
    if (line.type === "step") {
      size++;
      bytes += line.path.length + bytesOf(line);
      hash.update(JSON.stringify([line.op, line.path, line.before?.stat.mzxid, line.before?.stat.aversion]));
    } else if (line.type === "conflict" || line.type === "skipped") {
      if (listed[line.type]++ < EXAMPLES_MAX) omissions.push({ path: line.path, reason: line.reason });
    } else if (line.type === "note") notes.push(line.text);
    if (size > LIMITS.subtreeZnodesMax || bytes > LIMITS.subtreeBytesMax)
      throw tooLarge(path, "menagerie undo");
  };
  const plan = await planUndo(client, keepAcls ? keepingAcls(lines) : lines, onLine, "zxid" in reverted);
  const deletes = plan.steps.filter(({ op }) => op === "delete");
  const others = plan.steps.filter(({ op }) => op !== "delete");
  // Deletes come first, but leave room for the other half of a move.
  const steps = [...deletes.slice(0, Math.max(EXAMPLES_MAX / 2, EXAMPLES_MAX - others.length)), ...others]
    .slice(0, EXAMPLES_MAX)
    .map((step) =>
      scope === "znode" && bytesOf(step) <= COMPARED_BYTES ? step : { op: step.op, path: step.path },
    );
  const widening = await undoExposure(client, plan, sendQuery);
  // A confirmation holds only for what the preview has said.
  hash.update(widening ?? "");
  const range = { from: plan.range!.from, fromTime: plan.range!.fromTime ?? null, to: plan.range!.to };
  const summary = { counts: { ...plan.counts, counter: plan.counters.size }, steps, omissions, notes };
  return {
    root: path,
    plan,
    preview: { ...range, fingerprint: hash.digest("base64url"), ...summary, widening },
  };
}

function bytesOf({ before, after }: StepLine): number {
  return (before?.stat.dataLength ?? 0) + (after?.stat.dataLength ?? 0);
}
