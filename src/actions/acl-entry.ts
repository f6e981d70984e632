import { type AclEntry, aclEntryParts } from "../protocol/acl-text.ts";

export type { AclEntry };

/** Splits one entry, or returns undefined if it is malformed. The id may contain colons and commas. */
export function splitAclEntry(entry: string): AclEntry | undefined {
  const parts = aclEntryParts(entry);
  return parts !== undefined && parts.scheme !== "" && /^[cdrwa]*$/.test(parts.perms) ? parts : undefined;
}

/**
 * Whether an entry has `x` in place of its password hash. ZooKeeper shows digest entries like that to readers without
 * the admin permission. No password matches such an entry, so it must never be written back.
 */
export function isMasked(entry: string): boolean {
  return /^digest:[^:]*:x:[a-z]*$/.test(entry);
}

/** Maps each `scheme:id` of an ACL to its letters. Hashes are dropped on request, to compare with a masked ACL. */
function grants(acl: readonly string[], dropsHashes: boolean): Map<string, string> {
  const result = new Map<string, string>();
  for (const { scheme, id, perms } of acl.flatMap((entry) => splitAclEntry(entry) ?? [])) {
    const who = `${scheme}:${dropsHashes && scheme === "digest" ? id.split(":")[0] : id}`;
    result.set(who, (result.get(who) ?? "") + perms);
  }
  return result;
}

/** Whether `acl` gives somebody one of the permissions `letters` that `other` does not give them. */
export function grantsMore(acl: readonly string[], other: readonly string[], letters = "cdrwa"): boolean {
  const dropsHashes = acl.some(isMasked) || other.some(isMasked);
  const allowed = grants(other, dropsHashes);
  return [...grants(acl, dropsHashes)].some(([who, perms]) => {
    const limit = (allowed.get(who) ?? "") + (allowed.get("world:anyone") ?? "");
    return [...letters].some((letter) => perms.includes(letter) && !limit.includes(letter));
  });
}
