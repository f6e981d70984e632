// An old value may have been protected by a `read=` rule that no longer exists. History knows it, because rules are znodes.
import type { Client } from "../../client/index.ts";
import { HistoryError } from "../../protocol/history.ts";
import { nameOf } from "../../protocol/path.ts";
import { RULE_PREFIX, RULES_PATH, type StoredRule } from "../../protocol/rules.ts";
import type { Restriction } from "../exposure.ts";
import { absence } from "../walk/paced-walk.ts";
import type { SendQuery } from "./last-deletion.ts";

/**
 * The `read=` rules that were enforced at the zxid `from`, and have been removed since. Only an administrator without a
 * chroot can see them. For any other caller the result is empty.
 */
export async function rulesRemovedSince(
  client: Client,
  sendQuery: SendQuery,
  from: string,
): Promise<Restriction[]> {
  if (client.chroot !== "") return [];
  const present = await client.children(RULES_PATH).catch(absence);
  // The query loads a snapshot, which the usual undo does not need.
  if (typeof present === "string" || present.stat.pzxid <= Number(from)) return [];
  const removed: Restriction[] = [];
  try {
    for await (const line of sendQuery({ queryType: "state", path: RULES_PATH, depth: 1, at: from })) {
      if (line.type !== "znode" || line.path === RULES_PATH || !("data" in line)) continue;
      const name = nameOf(line.path);
      const top = present.children.includes(name) ? undefined : hiddenSubtree(line.data);
      if (top === undefined) continue;
      const rule = `the removed rule ${Number(name.slice(RULE_PREFIX.length))}`;
      removed.push({ name: rule, terms: rule, top, restrictsReads: true, restrictsWrites: false });
    }
  } catch (error) {
    // The caller's history covers the subtree of its undo, but not necessarily the rules.
    if (!(error instanceof HistoryError && ["NOAUTH", "PASTUNKNOWN"].includes(error.code))) throw error;
  }
  return removed;
}

/** The subtree that a stored rule hides for good. A damaged rule has hidden nothing. */
function hiddenSubtree(data: string | null): string | undefined {
  try {
    const { rule, reportOnly, expires } = JSON.parse(data ?? "") as StoredRule;
    const [scope, name, ...settings] = rule.trim().split(/\s+/);
    const hides = scope === "subtree" && settings.some((each) => /^(block$|read=)/.test(each));
    return hides && reportOnly !== true && expires === undefined ? decodeURIComponent(name!) : undefined;
  } catch {
    return undefined;
  }
}
