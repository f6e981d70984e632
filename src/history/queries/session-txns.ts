// Reads the txns of one session from the log, and tells what each has changed.

import { OpCode } from "../../protocol/opcode.ts";
import {
  MARKER_CHECKS,
  MARKER_INTERVAL_MS,
  type OperationMarker,
  STOP_MARKER_CHECKS,
} from "../../protocol/operation-marker.ts";
import type { TxnBody } from "../../protocol/txn.ts";
import { ZXID_ZERO, type Zxid } from "../../protocol/zxid.ts";
import { type LogRecord, timeOf } from "../../storage/log/log-format.ts";
import type { Segment } from "../index/log-index.ts";
import { txnIn } from "../index/read-records.ts";
import type { Archive } from "../replay/archive.ts";

/** Txns of one session do not belong together across a longer pause, unless a marker says so. */
export const PAUSE_MS = 3 * MARKER_INTERVAL_MS;

/** The longest pause within a marked operation, which may have waited for an election. */
export const MARKED_PAUSE_MS = 120_000;

export interface PathChange {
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

export interface Txn {
  readonly zxid: Zxid;
  readonly timeMs: number;
  readonly body: TxnBody;
}

/** Yields the txns of a record's session before or after it, nearest first, until the session pauses. */
export async function* sessionTxns(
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

export function txnOf(record: Pick<LogRecord, "bytes">): Txn {
  const { header, body } = txnIn(record);
  return { zxid: header.zxid, timeMs: header.time, body };
}

/** The paths that a txn changes, or undefined if it does not list them. */
export function listedPaths(body: TxnBody): string[] | undefined {
  return body.type === OpCode.closeSession ? body.paths2Delete?.flatMap((path) => path ?? []) : pathsOf(body);
}

/** The paths that a txn changes at its client's request. */
export function pathsOf(body: TxnBody): string[] {
  return changesOf(body).map(({ path }) => path);
}

export function changesOf(body: TxnBody): PathChange[] {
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
export function deletedPaths(body: TxnBody): string[] | undefined {
  const parts = body.type === OpCode.multi ? body.txns : [body];
  return parts.every(({ type }) => type === OpCode.delete || type === OpCode.check)
    ? pathsOf(body)
    : undefined;
}

/** The marker that a txn is, if any. */
export function markerOf(body: TxnBody): OperationMarker | undefined {
  const count = repeatedCheck(body)?.count;
  return (Object.keys(MARKER_CHECKS) as OperationMarker[]).find((kind) => MARKER_CHECKS[kind] === count);
}

/** The root of the recursive delete whose stop a txn records, if any. */
export function stoppedRootOf(body: TxnBody): string | undefined {
  const check = repeatedCheck(body);
  return check?.count === STOP_MARKER_CHECKS ? check.path : undefined;
}

function repeatedCheck(body: TxnBody): { readonly path: string; readonly count: number } | undefined {
  if (body.type !== OpCode.multi) return undefined;
  const [path, ...others] = new Set(body.txns.map((txn) => (txn.type === OpCode.check ? txn.path : null)));
  return typeof path === "string" && others.length === 0 ? { path, count: body.txns.length } : undefined;
}
