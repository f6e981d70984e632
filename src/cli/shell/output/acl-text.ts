import { formatPerms, Perms } from "../../../client/acl.ts";
import type { ACL } from "../../../protocol/records/data.ts";
import { printableData } from "../../../tools/printable.ts";

const BITS: Readonly<Record<string, number>> = {
  r: Perms.read,
  w: Perms.write,
  c: Perms.create,
  d: Perms.delete,
  a: Perms.admin,
};

/**
 * Parses `scheme:id:perms,…` as Apache's shell does, splitting at the first and last colon (command-line 2.10).
 * Malformed entries and unknown letters are reported to `warn`. The result is then empty, which servers reject, because
 * the rest of the ACL could lock its owner out.
 */
export function readAcl(text: string, warn: (line: string) => void): ACL[] {
  const acl: ACL[] = [];
  const problems: string[] = [];
  for (const entry of dropTrailingEmpty(text.split(","))) {
    const first = entry.indexOf(":");
    const last = entry.lastIndexOf(":");
    if (first === last) {
      problems.push(`${entry} does not have the form scheme:id:perm`);
      continue;
    }
    let perms = 0;
    for (const letter of entry.slice(last + 1)) {
      const bit = Object.hasOwn(BITS, letter) ? BITS[letter]! : 0;
      if (bit === 0) problems.push(`Unknown perm type: ${letter}`);
      perms |= bit;
    }
    acl.push({ perms, id: { scheme: entry.slice(0, first), id: entry.slice(first + 1, last) } });
  }
  for (const problem of problems) warn(problem);
  return problems.length > 0 ? [] : acl;
}

/** Removes trailing empty strings, as Java's `String.split` does. */
function dropTrailingEmpty(parts: string[]): string[] {
  while (parts.length > 1 && parts.at(-1) === "") parts.pop();
  return parts;
}

/** Two lines per entry, as `getAcl` prints them. */
export function aclLines(acl: readonly ACL[]): string[] {
  return acl.flatMap(({ perms, id }) => [
    printableData(`'${id.scheme},'${id.id}`),
    `: ${formatPerms(perms)}`,
  ]);
}
