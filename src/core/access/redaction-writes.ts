import { ErrorCode } from "../../protocol/error-code.ts";
import { childOf, ROOT_PATH, validatePath } from "../../protocol/path.ts";
import { Perms } from "../auth/perms.ts";
import type { PrepareContext } from "../operations/operation.ts";
import { markerOf, REDACTIONS_PATH, targetOf } from "./redactions.ts";

/**
 * Checks a create or a setData for which `isRedactionPath` holds. A redaction is irreversible, so it needs ADMIN
 * on the root and on the redacted znode, or on the nearest ancestor of one that is gone.
 *
 * @param isPersistent false for a znode that would disappear by itself
 */
export function checkMarkerWrite(
  context: PrepareContext,
  marker: string,
  data: Uint8Array | null,
  isPersistent: boolean,
): ErrorCode {
  const isParent = marker === REDACTIONS_PATH;
  const target = isParent ? ROOT_PATH : targetOf(marker);
  const isWellFormed = isParent || (validatePath(target) === undefined && markerOf(target) === marker);
  if (!isWellFormed || !isPersistent || (data?.length ?? 0) > 0) return ErrorCode.BADARGUMENTS;
  return mayAdminister(context, ROOT_PATH) && mayAdminister(context, target)
    ? ErrorCode.OK
    : ErrorCode.NOAUTH;
}

function mayAdminister({ changes, accessControl, ids }: PrepareContext, path: string): boolean {
  // The walk goes down from the root, so that a long path of missing znodes costs only one lookup.
  let nearest = ROOT_PATH;
  for (const name of path === ROOT_PATH ? [] : path.slice(1).split("/")) {
    const next = childOf(nearest, name);
    if (!changes.exists(next)) break;
    nearest = next;
  }
  return accessControl.allows(changes.find(nearest)!.acl, Perms.ADMIN, ids);
}
