import type { ACL } from "./records/data.ts";

/** The permission bits (client-protocol 6.1). */
const READ = 1;
const WRITE = 2;
const CREATE = 4;
const DELETE = 8;
const ADMIN = 16;
const ANYONE = { scheme: "world", id: "anyone" };

/**
 * Whether `next` may let somebody read what `acl` hides from them. ADMIN counts, because its holder can grant READ.
 * Identities are compared as text, so two IP ranges count as different readers even if one contains the other.
 */
export function exposes(acl: readonly ACL[], next: readonly ACL[]): boolean {
  if (next.length === 0) return !grants(acl, ANYONE, READ);
  return next.some(({ id, perms }) =>
    perms & READ ? !grants(acl, id, READ) : (perms & ADMIN) !== 0 && !grants(acl, id, READ | ADMIN),
  );
}

/** Adds the permissions that an ACL's administrators need to restore data and children. Its readers stay the same. */
export function writableByAdmins(acl: readonly ACL[]): ACL[] {
  const added = WRITE | CREATE | DELETE;
  return acl.map(({ id, perms }) => ({ id, perms: perms & ADMIN ? perms | added : perms }));
}

function grants(acl: readonly ACL[], to: ACL["id"], perms: number): boolean {
  const isSame = (a: ACL["id"], b: ACL["id"]) => a.scheme === b.scheme && a.id === b.id;
  return (
    acl.length === 0 ||
    acl.some((entry) => (entry.perms & perms) !== 0 && (isSame(entry.id, to) || isSame(entry.id, ANYONE)))
  );
}
