import { dataJson } from "../../../actions/znode-values.ts";
import { errorName } from "../../../protocol/error-code.ts";
import { OpCode, opName } from "../../../protocol/opcode.ts";
import type { LoggedTxn, TxnBody } from "../../../protocol/txn.ts";
import { zxidText } from "../../../protocol/zxid.ts";
import { logNames, snapshotNames } from "../../../storage/directory/file-names.ts";
import { logFilesAt, setsAt } from "../../../tools/toolkits/data-files.ts";
import { EntryFilter } from "../../../tools/toolkits/entry-filter.ts";
import { decodeRecord, RawLog } from "../../../tools/toolkits/raw-log.ts";
import { ToolkitError } from "../../../tools/toolkits/toolkit.ts";
import type { Output } from "../../print/output.ts";
import { aclTexts, entryLine, isoTime, type ListingFields, type ListingOptions } from "./entry-line.ts";

export interface LogListingOptions extends ListingOptions {
  readonly setAside?: boolean;
}

/** `menagerie log`: prints one line for each operation in txn logs. Returns 1 if any of them is damaged. */
export function listLog(places: readonly string[], options: LogListingOptions, output: Output): number {
  const filter = new EntryFilter(options, Date.now());
  filter.printTimes(output.err);
  let exitCode = 0;
  const reportDamage = (message: string): void => {
    output.err(`${message}\n`);
    exitCode = 1;
  };
  if (options.setAside) {
    for (const { txn, set } of setAsideTxns(places, output, reportDamage))
      output.out(txnLines(txn, filter, options, set));
    filter.warnOfUnmatchedPath(output.err);
    return exitCode;
  }
  for (const { name } of setsAt(places).filter(({ state }) => state === "doubtful"))
    output.err(
      `${name} holds txns that may have been acknowledged and are not in the log. Add --set-aside.\n`,
    );
  for (const file of places.flatMap((place) => logFilesAt(place, filter)))
    for (const txn of intactTxns(file, reportDamage)) output.out(txnLines(txn, filter, options));
  filter.warnOfUnmatchedPath(output.err);
  return exitCode;
}

function* setAsideTxns(
  places: readonly string[],
  output: Output,
  reportDamage: (message: string) => void,
): Generator<{ readonly txn: LoggedTxn; readonly set: string }> {
  const sets = setsAt(places);
  if (sets.length === 0)
    output.err("No set-aside files were found. Name the server's dataDir and dataLogDir.\n");
  for (const { name, after, logs, files } of sets) {
    const [snapshot] = snapshotNames(files);
    const [oldest] = logNames(files);
    if (
      snapshot !== undefined &&
      snapshot.zxid > after &&
      (oldest === undefined || oldest.zxid > snapshot.zxid)
    )
      output.err(`Some txns are only in ${name}.${snapshot.name}. Read it with menagerie snapshot.\n`);
    let last = after;
    for (const file of logs) {
      for (const txn of intactTxns(file, reportDamage)) {
        if (txn.header.zxid <= last) continue;
        last = txn.header.zxid;
        yield { txn, set: name };
      }
    }
  }
}

function* intactTxns(file: string, reportDamage: (message: string) => void): Generator<LoggedTxn> {
  const log = new RawLog(file);
  try {
    log.header();
    for (const record of log.records()) {
      if (record.isChecksumRight) yield decodeRecord(log, record);
      if (record.isChecksumRight && record.hasEndByte) continue;
      const damage = record.isChecksumRight ? "lacks its end byte" : "has a wrong checksum and is left out";
      reportDamage(`${file}: the record at byte ${record.offset} ${damage}`);
    }
    const rest = log.unreadTail();
    if (rest !== undefined) reportDamage(rest.message);
  } catch (error) {
    if (!(error instanceof ToolkitError)) throw error;
    reportDamage(error.message);
  } finally {
    log.close();
  }
}

function txnLines(
  { header, body }: LoggedTxn,
  filter: EntryFilter,
  options: ListingOptions,
  setAside?: string,
): string {
  const { clientId, cxid, zxid, time } = header;
  if (!filter.hasSession(clientId) || !filter.hasPoint({ zxid, timeMs: time })) return "";
  const operations = body.type === OpCode.multi && body.txns.length > 0 ? body.txns : [body];
  // The log keeps the operations that came before the error of a multi, although none of them took effect.
  const failed = operations.some(({ type }) => type === OpCode.error) || undefined;
  let lines = "";
  for (const [index, operation] of operations.entries()) {
    const path = "path" in operation ? operation.path : undefined;
    const deleted = "paths2Delete" in operation ? operation.paths2Delete : undefined;
    if (!filter.hasPath(deleted ?? (path ? [path] : []))) continue;
    const columns = {
      time: isoTime(time),
      zxid: zxidText(zxid),
      session: String(clientId),
      op: opName(operation.type),
      path,
    };
    const part = operation === body ? undefined : index;
    lines += entryLine(columns, { failed, part, deleted, ...detailsOf(operation), cxid, setAside }, options);
  }
  return lines;
}

function detailsOf(operation: TxnBody): ListingFields {
  return {
    ...("data" in operation && dataJson(operation.data)),
    ...("acl" in operation && { acl: aclTexts(operation.acl) }),
    ...("ephemeral" in operation && { ephemeral: operation.ephemeral }),
    ...("ttl" in operation && { ttlMs: operation.ttl }),
    ...("version" in operation && { version: operation.version }),
    ...("timeOut" in operation && { timeoutMs: operation.timeOut }),
    ...("err" in operation && { error: errorName(operation.err) ?? operation.err }),
  };
}
