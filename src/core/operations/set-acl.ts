import { ErrorCode } from "../../protocol/error-code.ts";
import { OpCode } from "../../protocol/opcode.ts";
import type { ACL } from "../../protocol/records/data.ts";
import { SetACLRequest } from "../../protocol/records/proto.ts";
import { isRulePath } from "../../protocol/rules.ts";
import type { TxnBody } from "../../protocol/txn.ts";
import { isRuleAcl } from "../access/rules/rule-writes.ts";
import { Perms } from "../auth/perms.ts";
import { TREE_FULL } from "../memory/txn-growth.ts";
import type { ChangeRecord } from "../pipeline/txns/outstanding-changes.ts";
import { validatePath } from "../tree/path.ts";
import { writeOperation } from "./define.ts";
import type { PrepareContext } from "./operation.ts";
import { writeStat } from "./stat-writer.ts";
import { isExpectedVersion, nextVersion } from "./versions.ts";

export const setACL = writeOperation("setACL", {
  prepare(context, reader) {
    const { path, acl, version } = SetACLRequest.read(reader);
    const sessionErr = context.checkSession();
    if (sessionErr !== ErrorCode.OK) return sessionErr;
    if (path === null || validatePath(path) !== undefined) return ErrorCode.BADARGUMENTS;
    const fixed = context.accessControl.fixUp(acl, context.ids);
    if ("err" in fixed) return fixed.err;
    if (!context.budget.hasRoomForAcl(acl, fixed.acl)) return ErrorCode.INVALIDACL;
    if (!context.mayWrite(path)) return ErrorCode.NOAUTH;
    const node = context.changes.find(path);
    if (node === undefined) return ErrorCode.NONODE;
    const isRule = isRulePath(path);
    if (isRule && !isRuleAcl(path, fixed.acl)) return ErrorCode.INVALIDACL;
    if (!isRule && !context.accessControl.allows(node.acl, Perms.ADMIN, context.ids)) return ErrorCode.NOAUTH;
    if (!isExpectedVersion(version, node.aversion)) return ErrorCode.BADVERSION;
    if (!context.growth.hasRoomForAcl(node, fixed.acl)) return TREE_FULL;
    return recordAcl(context, node, fixed.acl);
  },
  respond(result, body) {
    writeStat(body, result.stat!);
  },
});

/** Records the change of a znode's ACL, and returns its txn. */
export function recordAcl({ changes }: PrepareContext, node: ChangeRecord, acl: readonly ACL[]): TxnBody {
  changes.change(node);
  node.acl = acl;
  node.aversion = nextVersion(node.aversion);
  changes.changed(node);
  return { type: OpCode.setACL, path: node.path, acl, version: node.aversion };
}
