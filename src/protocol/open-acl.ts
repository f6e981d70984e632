import { Buffer } from "node:buffer";
import type { ACL } from "./records/data.ts";

/** The encoding of `world:anyone:cdrwa`, which nearly every znode has. */
export const OPEN_ACL_BYTES: Uint8Array = Buffer.from("\0\0\0\x01\0\0\0\x1f\0\0\0\x05world\0\0\0\x06anyone");

/** Whether the list is exactly `world:anyone:cdrwa`. */
export function isOpenAcl(acl: readonly ACL[] | null): boolean {
  const only = acl?.length === 1 ? acl[0] : undefined;
  return only?.perms === 31 && only.id.scheme === "world" && only.id.id === "anyone";
}
