import { IN_FLIGHT_MAX, inParallel } from "../../base/concurrency.ts";
import type { Client } from "../../client/index.ts";
import { grantsMore } from "../acl-entry.ts";
import { listed } from "../action-error.ts";
import { inspect, isWithin, serverPathOf } from "../inspect.ts";
import { absence } from "../walk/paced-walk.ts";
import { aclToEntries } from "../znode-values.ts";
import { OPEN, resolvedAcl } from "./import-access.ts";
import type { ImportWrite } from "./import-target.ts";

/** The znodes that an import deletes and creates. */
interface Replacement {
  readonly root: string;
  readonly deleted: readonly string[];
  readonly created: readonly ImportWrite[];
  /** What an `auth` entry stands for. */
  readonly identities: readonly string[] | undefined;
}

/**
 * Describes how an import deletes restricted znodes and creates more open ones. A renamed file arrives as such a pair, and
 * its new znode has neither the ACL nor the rules of the old one, so a secret would silently become public.
 */
export async function lostRestrictions(client: Client, change: Replacement): Promise<string[]> {
  if (change.deleted.length === 0 || change.created.length === 0) return [];
  return [...(await lostAcls(client, change)), ...(await lostRules(client, change))];
}

async function lostAcls(client: Client, { deleted, created, identities }: Replacement): Promise<string[]> {
  const stored = await inParallel(
    deleted,
    async (path) => {
      const reply = await client.getAcl(path).catch(absence);
      return typeof reply === "object" ? [{ path, acl: aclToEntries(reply.acl) }] : [];
    },
    IN_FLIGHT_MAX,
  );
  const before = groupedByAcl(stored.flat());
  const after = groupedByAcl(
    created.map(({ path, acl = OPEN }) => ({ path, acl: resolvedAcl(acl, identities) })),
  );
  const restricted = before.filter((old) => after.some(({ acl }) => grantsMore(acl, old.acl)));
  const open = after.filter(({ acl }) => restricted.some((old) => grantsMore(acl, old.acl)));
  if (open.length === 0) return [];
  const names = (groups: readonly AclGroup[]): string => listed(groups.flatMap(({ paths }) => paths).sort());
  return [
    `The ACL of the new ${names(open)} allows more than that of the deleted ${names(restricted)}. A renamed znode does not keep its ACL. To keep it, rename the znode with menagerie move first`,
  ];
}

interface AclGroup {
  readonly acl: readonly string[];
  readonly paths: string[];
}

/** A tree has few distinct ACLs, so comparing groups avoids comparing every pair of znodes. */
function groupedByAcl(znodes: readonly { path: string; acl: readonly string[] }[]): AclGroup[] {
  const groups = new Map<string, AclGroup>();
  for (const { path, acl } of znodes) {
    const key = JSON.stringify(acl);
    if (!groups.has(key)) groups.set(key, { acl, paths: [] });
    groups.get(key)!.paths.push(path);
  }
  return [...groups.values()];
}

async function lostRules(client: Client, { root, deleted, created }: Replacement): Promise<string[]> {
  const policies = (await inspect(client, "policies", root)) ?? [];
  return policies.flatMap(({ top, restrictsReads }) => {
    const isCovered = (path: string): boolean => isWithin(serverPathOf(client, path), top);
    if (!restrictsReads || !deleted.some(isCovered)) return [];
    const outside = created.map(({ path }) => path).filter((path) => !isCovered(path));
    if (outside.length === 0) return [];
    return `A rule restricts reading the deleted znodes in ${top}, but does not cover the new ${listed(outside)}. If they were renamed, restrict them with menagerie rule add first`;
  });
}
