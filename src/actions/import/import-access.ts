// The dashboard's pages use this file too, so it must not depend on Node.js.

import { pathAndAncestors } from "../../protocol/path.ts";
import { grantsMore, splitAclEntry } from "../acl-entry.ts";
import type { ExportedZnode } from "../export/export-format.ts";

type Acl = readonly string[];

export const OPEN: Acl = ["world:anyone:cdrwa"];

/**
 * Finds where the default ACL of an import leaves znodes more open than the user can expect: existing ones that are
 * `tooOpen` for it, and new ones that are more `exposed` than their parents.
 * @param znodes those without an ACL in the source. A new one has the ACL that it is going to get.
 * @param stored the ACLs of the existing znodes, including the nearest existing ancestor of each new one
 * @param identities what an `auth` entry stands for, as `scheme:id`. Without them, only public access is compared.
 */
export function excessAccess(
  znodes: readonly ExportedZnode[],
  stored: ReadonlyMap<string, Acl>,
  defaultAcl: Acl | "inherited",
  identities: readonly string[] | undefined,
): { tooOpen: string[]; exposed: string[] } {
  const resolved = (acl: Acl): Acl => resolvedAcl(acl, identities);
  const tooOpen: string[] = [];
  const exposed: string[] = [];
  for (const { path, acl = OPEN } of znodes) {
    const nearest = pathAndAncestors(path).find((each) => stored.has(each));
    if (nearest === undefined) continue;
    const present = stored.get(nearest)!;
    if (nearest !== path) {
      if (grantsMore(resolved(acl), present, "r")) exposed.push(path);
    } else if (defaultAcl !== "inherited") {
      const comparable = present.filter((entry) => identities !== undefined || /^(world|ip):/.test(entry));
      if (grantsMore(comparable, resolved(defaultAcl))) tooOpen.push(path);
    }
  }
  return { tooOpen, exposed };
}

/** Replaces the `auth` entries of an ACL by entries for these identities. */
export function resolvedAcl(acl: Acl, identities: readonly string[] = []): Acl {
  return acl.flatMap((entry) =>
    entry.startsWith("auth:") ? identities.map((id) => `${id}:${splitAclEntry(entry)!.perms}`) : entry,
  );
}
