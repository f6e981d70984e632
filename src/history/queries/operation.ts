import { OpCode } from "../../protocol/opcode.ts";
import { type Zxid, zxidText } from "../../protocol/zxid.ts";
import { type LogRecord, timeOf } from "../../storage/log/log-format.ts";
import { HistoryUnavailableError } from "../history-errors.ts";
import type { Archive } from "../replay/archive.ts";
import { recordOf } from "../replay/reach.ts";
import {
  type Changed,
  isChangedBy,
  type LoggedOperation,
  PATHS_MAX,
  tooManyPaths,
} from "./logged-operation.ts";
import { recursiveDelete } from "./recursive-delete.ts";
import {
  changesOf,
  listedPaths,
  MARKED_PAUSE_MS,
  markerOf,
  PAUSE_MS,
  type PathChange,
  pathsOf,
  sessionTxns,
  setsOnlyData,
  txnOf,
} from "./session-txns.ts";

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
  const marked = await markedOperation(archive, record);
  const operation = marked ?? (await recursiveDelete(archive, record));
  if (operation === undefined) return single;
  return { ...(operation.txns > 1 ? operation : single), isInferred: marked === undefined };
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
  if (state !== "begin")
    throw new HistoryUnavailableError(
      `${zxidText(zxid)} is one of ${found.txns} txns of an operation whose beginning is not in the log. Undo a range, or only that txn`,
    );
  if (paths.size <= PATHS_MAX) return { ...found, changed: paths.result() };
  throw tooManyPaths(zxid, found);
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
