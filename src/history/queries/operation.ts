import { markedCounter } from "../../protocol/counter-marker.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { MARKER_CHECKS, MARKER_INTERVAL_MS, type OperationMarker } from "../../protocol/operation-marker.ts";
import { parentOf } from "../../protocol/path.ts";
import type { TxnBody } from "../../protocol/txn.ts";
import { ZXID_ZERO, type Zxid, zxidText } from "../../protocol/zxid.ts";
import type { LogRecord } from "../../storage/log/log-format.ts";
import { timeOf } from "../../storage/log/log-format.ts";
import { HistoryUnavailableError } from "../history-errors.ts";
import { isInScope, type Scope } from "../history-types.ts";
import type { Segment } from "../index/log-index.ts";
import { txnIn } from "../index/read-records.ts";
import type { Archive } from "../replay/archive.ts";
import { recordOf } from "../replay/reach.ts";

/** Txns of one session do not belong together across a longer pause, unless a marker says so. */
const PAUSE_MS = 3 * MARKER_INTERVAL_MS;
/** The same within a marked operation, which may have waited for an election. */
const MARKED_PAUSE_MS = 120_000;
/** The most paths of a marked operation that a query holds. */
const PATHS_MAX = 250_000;
/** Bounds the search behind a session that does nothing but delete, such as the consumer of a queue. */
const UNRELATED_TXNS_MAX = 10_000;

/** The txns that one call of a client has made. */
export interface LoggedOperation {
  readonly first: Zxid;
  readonly last: Zxid;
  /** How many of its txns change znodes. */
  readonly txns: number;
  /** Undefined if its txn does not list its paths. */
  readonly changed: Changed | undefined;
}

/** The znodes that an operation has changed. */
export interface Changed {
  readonly paths: ReadonlySet<string>;
  /** Whether each path stands for its whole subtree. */
  readonly areSubtrees: boolean;
  /** True if it has only set their data. */
  readonly isDataOnly?: boolean;
  /** Those that it has deleted, and has not created too. It is absent for a recursive delete. */
  readonly removed?: ReadonlySet<string>;
}

/** The smallest subtree that has a scope and all changes of an operation. Undefined if the scope has them all. */
export function widerPathOf({ paths }: Changed, scope: Scope): string | undefined {
  const outside = [...paths].filter((path) => !isInScope(scope, path) && markedCounter(path) === undefined);
  return outside.length === 0 ? undefined : commonAncestor([scope.path, ...outside]);
}

/** Whether a path is one of them. */
export function isChangedBy({ paths, areSubtrees }: Changed, path: string): boolean {
  if (!areSubtrees) return paths.has(path);
  // The usual case, whose cost must not grow with the square of the depth.
  if (paths.size === 1) return isInScope({ path: paths.values().next().value!, depth: Infinity }, path);
  for (let at: string | undefined = path; at !== undefined; at = parentOf(at)) if (paths.has(at)) return true;
  return false;
}

interface PathChange {
  readonly path: string;
  /** 1 for a create, -1 for a delete, and otherwise 0. */
  readonly growth: number;
}

const GROWTH: Readonly<Record<number, number>> = {
  [OpCode.create]: 1,
  [OpCode.create2]: 1,
  [OpCode.createContainer]: 1,
  [OpCode.createTTL]: 1,
  [OpCode.delete]: -1,
};

interface Txn {
  readonly zxid: Zxid;
  readonly timeMs: number;
  readonly body: TxnBody;
}

/**
 * The operation that a txn belongs to: one that its client has marked, a recursive delete by any client, or only the txn.
 * @throws HistoryUnavailableError if the txn is not in the log, or its operation cannot be undone as a whole
 */
export async function operationOf(archive: Archive, zxid: Zxid, isSingle: boolean): Promise<LoggedOperation> {
  const record = await recordOf(archive, zxid);
  if (record === undefined) throw new HistoryUnavailableError(`The log has no txn ${zxidText(zxid)}`);
  const { body } = txnOf(record);
  const paths = listedPaths(body);
  const changes = new ChangedPaths();
  changes.add(changesOf(body));
  const single = {
    first: zxid,
    last: zxid,
    txns: 1,
    changed: paths && { ...changes.result(), paths: new Set(paths), isDataOnly: setsOnlyData(body) },
  };
  if (isSingle || pathsOf(body).length === 0) return single;
  const operation = (await markedOperation(archive, record)) ?? (await recursiveDelete(archive, record));
  return operation !== undefined && operation.txns > 1 ? operation : single;
}

/** Collects the paths that some txns have changed. The txns may come in any order. */
class ChangedPaths {
  /** How many more creates than deletes each path has had. */
  readonly #balances = new Map<string, number>();

  get size(): number {
    return this.#balances.size;
  }

  add(changes: readonly PathChange[]): void {
    for (const { path, growth } of changes)
      this.#balances.set(path, (this.#balances.get(path) ?? 0) + growth);
  }

  result(): Changed {
    const paths = [...this.#balances.keys()];
    const removed = paths.filter((path) => this.#balances.get(path)! < 0);
    return { paths: new Set(paths), areSubtrees: false, removed: new Set(removed) };
  }
}

async function markedOperation(archive: Archive, record: LogRecord): Promise<LoggedOperation | undefined> {
  const { zxid, timeMs } = txnOf(record);
  const found = { first: zxid, last: zxid, txns: 0 };
  const paths = new ChangedPaths();
  const add = (zxid: Zxid, changes: readonly PathChange[]): void => {
    if (changes.length === 0) return;
    found.first = Math.min(found.first, zxid) as Zxid;
    found.last = Math.max(found.last, zxid) as Zxid;
    found.txns++;
    if (paths.size <= PATHS_MAX) paths.add(changes);
  };
  let state: "unmarked" | "progress" | "begin" = (await isContinued(archive, record))
    ? "progress"
    : "unmarked";
  let markedMs: number | undefined;
  const pauseMs = (): number => (state === "unmarked" ? PAUSE_MS : MARKED_PAUSE_MS);
  for await (const txn of sessionTxns(archive, record, -1, pauseMs)) {
    const marker = markerOf(txn.body);
    if (marker === "end" || (state === "unmarked" && timeMs - txn.timeMs > PAUSE_MS)) break;
    state = marker ?? state;
    if (marker !== undefined) markedMs ??= txn.timeMs;
    if (state === "begin") break;
    add(txn.zxid, changesOf(txn.body));
  }
  if (state === "unmarked") return undefined;
  add(zxid, changesOf(txnOf(record).body));
  // The end marker may have been lost, so txns long after a marker belong to the operation only if another follows.
  const late: [Zxid, PathChange[]][] = [];
  for await (const txn of sessionTxns(archive, record, 1, pauseMs)) {
    const marker = markerOf(txn.body);
    const sinceMs = txn.timeMs - (markedMs ?? timeMs);
    if (marker === "begin" || (marker === undefined && sinceMs > MARKED_PAUSE_MS + PAUSE_MS)) break;
    late.push([txn.zxid, changesOf(txn.body)]);
    if (marker !== undefined || sinceMs <= PAUSE_MS) for (const each of late.splice(0)) add(...each);
    if (marker === "end") break;
    if (marker === "progress") markedMs = txn.timeMs;
  }
  const part = `${zxidText(zxid)} is one of ${found.txns} txns of an operation`;
  if (state !== "begin")
    throw new HistoryUnavailableError(
      `${part} whose beginning is not in the log. Undo a range, or only that txn`,
    );
  if (paths.size <= PATHS_MAX) return { ...found, changed: paths.result() };
  throw new HistoryUnavailableError(
    `${part} on more than ${PATHS_MAX} znodes. Undo its subtree from ${zxidText((found.first - 1) as Zxid)} to ${zxidText(found.last)}`,
  );
}

/** Whether the session's next marker shows that an operation was under way. A pause may have delayed the one before. */
async function isContinued(archive: Archive, record: LogRecord): Promise<boolean> {
  for await (const { body, timeMs } of sessionTxns(archive, record, 1, () => PAUSE_MS)) {
    const marker = markerOf(body);
    if (marker !== undefined || timeMs - timeOf(record) > PAUSE_MS)
      return marker === "progress" || marker === "end";
  }
  return false;
}

/** Clients delete a subtree leaves first, so this is the deletion of a znode with the run of deletes below it before. */
async function recursiveDelete(archive: Archive, record: LogRecord): Promise<LoggedOperation | undefined> {
  const own = txnOf(record);
  const paths = deletedPaths(own.body);
  if (paths === undefined) return undefined;
  let root = paths.find((top) => paths.every((path) => isWithin(path, top)));
  let last = own.zxid;
  let txns = 1;
  // A later root must lie above every delete so far.
  let scope = commonAncestor(paths);
  let count = 1;
  let unrelated = 0;
  for await (const { zxid, body } of sessionTxns(archive, record, 1, () => PAUSE_MS)) {
    if (pathsOf(body).length === 0) continue;
    const deleted = deletedPaths(body);
    if (deleted === undefined || commonAncestor([scope, ...deleted]) === "/") {
      // An application may write a heartbeat or release a lock in the same session.
      if (pathsOf(body).some((path) => isWithin(path, scope) || parentOf(path) === parentOf(paths[0]!)))
        break;
      if (++unrelated > UNRELATED_TXNS_MAX) break;
      continue;
    }
    scope = commonAncestor([scope, ...deleted]);
    count++;
    // A second deletion of the root belongs to a later znode.
    if (scope !== root && deleted.includes(scope)) {
      root = scope;
      last = zxid;
      txns = count;
    }
  }
  const changed = { paths: new Set(root === undefined ? paths : [root]), areSubtrees: true };
  let first = own.zxid;
  unrelated = 0;
  for await (const { zxid, body } of sessionTxns(archive, record, -1, () => PAUSE_MS)) {
    if (pathsOf(body).length === 0) continue;
    const deleted = deletedPaths(body);
    if (deleted?.some((path) => changed.paths.has(path))) break;
    if (deleted === undefined && pathsOf(body).some((path) => isChangedBy(changed, path))) break;
    // A deletion that goes level by level and stops midway has deleted in other branches in between.
    if (deleted?.some((path) => isChangedBy(changed, path))) [first, txns, unrelated] = [zxid, txns + 1, 0];
    else if (++unrelated > UNRELATED_TXNS_MAX) break;
  }
  return { first, last, txns, changed };
}

/** The znodes of an operation that other sessions changed between its first and its last txn. */
export async function changedByOthers(
  archive: Archive,
  { first, last, changed }: LoggedOperation,
): Promise<Set<string>> {
  const paths = new Set<string>();
  if (first === last || changed === undefined) return paths;
  let session: bigint | undefined;
  for await (const segment of archive.segmentsFrom(first)) {
    if (segment.first > last) break;
    for await (const records of archive.index.read(segment)) {
      for (const { zxid, bytes } of records) {
        if (zxid < first || zxid > last) continue;
        session ??= bytes.readBigInt64BE(0);
        if (bytes.readBigInt64BE(0) === session) continue;
        const { body } = txnOf({ bytes });
        if (body.type === OpCode.deleteContainer || paths.size > PATHS_MAX) continue;
        for (const path of pathsOf(body)) if (isChangedBy(changed, path)) paths.add(path);
      }
    }
  }
  return paths;
}

/** Yields the txns of a record's session before or after it, nearest first, until the session pauses. */
async function* sessionTxns(
  archive: Archive,
  record: LogRecord,
  direction: 1 | -1,
  pauseMs: () => number,
): AsyncGenerator<Txn> {
  // The session id is the first field of a txn.
  const session = record.bytes.readBigInt64BE(0);
  let position = record.zxid;
  let lastMs = timeOf(record);
  const segments: Segment[] = [];
  for await (const segment of archive.segmentsFrom(direction > 0 ? position : ZXID_ZERO))
    if (direction > 0 ? segment.last > position : segment.first < position) segments.push(segment);
  for (const segment of direction > 0 ? segments : segments.reverse()) {
    const distanceMs = direction > 0 ? segment.firstTimeMs - lastMs : lastMs - segment.timeMsMax;
    if (distanceMs > pauseMs()) return;
    const own: Buffer[] = [];
    // A copy, so that the records of other sessions are not kept in memory with it.
    for await (const records of archive.index.read(segment))
      for (const { zxid, bytes } of records)
        if (
          (zxid - position) * direction > 0 &&
          zxid <= archive.present &&
          bytes.readBigInt64BE(0) === session
        )
          own.push(Buffer.from(bytes));
    for (const bytes of direction > 0 ? own : own.reverse()) {
      const txn = txnOf({ bytes });
      if (Math.abs(txn.timeMs - lastMs) > pauseMs()) return;
      position = txn.zxid;
      lastMs = txn.timeMs;
      yield txn;
    }
  }
}

function txnOf(record: Pick<LogRecord, "bytes">): Txn {
  const { header, body } = txnIn(record);
  return { zxid: header.zxid, timeMs: header.time, body };
}

/** The paths that a txn changes, or undefined if it does not list them. */
export function listedPaths(body: TxnBody): string[] | undefined {
  return body.type === OpCode.closeSession ? body.paths2Delete?.flatMap((path) => path ?? []) : pathsOf(body);
}

/** The paths that a txn changes at its client's request. */
function pathsOf(body: TxnBody): string[] {
  return changesOf(body).map(({ path }) => path);
}

function changesOf(body: TxnBody): PathChange[] {
  // A failed multi is logged with the operations before the one that failed.
  if (body.type === OpCode.multi)
    return body.txns.some(({ type }) => type === OpCode.error) ? [] : body.txns.flatMap(changesOf);
  if (!("path" in body) || body.type === OpCode.check || body.path === null) return [];
  return [{ path: body.path, growth: GROWTH[body.type] ?? 0 }];
}

export function setsOnlyData(body: TxnBody): boolean {
  const parts = body.type === OpCode.multi ? body.txns : [body];
  return parts.every(({ type }) => type === OpCode.setData || type === OpCode.check);
}

/** Undefined unless the txn only deletes. */
function deletedPaths(body: TxnBody): string[] | undefined {
  const parts = body.type === OpCode.multi ? body.txns : [body];
  return parts.every(({ type }) => type === OpCode.delete || type === OpCode.check)
    ? pathsOf(body)
    : undefined;
}

function isWithin(path: string, root: string): boolean {
  return path === root || path.startsWith(`${root}/`);
}

/** The deepest path that has all of these at or below it. */
function commonAncestor([first = "/", ...others]: readonly string[]): string {
  let ancestor = first;
  for (const path of others)
    while (ancestor !== "" && !isWithin(path, ancestor))
      ancestor = ancestor.slice(0, ancestor.lastIndexOf("/"));
  return ancestor || "/";
}

/** The marker that a txn is, if any. */
function markerOf(body: TxnBody): OperationMarker | undefined {
  if (body.type !== OpCode.multi) return undefined;
  const paths = new Set(body.txns.map((txn) => (txn.type === OpCode.check ? txn.path : null)));
  if (paths.size !== 1 || paths.has(null)) return undefined;
  const kinds = Object.keys(MARKER_CHECKS) as OperationMarker[];
  return kinds.find((kind) => MARKER_CHECKS[kind] === body.txns.length);
}
