import { IN_FLIGHT_MAX, inParallel } from "../../base/concurrency.ts";
import { type Client, KeeperError } from "../../client/index.ts";
import { LIST_MANY } from "../../protocol/children-scan.ts";
import { counterOf, trailingSequence } from "../../protocol/counter-marker.ts";
import type { HistoryLine, PartNote, RangeLine, StepLine } from "../../protocol/history.ts";
import { ActionError, PostconditionError } from "../action-error.ts";
import { statOf } from "../sequence-counter.ts";
import { absence } from "../walk/paced-walk.ts";
import { checkParents } from "./check-parents.ts";
import { checkSize } from "./check-size.ts";
import { checkUndo } from "./check-undo.ts";
import { type Schedule, scheduleUndo, type UndoTxn } from "./undo-schedule.ts";
import { StalePlanError, txnsOf, UndoWriter } from "./undo-writer.ts";

export interface UndoPlan {
  readonly steps: readonly StepLine[];
  readonly counts: Readonly<Record<StepLine["op"] | "conflict" | "skipped" | "hidden", number>>;
  /** The old sequence counters that are lower now, by path. */
  readonly counters: ReadonlyMap<string, number>;
  readonly schedule: Schedule;
  readonly range: RangeLine | undefined;
  /** Set if the plan covers only a part of its operation: the subtree that has all of it. */
  readonly operationPath?: string | undefined;
  /** Whether only an administrator can undo that subtree. */
  readonly needsAdministrator?: boolean | undefined;
}

export interface UndoOptions {
  readonly signal: AbortSignal;
  /** Called between the checks and the first write. It may throw to stop the undo. */
  readonly confirm?: (txns: readonly UndoTxn[], warnings: readonly string[]) => Promise<void>;
  readonly onProgress: (applied: number) => void;
}

export interface UndoResult extends Pick<UndoWriter, "applied" | "failedRaises"> {
  /** The restored jobs that another client has already deleted again. */
  readonly consumed: readonly string[];
}

/** An undo has stopped after its checks, because of `cause`. */
export class UndoStoppedError extends Error {
  override readonly name = "UndoStoppedError";
  readonly progress: Pick<UndoWriter, "applied" | "hasWritten">;

  constructor(cause: unknown, { applied, hasWritten }: UndoWriter) {
    super(`the undo stopped after ${applied} changes`, { cause });
    this.progress = { applied, hasWritten };
  }
}

/** Turns the result of an undo query into a plan. Without a client it is not compared with a server. */
export async function planUndo(
  client: Client | undefined,
  lines: AsyncIterable<HistoryLine>,
  onLine: (line: HistoryLine) => void,
  isOperation = false,
): Promise<UndoPlan> {
  const steps = [] as StepLine[];
  const counters = new Map<string, number>();
  const counts = { create: 0, delete: 0, setData: 0, setACL: 0, conflict: 0, skipped: 0, hidden: 0 };
  let range: RangeLine | undefined;
  let part: PartNote | undefined;
  for await (const line of client ? checkParents(lines, client, isOperation) : lines) {
    if (line.type === "step") steps.push(line);
    const kind = line.type === "step" ? line.op : line.type;
    if (kind in counts) counts[kind as keyof typeof counts]++;
    if (line.type === "range") range = line;
    if ("operationPath" in line) part = line;
    // Several picked deletions may each have removed the znode, with another counter.
    if ("counter" in line) counters.set(line.path, Math.max(line.counter, counters.get(line.path) ?? 0));
    else onLine(line);
  }
  const created = new Set(steps.filter(({ op }) => op === "create").map(({ path }) => path));
  await inParallel(
    [...counters],
    async ([path, counter]) => {
      if (client === undefined || created.has(path)) return;
      const stat = await statOf(client, path);
      if (stat === null || counterOf(stat) >= counter) counters.delete(path);
    },
    IN_FLIGHT_MAX,
  );
  const { operationPath, needsAdministrator } = part ?? {};
  const schedule = scheduleUndo(steps, counters);
  return { steps, counts, counters, schedule, range, operationPath, needsAdministrator };
}

/** Makes the checks of {@link applyUndo}, and changes no znode. `rejection` is the code with which it would fail. */
export async function dryRunUndo(
  client: Client,
  { steps, schedule }: UndoPlan,
  signal: AbortSignal,
): Promise<{ readonly warnings: readonly string[]; readonly rejection?: string | undefined }> {
  try {
    const txns = txnsOf(schedule, client);
    await checkSize(client, txns, signal);
    const warnings = await checkUndo(client, txns, signal);
    await new UndoWriter(client, signal, () => {}).verify(steps);
    return { warnings };
  } catch (error) {
    const isStale = error instanceof StalePlanError;
    if (!(isStale || error instanceof ActionError || error instanceof KeeperError)) throw error;
    const warnings = [`The undo would be rejected: ${error.message}`];
    return { warnings, rejection: isStale ? "CONFLICT" : error.code };
  }
}

/**
 * Checks a plan for the subtree at `root`, and writes it.
 * @throws {@link ActionError} or KeeperError if it would stop midway. Nothing has been changed then.
 * @throws {@link UndoStoppedError}
 */
export async function applyUndo(
  client: Client,
  root: string,
  { steps, schedule }: UndoPlan,
  { signal, confirm, onProgress }: UndoOptions,
): Promise<UndoResult> {
  const txns = txnsOf(schedule, client);
  const check = async (): Promise<string[]> => {
    await checkSize(client, txns, signal);
    // One txn is atomic, so the server's own check is enough.
    return checkUndo(client, txns.length > 1 ? txns : [], signal);
  };
  const warnings = await check().catch((error: unknown) => {
    if (!(error instanceof ActionError)) throw error;
    throw new ActionError(`${error.message}. Nothing was changed.`, error.code);
  });
  await confirm?.(txns, warnings);
  const writer = new UndoWriter(client, signal, onProgress);
  try {
    await writer.verify(steps);
    await writer.run(root, txns);
    const consumed = txns.length > 1 ? await checkResult(client, steps) : [];
    return { applied: writer.applied, failedRaises: writer.failedRaises, consumed };
  } catch (error) {
    throw new UndoStoppedError(error, writer);
  }
}

/**
 * The client that deleted the znodes may still be running. Newer values are the applications' own, and the server may
 * reap containers and TTL znodes at any time, and a worker may consume a restored job, so none of these is a failure.
 * Resolves with the consumed jobs.
 */
async function checkResult(client: Client, steps: readonly StepLine[]): Promise<string[]> {
  const lasting = steps.filter(({ after }) => after?.mode === "persistent");
  const created = new Set(lasting.flatMap(({ op, path }) => (op === "create" ? path : [])));
  const changed = new Set(lasting.map(({ path }) => path)).difference(created);
  await client.sync("/");
  // One request lists many znodes. A znode that has existed all along may have far more children than the plan has steps.
  const lists = await client[LIST_MANY]([...created]);
  const isGone = await inParallel(
    changed,
    async (path) => (await client.exists(path).catch(absence)) === null,
    IN_FLIGHT_MAX,
  );
  const missing = [
    ...[...created].filter((_, at) => !lists[at]!.isOk && absence(lists[at]!.error) === "NONODE"),
    ...[...changed].filter((_, at) => isGone[at]),
  ];
  const isJob = (path: string): boolean =>
    path.split("/").some((name) => trailingSequence(name) !== undefined);
  if (!missing.every(isJob)) throw new PostconditionError(missing, "deleted");
  return missing;
}
