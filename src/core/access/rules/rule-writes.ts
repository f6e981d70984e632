// What an administrator may store where the rules are.

import { ErrorCode } from "../../../protocol/error-code.ts";
import { parentOf } from "../../../protocol/path.ts";
import type { ACL } from "../../../protocol/records/data.ts";
import { RULES_PATH, STORED_RULES_MAX } from "../../../protocol/rules.ts";
import { Perms } from "../../auth/perms.ts";
import type { PrepareContext } from "../../operations/operation.ts";
import { decodeRule } from "./stored-rules.ts";

/**
 * Whether an ACL protects a rule from the clients of members that know only ACLs. Anybody may list the rules' parent, so
 * that a program that walks the whole tree is not stopped once they are gone.
 */
export function isRuleAcl(path: string, acl: readonly ACL[]): boolean {
  return acl.every(({ id, perms }) => id.scheme !== "world" || (path === RULES_PATH && perms === Perms.READ));
}

/**
 * Checks an administrator's create at a path for which `isRulePath` holds.
 *
 * @param isPersistent false for a znode that would disappear by itself
 */
export function checkRuleCreate(
  { accessControl, changes, ids }: PrepareContext,
  path: string,
  data: Uint8Array | null,
  acl: readonly ACL[],
  isPersistent: boolean,
): ErrorCode {
  if (!isRuleAcl(path, acl)) return ErrorCode.INVALIDACL;
  if (!isPersistent) return ErrorCode.BADARGUMENTS;
  if (path === RULES_PATH) return ErrorCode.OK;
  const { stored } = decodeRule(data);
  const isValid =
    parentOf(path) === RULES_PATH &&
    changes.find(RULES_PATH)!.numChildren < STORED_RULES_MAX &&
    ids.some((id) => `${id.scheme}:${accessControl.userName(id)}` === stored?.by);
  return isValid ? ErrorCode.OK : ErrorCode.BADARGUMENTS;
}
