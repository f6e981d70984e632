import { Perms } from "../core/auth/perms.ts";
import type { ACL } from "../protocol/records/data.ts";

const ANYONE = { scheme: "world", id: "anyone" };

/**
 * Whether `next` may let somebody read what `acl` hides from them. ADMIN counts, because its holder can grant READ.
 * Identities are compared as text, so two IP ranges count as different readers even if one contains the other.
 */
export function exposes(acl: readonly ACL[], next: readonly ACL[]): boolean {
  if (next.length === 0) return !grants(acl, ANYONE, Perms.READ);
  return next.some(({ id, perms }) =>
    perms & Perms.READ
      ? !grants(acl, id, Perms.READ)
      : (perms & Perms.ADMIN) !== 0 && !grants(acl, id, Perms.READ | Perms.ADMIN),
  );
}

/** Adds the permissions that an ACL's administrators need to restore data and children. Its readers stay the same. */
export function writableByAdmins(acl: readonly ACL[]): ACL[] {
  const added = Perms.WRITE | Perms.CREATE | Perms.DELETE;
  return acl.map(({ id, perms }) => ({ id, perms: perms & Perms.ADMIN ? perms | added : perms }));
}

function grants(acl: readonly ACL[], to: ACL["id"], perms: number): boolean {
  const isSame = (a: ACL["id"], b: ACL["id"]) => a.scheme === b.scheme && a.id === b.id;
  return (
    acl.length === 0 ||
    acl.some((entry) => (entry.perms & perms) !== 0 && (isSame(entry.id, to) || isSame(entry.id, ANYONE)))
  );
}
