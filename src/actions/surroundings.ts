// The reads that `exposure.ts` decides on.
import { IN_FLIGHT_MAX, inParallel } from "../base/concurrency.ts";
import type { Client } from "../client/index.ts";
import { INSPECTIONS, inspectionIn } from "../protocol/inspection.ts";
import { childOf, parentOf } from "../protocol/path.ts";
import type { Surroundings } from "./exposure.ts";
import type { Origin } from "./import/import-exposure.ts";
import { isWithin } from "./inspect.ts";
import { absence } from "./walk/paced-walk.ts";
import { aclToEntries } from "./znode-values.ts";

/** Needs one request, and no permission. An Apache server reports no rules, and enforces none. */
export async function surroundingsOf(client: Client, path: string): Promise<Surroundings> {
  const { chroot } = client;
  const hasChroot = chroot !== "";
  const reply = await client.get(childOf(path, INSPECTIONS.policies)).catch(absence);
  // A missing znode has no ACL, so it is a rule that has denied the read.
  if (reply === "NOAUTH") {
    const rule = { name: "a rule", top: path, terms: path, restrictsReads: true, restrictsWrites: true };
    return { rules: [rule], hasChroot };
  }
  const policies = reply === "NONODE" ? undefined : inspectionIn<"policies">(reply);
  const rules = (policies ?? [])
    .filter(({ restrictsReads, restrictsWrites }) => restrictsReads || restrictsWrites)
    .map((rule) => ({ ...rule, top: isWithin(chroot, rule.top) ? "/" : rule.top.slice(chroot.length) }));
  return { rules, hasChroot };
}

/** The ACLs of the znodes that exist. One that the caller may not read is empty. */
export async function aclsOf(client: Client, paths: Iterable<string>): Promise<Map<string, string[]>> {
  const read = async (path: string): Promise<[string, string[]][]> => {
    const reply = await client.getAcl(path).catch(absence);
    return reply === "NONODE" ? [] : [[path, reply === "NOAUTH" ? [] : aclToEntries(reply.acl)]];
  };
  return new Map((await inParallel([...paths], read, IN_FLIGHT_MAX)).flat());
}

/** What protects the source of a copy or a move, besides its own ACLs. */
export async function originOf(client: Client, source: string, route: Origin["route"]): Promise<Origin> {
  const parent = parentOf(source);
  const hasParent = parent !== undefined && (parent !== "/" || client.chroot !== "");
  const [{ rules }, acls] = await Promise.all([
    surroundingsOf(client, source),
    aclsOf(client, hasParent ? [parent] : []),
  ]);
  return { route, rules, parentAcl: [...acls.values()][0] };
}
