import { OpCode } from "../../../protocol/opcode.ts";
import type { AccessControl } from "../../auth/acl.ts";
import { Perms } from "../../auth/perms.ts";
import type { DataTree } from "../../tree/data-tree.ts";
import { NO_NODE } from "../../tree/tree-types.ts";
import type { Request } from "../connections/connection.ts";
import { deletionsOf } from "./request-paths.ts";

/**
 * Whether a request gives up ephemerals of its session and does nothing else. A delete that is going to fail does not
 * count, because a client could repeat it to evade its limits.
 */
export function releasesEphemerals(request: Request, tree: DataTree, accessControl: AccessControl): boolean {
  const { ids, operation, sessionId } = request;
  if (operation.type === OpCode.closeSession) return true;
  if (operation.type !== OpCode.delete && operation.type !== OpCode.multi) return false;
  if (tree.ephemeralCountOf(sessionId) === 0) return false;
  const deletions = deletionsOf(request);
  if (deletions.length === 0 || new Set(deletions.map(({ path }) => path)).size < deletions.length)
    return false;
  return deletions.every(({ path, version }) => {
    const node = path === null ? NO_NODE : tree.lookup(path);
    return (
      node !== NO_NODE &&
      tree.ephemeralOwner(node).equals(sessionId) &&
      (version === -1 || version === tree.version(node)) &&
      accessControl.allows(tree.acl(tree.parent(node)), Perms.DELETE, ids)
    );
  });
}
