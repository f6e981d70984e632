import { deniedByRule, type ReadPolicy } from "../../core/access/read-policy.ts";
import {
  HistoryError,
  type HistoryLine,
  type HistoryQuery,
  MAY_BE_ONLY_COPY,
  PARENT_GONE,
} from "../../protocol/history.ts";
import { CONFIG_PATH } from "../../protocol/path.ts";
import { epochOf, ZXID_ZERO, type Zxid, zxidText } from "../../protocol/zxid.ts";
import type { FindActor } from "../actor-journal.ts";
import { InvalidQueryError } from "../history-errors.ts";
import type { HistoryReader } from "../history-reader.ts";
import { isInScope, type Scope } from "../history-types.ts";
import { parsePointInTime } from "../point-in-time.ts";
import type { Archive } from "../replay/archive.ts";
import { resolveClockJumps } from "../replay/clock-crossings.ts";
import { rejectFuture, rejectUnused, zxidAtTime } from "../replay/reach.ts";
import { heldFor } from "../replay/replay.ts";
import { ChangeList } from "./changes.ts";
import { checkQuery } from "./check-query.ts";
import { type Focus, focusOnOperation } from "./focus.ts";
import { GrantedHistory } from "./granted-history.ts";
import { HistoricalAccess } from "./historical-access.ts";
import { widerPathOf } from "./logged-operation.ts";
import { changedByOthers, operationOf } from "./operation.ts";
import { CHANGED_PATHS_MAX, focusOnDifferences, focusOnUndo } from "./period.ts";
import type { QueryContext } from "./query-context.ts";
import { QueryTurns } from "./query-turns.ts";
import { subtreeOfOtherDeletes } from "./recursive-delete.ts";
import { differenceLines, stateLines } from "./states.ts";
import { undoLines } from "./undo.ts";

/** Where a query runs, and for whom. */
export interface QueryOptions {
  readonly reader: HistoryReader;
  /** Absent for a caller that reads the files directly, and so is not subject to ACLs. */
  readonly viewer?: ReadPolicy | undefined;
  /** Whether the viewer has only the history that rules with `history=` grant it. */
  readonly isGranted?: boolean;
  readonly findActor: FindActor;
  readonly nowMs: number;
  readonly nextTurn: () => Promise<void>;
  /** The most memory for all copies of the subtree together. By default there is no limit. */
  readonly bytesMax?: number;
  /** With 0, every query of a period loads its whole subtree. The results are the same. */
  readonly changedPathsMax?: number;
}

/** How many copies of its subtree each kind of query holds. */
const COPIES = { changes: 1, state: 1, diff: 2, undo: 3 };

/** Runs a history query. Every interface goes through this function. @throws HistoryError, DiskError */
export async function* runQuery(provided: HistoryQuery, options: QueryOptions): AsyncGenerator<HistoryLine> {
  const query = checkQuery(provided);
  const {
    queryType,
    path,
    dataBytesMax,
    depth = queryType === "diff" || queryType === "undo" ? -1 : 0,
  } = query;
  const {
    reader,
    viewer,
    isGranted = false,
    findActor,
    nowMs,
    nextTurn,
    bytesMax = Infinity,
    changedPathsMax = CHANGED_PATHS_MAX,
  } = options;
  viewer?.countRequest("history", path);
  if (viewer?.rulesAllow(path) === false) throw new HistoryError("NOAUTH", deniedByRule(path));
  const grant = viewer && isGranted ? new GrantedHistory(viewer, path) : undefined;
  const archive = await reader.open(Math.floor(bytesMax / COPIES[queryType]));
  const notes: string[] = [];
  const scope: Scope = { path, depth: depth < 0 ? Infinity : depth };
  let { from, to } = await rangeOf(query, scope, archive, nowMs, notes);
  grant?.rejectBefore(to);
  let focus: Focus | undefined;
  const planNotes: HistoryLine[] = [];
  if (query.zxid !== undefined) {
    const operation = await operationOf(archive, to, query.extent === "txn");
    const { first, last, txns, changed } = operation;
    const operationPath = changed && widerPathOf(changed, scope);
    if (operationPath !== undefined) {
      const needsAdministrator =
        (isGranted && viewer?.access.historyStart(operationPath) === undefined) || undefined;
      const step = needsAdministrator ? "ask an administrator to undo" : "undo";
      const text = `The plan reverts only a part of the operation. To revert all of it, ${step} ${zxidText(to)} for the subtree ${operationPath}`;
      planNotes.push({
        type: "note",
        text,
        operationPath,
        ...(needsAdministrator && { needsAdministrator }),
      });
    } else if (txns > 1) {
      const text = `${zxidText(to)} is one of ${txns} txns of one operation, from ${zxidText(first)} to ${zxidText(last)}. The plan reverts them together`;
      planNotes.push({ type: "note", text });
    }
    const rest = operation.isInferred && (await subtreeOfOtherDeletes(archive, to, operation, scope));
    if (rest) {
      const text = `The same session deleted other znodes in ${rest} just before or afterwards. This plan does not restore them`;
      planNotes.push({ type: "note", text });
    }
    from = (first - 1) as Zxid;
    to = last;
    const shared = await changedByOthers(archive, operation);
    if (changed?.areSubtrees && [...shared].some((each) => isInScope(scope, each)))
      planNotes.push({ type: "note", text: SHARED_NOTE });
    focus = changed && focusOnOperation(scope, changed, changed.areSubtrees ? new Set() : shared);
  }
  if (grant !== undefined) {
    await grant.loadEndedRules(archive, Math.min(from, to) as Zxid);
    if (queryType === "changes") from = Math.max(from, grant.start) as Zxid;
    grant.rejectBefore(Math.min(from, to));
  }
  const access = await HistoricalAccess.of(viewer, archive, scope, Math.min(from, to) as Zxid, grant);
  const context: QueryContext = {
    archive,
    scope,
    access,
    dataBytesMax,
    changedPathsMax,
    turns: new QueryTurns(nextTurn),
  };
  if (queryType === "changes")
    yield* new ChangeList(context, findActor, to, query.detail === "brief").lines(from, query.last);
  else {
    if (queryType === "state") yield* stateLines(context, to);
    else if (queryType === "diff") {
      focus = await focusOnDifferences(context, from, to);
      yield* differenceLines({ ...context, focus }, from, to);
    } else {
      if (query.zxid === undefined) focus = await focusOnUndo(context, from);
      yield* withNotes(undoLines({ ...context, focus }, from, to), planNotes);
    }
    yield { type: "range", from: zxidText(from), to: zxidText(to) };
  }
  for (const text of notes) yield { type: "note", text };
  yield* notesAboutFuture(query, nowMs);
  if (path === CONFIG_PATH) yield { type: "note", text: CONFIG_NOTE };
  if (viewer === undefined && Math.max(from, to) === archive.present) yield* notesAboutEnd(archive);
}

/** The notes describe an operation, so they are only for a viewer who may read a part of it. */
async function* withNotes(
  plan: AsyncIterable<HistoryLine>,
  notes: readonly HistoryLine[],
): AsyncGenerator<HistoryLine> {
  let seesPart = false;
  for await (const line of plan) {
    seesPart ||=
      line.type === "step" ||
      (line.type === "conflict" && [MAY_BE_ONLY_COPY, PARENT_GONE].includes(line.reason));
    yield line;
  }
  if (seesPart) yield* notes;
}

const SHARED_NOTE =
  "Other clients changed these znodes during the operation. The plan restores the state before it, without those changes";
const CONFIG_NOTE = "A server also rewrites this znode from its configuration file. No log records that";

async function rangeOf(
  query: HistoryQuery,
  scope: Scope,
  archive: Archive,
  nowMs: number,
  notes: string[],
): Promise<{ from: Zxid; to: Zxid }> {
  const { queryType, at, zxid } = query;
  const resolve = async (text: string, side: "start" | "end"): Promise<Zxid> => {
    const point = text === "now" ? { zxid: archive.present } : parsePointInTime(text, nowMs);
    if ("timeMs" in point) {
      if (zxid !== undefined)
        throw new InvalidQueryError(`"${zxid}" is not a zxid. To undo what came after a time, use "from"`);
      // A list reports its own gaps, so it may begin at a time for which there is no data.
      const isList = queryType === "changes";
      const acceptsGap = isList && side === "start";
      const first = await zxidAtTime(archive, point.timeMs, acceptsGap, heldFor(scope, true), nowMs);
      // A list changes nothing and shows every time, so it can cover all readings of an ambiguous one.
      const widest = isList ? (side === "start" ? "first" : "last") : undefined;
      const resolved = await resolveClockJumps(archive, { timeMs: point.timeMs, nowMs, first }, widest);
      if (resolved.note !== undefined) notes.push(resolved.note);
      return resolved.zxid;
    }
    rejectFuture(archive, point.zxid);
    if (queryType !== "changes") await rejectUnused(archive, point.zxid);
    return point.zxid;
  };
  const to = await resolve(zxid ?? at ?? query.to ?? "now", "end");
  if (queryType === "state") return { from: to, to };
  if (zxid !== undefined) return { from: (to - 1) as Zxid, to };
  const from = query.from === undefined ? ZXID_ZERO : await resolve(query.from, "start");
  if (from <= to || queryType === "diff") return { from, to };
  throw new InvalidQueryError(
    `"from" (${zxidText(from)}) is later than "to" (${zxidText(to)}). Exchange them`,
  );
}

function* notesAboutFuture({ at, from, to }: HistoryQuery, nowMs: number): Generator<HistoryLine> {
  for (const text of [at, from, to]) {
    const point = parsePointInTime(text ?? "now", nowMs);
    if (!("timeMs" in point) || point.timeMs <= nowMs) continue;
    const time = new Date(point.timeMs).toISOString();
    yield { type: "note", text: `${time} is in the future. Check the date and the time zone` };
  }
}

/** Without a server, nobody can confirm where the committed txns end. */
async function* notesAboutEnd(archive: Archive): AsyncGenerator<HistoryLine> {
  const newest = archive.logs.at(-1);
  const segment = newest && (await archive.segmentsOf(newest)).at(-1);
  if (newest !== undefined && segment?.isFollowed !== false) {
    const text = `${newest.name} cannot be read beyond offset ${segment?.end ?? 0}: it is being written, cut off or damaged. Later changes are unknown`;
    yield { type: "note", text };
  }
  if (epochOf(archive.present) > 0) {
    yield {
      type: "note",
      text: "These are the files of one member of an ensemble. Its last txns may never have been committed",
    };
  }
}
