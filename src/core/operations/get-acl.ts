import { ErrorCode } from "../../protocol/error-code.ts";
import { vector } from "../../protocol/record.ts";
import { ACL } from "../../protocol/records/data.ts";
import { writeListedStat } from "../access/rules/unlisted.ts";
import { maskAcl } from "../auth/acl.ts";
import { Perms } from "../auth/perms.ts";
import { readOperation } from "./define.ts";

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
  const acl = tree.acl(node);
  const mayAdminister = context.allows(node, Perms.ADMIN) && context.access.may("write", path);
  aclVector.write(body, mayAdminister ? acl : maskAcl(acl));
  writeListedStat(tree, node, path, body);
  return ErrorCode.OK;
});
