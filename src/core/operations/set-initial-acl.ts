import { ErrorCode } from "../../protocol/error-code.ts";
import { ROOT_PATH } from "../../protocol/path.ts";
import type { ACL } from "../../protocol/records/data.ts";
import { SetACLRequest } from "../../protocol/records/proto.ts";
import { Perms } from "../auth/perms.ts";
import { OPEN_ACL_ID } from "../tree/acl-cache.ts";
import type { DataTree } from "../tree/data-tree.ts";
import { writeOperation } from "./define.ts";
import { recordAcl } from "./set-acl.ts";

/** Whether nobody has ever set the ACL of `/`, so that any client could make itself an administrator. */
export function isRootUnclaimed(tree: DataTree): boolean {
  const root = tree.lookup(ROOT_PATH);
  return tree.aclId(root) === OPEN_ACL_ID && tree.aversion(root) === 0;
}

/** The ACL that `menagerie init-admin` would give `/`, for the subject of a certificate. */
export function initialAclOf(subject: string): ACL[] {
  return [
    { perms: Perms.ALL, id: { scheme: "x509", id: subject } },
    { perms: Perms.ALL & ~Perms.ADMIN, id: { scheme: "world", id: "anyone" } },
  ];
}

/** Whether the ACL of `/` has been set once, to the initial ACL of some subject. */
export function hasInitialAcl(tree: DataTree): boolean {
  const root = tree.lookup(ROOT_PATH);
  if (tree.aversion(root) !== 1) return false;
  const acl = tree.acl(root);
  const textOf = (entries: readonly ACL[]): string =>
    JSON.stringify(entries.map(({ perms, id }) => [perms, id.scheme, id.id]));
  return textOf(acl) === textOf(initialAclOf(acl[0]?.id.id ?? ""));
}

/** A setACL without a session, for `admin.initialAdministrator`. Only the server itself may request it. */
export const setInitialAcl = writeOperation("setACL", {
  prepare(context, reader) {
    const { acl, version } = SetACLRequest.read(reader);
    const root = context.changes.find(ROOT_PATH)!;
    return root.aversion === version ? recordAcl(context, root, acl!) : ErrorCode.BADVERSION;
  },
  respond() {},
});
