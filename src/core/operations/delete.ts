import { ErrorCode } from "../../protocol/error-code.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { isRulePath } from "../../protocol/rules.ts";
import type { TxnBody } from "../../protocol/txn.ts";
import { isRedactionPath } from "../access/redactions.ts";
import { Perms } from "../auth/perms.ts";
import type { ChangeRecord } from "../pipeline/txns/outstanding-changes.ts";
import { hasSlashAndNoNul, isSystemPath, parentOf } from "../tree/path.ts";
import { writeOperation } from "./define.ts";
import type { PrepareContext } from "./operation.ts";
import { isExpectedVersion } from "./versions.ts";

/** Validates a delete and records its changes. Returns the txn, or the first error in client-protocol 4.3 order. */
export function prepareDelete(
  context: PrepareContext,
  path: string | null,
  version: number,
): TxnBody | ErrorCode {
  const sessionErr = context.checkSession();
  if (sessionErr !== ErrorCode.OK) return sessionErr;
  if (path === null) return ErrorCode.MARSHALLINGERROR;
  if (!isDeletablePath(path) || isRedactionPath(path)) return ErrorCode.BADARGUMENTS;
  if (!context.mayDelete(path)) return ErrorCode.NOAUTH;
  const parent = context.changes.find(parentOf(path)!);
  if (parent === undefined) return ErrorCode.NONODE;
  if (!isRulePath(path) && !context.accessControl.allows(parent.acl, Perms.DELETE, context.ids))
    return ErrorCode.NOAUTH;
  const node = context.changes.find(path);
  if (node === undefined) return ErrorCode.NONODE;
  if (!isExpectedVersion(version, node.version)) return ErrorCode.BADVERSION;
  if (node.numChildren > 0) return ErrorCode.NOTEMPTY;
  recordDelete(context, parent, node);
  return { type: OpCode.delete, path };
}

/** Whether the path has a parent and is not one of the four system znodes. */
export function isDeletablePath(path: string): boolean {
  return hasSlashAndNoNul(path) && !isSystemPath(path);
}

/** Records the deletion of `node` in the outstanding changes. Shared by delete and deleteContainer. */
export function recordDelete(context: PrepareContext, parent: ChangeRecord, node: ChangeRecord): void {
  const { changes } = context;
  changes.change(parent);
  parent.numChildren--;
  if (context.zxid > parent.pzxid) parent.pzxid = context.zxid;
  changes.changed(parent);
  recordGone(context, node);
}

/** Records that `node` will not exist. This is enough if the same txn deletes its parent too. */
export function recordGone({ changes, growth }: PrepareContext, node: ChangeRecord): void {
  growth.frees(node);
  changes.change(node);
  node.exists = false;
  node.data = null;
  changes.changed(node);
}

const operation = writeOperation("delete", {
  prepare(context, reader) {
    const path = reader.readString();
    return prepareDelete(context, path, reader.readInt());
  },
  respond() {},
});

export { operation as delete };
