import { oneLineJson } from "../../../base/text.ts";
import { formatPerms } from "../../../client/acl.ts";
import type { ACL } from "../../../protocol/records/data.ts";
import type { FilterOptions } from "../../../tools/toolkits/entry-filter.ts";

/** The options that `menagerie log` and `menagerie snapshot` share. */
export interface ListingOptions extends FilterOptions {
  readonly json?: true;
}

/** The fields of one line of a listing. Undefined ones are left out. */
export type ListingFields = Readonly<Record<string, unknown>>;

/** Formats a line as JSON, or for people: the values of `columns`, and then `details` as `name=value`. */
export function entryLine(columns: ListingFields, details: ListingFields, { json }: ListingOptions): string {
  if (json) return `${oneLineJson({ ...columns, ...details })}\n`;
  const args = [];
  for (const value of Object.values(columns)) if (value !== undefined) args.push(arg(value));
  for (const [name, value] of Object.entries(details))
    if (value !== undefined) args.push(`${name}=${arg(value)}`);
  return `${args.join(" ")}\n`;
}

/** Quotes everything but simple words, so that stored data can neither break the line nor control the terminal. */
function arg(value: unknown): string {
  if (typeof value === "string" && value !== "null" && /^[\w/.:-]+$/.test(value)) return value;
  return oneLineJson(value);
}

/** Formats each entry as `scheme:id:permissions`. Unlike the client's `formatAcl`, it accepts whatever a file holds. */
export function aclTexts(acl: readonly ACL[] | null | undefined): string[] | undefined {
  return acl?.map(({ perms, id }) => `${id.scheme}:${id.id}:${formatPerms(perms & 0b11111)}`);
}

/** Formats a time in ISO 8601. Returns null for a corrupt value that is not a valid date. */
export function isoTime(timeMs: number): string | null {
  return new Date(timeMs).toJSON();
}
