// An operator blocks the client that destroyed the data, and then restores. The restore must not lift that block,
// nor revive a password of the administrator that has been replaced.
import { type RuleZnode, readStoredRules, restrictsReads } from "../core/access/rules/stored-rules.ts";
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
  const saved = readStoredRules(restored);
  if (current.lookup(RULES_PATH) === NO_NODE) return { kept: [], added: saved, returned: [], omitted: [] };
  const rules = compareRules(current, restored, saved);
  if (restored.lookup(RULES_PATH) === NO_NODE) copyParentOfRules(current, restored);
  replaceRules(current, restored, saved, rules);
  return rules;
}

/** Decides which of the backup's rules, `saved`, stay beside the present ones. */
function compareRules(current: DataTree, restored: DataTree, saved: readonly RuleZnode[]): RestoredRules {
  const kept = readStoredRules(current);
  const keptTexts = new Set(kept.map(({ stored }) => JSON.stringify(stored)));
  const onlyInBackup = saved.filter(({ stored }) => !keptTexts.has(JSON.stringify(stored)));
  if (firstRuleMs(restored) !== firstRuleMs(current))
    return { kept, added: onlyInBackup, returned: [], omitted: [] };

  // This ensemble has removed those rules since the backup. Removing the rule of a deleted subtree was no decision to
  // publish its data, so that rule returns with the subtree, unless another rule has taken over.
  const isSubtreeRestored = (path: string): boolean =>
    current.lookup(path) === NO_NODE && restored.lookup(path) !== NO_NODE;
  const isRestricted = (path: string): boolean =>
    kept.some((each) => restrictsReads(each) && each.rule!.name === path);
  const returns = (znode: RuleZnode): boolean =>
    restrictsReads(znode) && isSubtreeRestored(znode.rule!.name) && !isRestricted(znode.rule!.name);
  const omitted = onlyInBackup.filter((znode) => !returns(znode));
  return { kept, added: [], returned: onlyInBackup.filter(returns), omitted };
}

/** The time of an ensemble's first rule identifies the ensemble, because no restore changes it. */
function firstRuleMs(tree: DataTree): number | undefined {
  const parent = tree.lookup(RULES_PATH);
  return parent === NO_NODE ? undefined : tree.ctime(parent);
}

function copyParentOfRules(current: DataTree, restored: DataTree): void {
  const parentCVersion = restored.cversion(restored.lookup(CONFIG_PATH)) || 1;
  const { time, ...body } = copyOf(current, RULES_PATH, parentCVersion);
  apply(restored, body, time);
}

/** The present rules keep their numbers. Those from the backup get the next free ones. */
function replaceRules(
  current: DataTree,
  restored: DataTree,
  saved: readonly RuleZnode[],
  { kept, added, returned }: RestoredRules,
): void {
  const next = current.cversion(current.lookup(RULES_PATH));
  const present = kept.map(({ path }) => copyOf(current, path, next));
  const renumbered = [...added, ...returned].map(({ path }, at) => ({
    ...copyOf(restored, path, next + at + 1),
    path: childOf(RULES_PATH, RULE_PREFIX + sequenceSuffix(next + at)),
  }));
  for (const { path } of saved) apply(restored, { type: OpCode.delete, path });
  for (const { time, ...body } of [...present, ...renumbered]) apply(restored, body, time);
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
