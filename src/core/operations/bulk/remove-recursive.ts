import { ErrorCode } from "../../../protocol/error-code.ts";
import { OpCode } from "../../../protocol/opcode.ts";
import { SubtreeRequest } from "../../../protocol/operations/bulk/reads.ts";
import type { ValueOf } from "../../../protocol/record.ts";
import type { TxnBody } from "../../../protocol/txn.ts";
import { isRedactionPath } from "../../access/redactions.ts";
import { Perms } from "../../auth/perms.ts";
import type { ChangeRecord } from "../../pipeline/txns/outstanding-changes.ts";
import { childOf, parentOf, validatePath } from "../../tree/path.ts";
import { type TextKey, textKeyOf } from "../../tree/text-key.ts";
import { NO_NODE } from "../../tree/tree-types.ts";
import { writeOperation } from "../define.ts";
import { isDeletablePath, recordDelete, recordGone } from "../delete.ts";
import type { PrepareContext } from "../operation.ts";
import { noEffect } from "./checks.ts";
import { alone } from "./conditional-writes.ts";

/**
 * Prepares the deletion of a subtree as a multi of ordinary deletes, children first, so that the last one is that of
 * `path`. Nothing is recorded until the whole subtree has passed the checks.
 */
export function prepareRemoveRecursive(
  context: PrepareContext,
  { path, limit }: ValueOf<typeof SubtreeRequest>,
): TxnBody | ErrorCode {
  const sessionErr = context.checkSession();
  if (sessionErr !== ErrorCode.OK) return sessionErr;
  // The znodes that cannot be deleted have only ancestors of the same kind, so the top is all that needs this check.
  if (path === null || validatePath(path) !== undefined || !isDeletablePath(path) || isRedactionPath(path))
    return ErrorCode.BADARGUMENTS;
  if (!context.mayWriteAll(path)) return ErrorCode.NOAUTH;
  const { changes } = context;
  const parent = changes.find(parentOf(path)!);
  if (parent === undefined) return noEffect(path);
  if (!context.accessControl.allows(parent.acl, Perms.DELETE, context.ids)) return ErrorCode.NOAUTH;
  const top = changes.find(path);
  if (top === undefined) return noEffect(path);
  const subtree = collect(context, top, Math.min(limit >>> 0, context.budget.removalsLeft));
  if (typeof subtree === "number") return subtree;
  const txns: TxnBody[] = [];
  for (const node of subtree.reverse()) {
    if (node === top) recordDelete(context, parent, node);
    else recordGone(context, node);
    txns.push({ type: OpCode.delete, path: node.path });
  }
  return { type: OpCode.multi, txns };
}

/** Lists the subtree level by level, as it will be once all outstanding txns are applied. */
function collect(context: PrepareContext, top: ChangeRecord, countMax: number): ChangeRecord[] | ErrorCode {
  const { accessControl, budget, changes, ids, tree } = context;
  const members = [top];
  let pending: ReadonlyMap<TextKey, readonly ChangeRecord[]> | undefined;
  for (const parent of members) {
    if (!accessControl.allows(parent.acl, Perms.DELETE, ids)) return ErrorCode.NOAUTH;
    const end = members.length + parent.numChildren;
    if (end > countMax || !budget.hasRoomForRemoval(parent.path)) return ErrorCode.NOTEMPTY;
    if (parent.numChildren === 0) continue;
    const row = tree.lookup(parent.path);
    for (
      let at = row === NO_NODE ? NO_NODE : tree.firstChild(row);
      at !== NO_NODE;
      at = tree.nextSibling(at)
    ) {
      const node = changes.find(childOf(parent.path, tree.nameOf(at)));
      if (node !== undefined) members.push(node);
    }
    if (members.length === end) continue;
    if (pending === undefined && !budget.hasRoomForScan(changes.length)) return ErrorCode.NOTEMPTY;
    pending ??= changes.additionsBelow(top.path);
    for (const node of pending.get(textKeyOf(parent.path)) ?? []) members.push(node);
  }
  return members;
}

export const removeRecursive = writeOperation("removeRecursive", {
  prepare: (context, reader) => alone(prepareRemoveRecursive(context, SubtreeRequest.read(reader))),
  respond() {},
});
