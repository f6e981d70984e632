import { aclToEntries } from "../../../actions/znode-values.ts";
import { printableData } from "../../../tools/printable.ts";
import type { Invocation } from "../../frame/definition.ts";
import type { SessionFlags } from "../../frame/flags.ts";
import { checkPath } from "../../frame/path-check.ts";
import { statJson } from "../../print/stat-text.ts";
import { withSession } from "../../session/with-session.ts";
import { showStat } from "../../views/data.ts";

/** `menagerie stat`. */
export function stat(invocation: Invocation<SessionFlags>): Promise<number> {
  return withSession(invocation, (context) => showStat(checkPath(invocation.args[0]!), {}, context));
}

/** `menagerie acl get`. */
export function getAcl(invocation: Invocation<SessionFlags>): Promise<number> {
  return withSession(invocation, async ({ client, out }) => {
    const path = checkPath(invocation.args[0]!);
    const { acl, stat } = await client.getAcl(path);
    const entries = aclToEntries(acl);
    for (const entry of entries) out(printableData(entry));
    return { path, acl: entries, stat: statJson(stat) };
  });
}
