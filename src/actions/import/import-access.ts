// The dashboard's pages use this file too, so it must not depend on Node.js.

import { grantsMore, splitAclEntry } from "../acl-entry.ts";

type Acl = readonly string[];

export const OPEN: Acl = ["world:anyone:cdrwa"];

/**
 * The existing znodes that allow more than the ACL that the user has chosen, which they are not going to get.
 * @param identities what an `auth` entry stands for, as `scheme:id`. Without them, only public access is compared.
 */
export function tooOpenFor(
  acl: Acl,
  stored: Iterable<readonly [path: string, acl: Acl]>,
  identities: readonly string[] | undefined,
): string[] {
  const chosen = resolvedAcl(acl, identities);
  return [...stored].flatMap(([path, present]) => {
    const comparable = present.filter((entry) => identities !== undefined || /^(world|ip):/.test(entry));
    return grantsMore(comparable, chosen) ? path : [];
  });
}

/** Replaces the `auth` entries of an ACL by entries for these identities. */
function resolvedAcl(acl: Acl, identities: readonly string[] = []): Acl {
  return acl.flatMap((entry) =>
    entry.startsWith("auth:") ? identities.map((id) => `${id}:${splitAclEntry(entry)!.perms}`) : entry,
  );
}
