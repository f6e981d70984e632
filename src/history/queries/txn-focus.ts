import { OpCode } from "../../protocol/opcode.ts";
import { parentOf, QUOTA_PATH } from "../../protocol/path.ts";
import { decodeTxn, type TxnBody } from "../../protocol/txn.ts";
import { type Zxid, zxidText } from "../../protocol/zxid.ts";
import { HistoryUnavailableError } from "../history-errors.ts";
import { isInScope, type Scope } from "../history-types.ts";
import { RECORD_BYTES_MAX } from "../index/read-records.ts";
import type { Archive } from "../replay/archive.ts";
import type { Held } from "../replay/partial-tree.ts";
import { recordOf } from "../replay/reach.ts";
import { heldFor } from "../replay/replay.ts";

/** The few znodes that the undo of one txn has to look at, however large the tree is. */
export interface TxnFocus {
  /** The changed paths and their ancestors. */
  readonly paths: ReadonlySet<string>;
  readonly held: Held;
}

/** Returns undefined if the txn does not list its paths. @throws HistoryUnavailableError if it is not in the log */
export async function focusOn(archive: Archive, scope: Scope, zxid: Zxid): Promise<TxnFocus | undefined> {
  const record = await recordOf(archive, zxid);
  if (record === undefined) throw new HistoryUnavailableError(`The log has no txn ${zxidText(zxid)}`);
  const { body } = decodeTxn(record.bytes, RECORD_BYTES_MAX);
  const listed = body.type === OpCode.closeSession ? body.paths2Delete : pathsOf(body);
  if (listed === null) return undefined;
  const changed = new Set<string | undefined>(
    listed.flatMap((path) => (path && isInScope(scope, path) ? [path] : [])),
  );
  const paths = new Set<string>();
  for (const path of changed) {
    for (let at = path; at !== undefined && !paths.has(at); at = parentOf(at)) paths.add(at);
  }
  if (paths.has(QUOTA_PATH)) return { paths, held: heldFor(scope, true) };
  // A znode with children cannot be deleted, so they must be counted.
  const keeps = (path: string) => paths.has(path) || changed.has(parentOf(path));
  return { paths, held: { ...scope, keeps, keepsData: (path) => changed.has(path) } };
}

function pathsOf(body: TxnBody): (string | null)[] {
  if (body.type === OpCode.multi) return body.txns.flatMap(pathsOf);
  return "path" in body && body.type !== OpCode.check ? [body.path] : [];
}
