// An operator blocks the client that destroyed the data, and then restores. The restore must not lift that block.
import { type RuleZnode, readStoredRules } from "../core/access/rules/stored-rules.ts";
import type { DataTree } from "../core/tree/data-tree.ts";
import { NO_CHANGE_SINK, NO_NODE } from "../core/tree/tree-types.ts";
import { OpCode } from "../protocol/opcode.ts";
import { CONFIG_PATH, childOf, ROOT_PATH, sequenceSuffix } from "../protocol/path.ts";
import { ruleAuthoritiesOf } from "../protocol/rule-authorities.ts";
import { RULE_PREFIX, RULES_PATH } from "../protocol/rules.ts";
import { NO_SESSION } from "../protocol/session-id.ts";
import type { TxnBody } from "../protocol/txn.ts";

/** What a restore does with the rules. */
export interface RestoredRules {
  /** The present rules, all of which stay. */
  readonly kept: readonly RuleZnode[];
  /** The rules of another ensemble's backup, which its data needs. */
  readonly added: readonly RuleZnode[];
  /** The rules of the backup that this ensemble has removed since. */
  readonly omitted: readonly RuleZnode[];
}

/** Writes the present rules into a restored tree that no server uses yet. Repeating it changes nothing. */
export function keepRules(current: DataTree, restored: DataTree): RestoredRules {
  const kept = readStoredRules(current);
  const saved = readStoredRules(restored);
  const parent = current.lookup(RULES_PATH);
  const savedParent = restored.lookup(RULES_PATH);
  if (parent === NO_NODE) return { kept, added: saved, omitted: [] };
  // The time of an ensemble's first rule identifies it, because no restore changes that.
  const firstMs = savedParent === NO_NODE ? current.ctime(parent) : restored.ctime(savedParent);
  const others = saved.filter(
    ({ stored }) => !kept.some((each) => JSON.stringify(each.stored) === JSON.stringify(stored)),
  );
  const [added, omitted] = firstMs === current.ctime(parent) ? [[], others] : [others, []];
  const next = current.cversion(parent);
  const copies = [
    { ...copyOf(current, RULES_PATH, restored.cversion(restored.lookup(CONFIG_PATH)) || 1), time: firstMs },
    ...kept.map(({ path }) => copyOf(current, path, next)),
    ...added.map(({ path }, at) => ({
      ...copyOf(restored, path, next + at + 1),
      path: childOf(RULES_PATH, RULE_PREFIX + sequenceSuffix(next + at)),
    })),
  ];
  const apply = (body: TxnBody, time = 0): unknown =>
    restored.apply(
      { clientId: NO_SESSION, cxid: 0, zxid: restored.lastProcessedZxid, time, type: body.type },
      body,
      NO_CHANGE_SINK,
    );
  for (const { path } of saved) apply({ type: OpCode.delete, path });
  for (const { time, ...body } of copies.slice(savedParent === NO_NODE ? 0 : 1)) apply(body, time);
  // Without an administrator nobody could remove the rules, and a blocked client could not become one.
  if (kept.length > 0 && hasAdministrator(current) && !hasAdministrator(restored)) {
    const present = current.lookup(ROOT_PATH);
    apply({
      type: OpCode.setACL,
      path: ROOT_PATH,
      acl: current.acl(present),
      version: current.aversion(present),
    });
  }
  return { kept, added, omitted };
}

function hasAdministrator(tree: DataTree): boolean {
  return ruleAuthoritiesOf(tree.acl(tree.lookup(ROOT_PATH))).exempt.length > 0;
}

function copyOf(tree: DataTree, path: string, parentCVersion: number) {
  const node = tree.lookup(path);
  const data = tree.data(node);
  return {
    type: OpCode.create,
    path,
    data: data && new Uint8Array(data),
    acl: tree.acl(node),
    ephemeral: false,
    parentCVersion,
    time: tree.ctime(node),
  };
}
