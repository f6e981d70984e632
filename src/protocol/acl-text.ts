/** The parts of an ACL entry in the form `scheme:id:perms`. */
export interface AclEntry {
  readonly scheme: string;
  readonly id: string;
  /** Permission letters, such as `cdrwa`. */
  readonly perms: string;
}

/**
 * Splits an entry at its first and last colon, so the id may contain colons and commas. The parts are not validated.
 * Returns undefined if the entry has fewer than two colons.
 */
export function aclEntryParts(entry: string): AclEntry | undefined {
  const first = entry.indexOf(":");
  const last = entry.lastIndexOf(":");
  if (first === last) return undefined;
  return { scheme: entry.slice(0, first), id: entry.slice(first + 1, last), perms: entry.slice(last + 1) };
}
