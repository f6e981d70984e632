import { ErrorCode } from "../../protocol/error-code.ts";
import { vector } from "../../protocol/record.ts";
import { ACL } from "../../protocol/records/data.ts";
import { writeListedStat } from "../access/rules/unlisted.ts";
import { maskAcl } from "../auth/acl.ts";
import { Perms } from "../auth/perms.ts";
import type { NodeRef } from "../tree/tree-types.ts";
import { readOperation } from "./define.ts";
import type { ReadContext } from "./operation.ts";

const aclVector = vector(ACL);

/** Replies with a znode's ACL. Digest hashes are masked for a client with READ but not ADMIN (client-protocol 6.8). */
export const getACL = readOperation("getACL", (context, reader) => {
  const path = reader.readString();
  if (path === null) return ErrorCode.MARSHALLINGERROR;
  if (!context.mayRead(path)) return ErrorCode.NOAUTH;
  const { tree, body } = context;
  const node = tree.lookup(path);
  if (node < 0) return ErrorCode.NONODE;
  if (!context.allows(node, Perms.READ | Perms.ADMIN)) return ErrorCode.NOAUTH;
  aclVector.write(body, visibleAcl(context, node, path));
  writeListedStat(tree, node, path, body);
  return ErrorCode.OK;
});

/** The ACL of a znode, with its password hashes masked unless the caller may change it. */
export function visibleAcl(context: ReadContext, node: NodeRef, path: string): readonly ACL[] {
  const acl = context.tree.acl(node);
  return context.allows(node, Perms.ADMIN) && context.access.may("write", path) ? acl : maskAcl(acl);
}
