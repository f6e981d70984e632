// An operator blocks the client that destroyed the data, and then restores. The restore must not lift that block,
// nor revive a password of the administrator that has been replaced.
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
  /** The rules that this ensemble has removed together with their subtrees, and that return with them. */
  readonly returned: readonly RuleZnode[];
  /** The other rules of the backup that this ensemble has removed since. */
  readonly omitted: readonly RuleZnode[];
}

/**
 * Writes the present administrators and rules into a restored tree that no server uses yet. Repeating it changes
 * nothing.
 */
export function keepRules(current: DataTree, restored: DataTree): RestoredRules {
  keepAdministrators(current, restored);
  const kept = readStoredRules(current);
  const saved = readStoredRules(restored);
  const parent = current.lookup(RULES_PATH);
  const savedParent = restored.lookup(RULES_PATH);
  if (parent === NO_NODE) return { kept, added: saved, returned: [], omitted: [] };
  // The time of an ensemble's first rule identifies it, because no restore changes that.
  const firstMs = savedParent === NO_NODE ? current.ctime(parent) : restored.ctime(savedParent);
  const others = saved.filter(
    ({ stored }) => !kept.some((each) => JSON.stringify(each.stored) === JSON.stringify(stored)),
  );
  const [added, removed] = firstMs === current.ctime(parent) ? [[], others] : [others, []];
  // Removing the rule of a deleted subtree was no decision to publish its data, unless another rule has taken over.
  const returns = (znode: RuleZnode): boolean =>
    restrictsReads(znode) &&
    current.lookup(znode.rule!.name) === NO_NODE &&
    restored.lookup(znode.rule!.name) !== NO_NODE &&
    !kept.some((each) => restrictsReads(each) && each.rule!.name === znode.rule!.name);
  const returned = removed.filter(returns);
  const next = current.cversion(parent);
  const copies = [
    { ...copyOf(current, RULES_PATH, restored.cversion(restored.lookup(CONFIG_PATH)) || 1), time: firstMs },
    ...kept.map(({ path }) => copyOf(current, path, next)),
    ...[...added, ...returned].map(({ path }, at) => ({
      ...copyOf(restored, path, next + at + 1),
      path: childOf(RULES_PATH, RULE_PREFIX + sequenceSuffix(next + at)),
    })),
  ];
  for (const { path } of saved) apply(restored, { type: OpCode.delete, path });
  for (const { time, ...body } of copies.slice(savedParent === NO_NODE ? 0 : 1)) apply(restored, body, time);
  return { kept, added, returned, omitted: removed.filter((each) => !returned.includes(each)) };
}

function restrictsReads({ rule, stored }: RuleZnode): boolean {
  return rule?.readers !== undefined && stored?.reportOnly !== true;
}

function keepAdministrators(current: DataTree, restored: DataTree): void {
  if (!hasAdministrator(current)) return;
  const root = current.lookup(ROOT_PATH);
  apply(restored, {
    type: OpCode.setACL,
    path: ROOT_PATH,
    acl: current.acl(root),
    version: current.aversion(root),
  });
}

function apply(tree: DataTree, body: TxnBody, time = 0): void {
  const header = { clientId: NO_SESSION, cxid: 0, zxid: tree.lastProcessedZxid, time, type: body.type };
  tree.apply(header, body, NO_CHANGE_SINK);
}

/** Whether the ACL of `/` names an administrator. */
export function hasAdministrator(tree: DataTree): boolean {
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
