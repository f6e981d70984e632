import { ErrorCode } from "../../protocol/error-code.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { SetACLRequest } from "../../protocol/records/proto.ts";
import { isRulePath } from "../../protocol/rules.ts";
import { isRuleAcl } from "../access/rules/rule-writes.ts";
import { Perms } from "../auth/perms.ts";
import { TREE_FULL } from "../memory/txn-growth.ts";
import { validatePath } from "../tree/path.ts";
import { writeOperation } from "./define.ts";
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
    const { changes } = context;
    changes.change(node);
    node.acl = fixed.acl;
    node.aversion = nextVersion(node.aversion);
    changes.changed(node);
    return { type: OpCode.setACL, path, acl: fixed.acl, version: node.aversion };
  },
  respond(result, body) {
    writeStat(body, result.stat!);
  },
});
