import { expect, test } from "vitest";
import { keepRules } from "../../../src/backup/keep-rules.ts";
import { previewRules } from "../../../src/cli/commands/backup/restored-rules.ts";
import { readStoredRules } from "../../../src/core/access/rules/stored-rules.ts";
import { NO_CHANGE_SINK } from "../../../src/core/tree/tree-types.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { childOf, sequenceSuffix } from "../../../src/protocol/path.ts";
import { RULE_PREFIX, RULES_PATH } from "../../../src/protocol/rules.ts";
import { NO_SESSION } from "../../../src/protocol/session-id.ts";
import type { TxnBody } from "../../../src/protocol/txn.ts";
import { backupContext } from "../../support/cli/command-contexts.ts";
import { CoreHarness } from "../../support/core/core-harness.ts";
import { ADMIN_ACL, ruleData } from "../../support/core/rule-fixture.ts";
import { zx } from "../../support/data/storage.ts";
import { apply as applyAt, newDatabase, OPEN, setAclBody } from "../../support/data/tree.ts";
import { override } from "../../support/override.ts";

const pathOf = (id: number) => childOf(RULES_PATH, RULE_PREFIX + sequenceSuffix(id));
const blockOf = (name: string) => `subtree /${name} block`;

/** @param time when the first rule was added, which identifies the ensemble */
function treeWithRules(time: number, names: string[], removedIds: number[] = []) {
  const { tree } = new CoreHarness().machine.database;
  const apply = (body: TxnBody) =>
    tree.apply(
      { clientId: NO_SESSION, cxid: 0, zxid: zx(tree.lastProcessedZxid + 1), time, type: body.type },
      body,
      NO_CHANGE_SINK,
    );
  const create = (path: string, data: Uint8Array | null, parentCVersion: number) =>
    apply({ type: OpCode.create, path, data, acl: ADMIN_ACL, ephemeral: false, parentCVersion });
  create(RULES_PATH, null, 1);
  for (const [id, name] of names.entries()) create(pathOf(id), ruleData(blockOf(name)), id + 1);
  for (const id of removedIds) apply({ type: OpCode.delete, path: pathOf(id) });
  return tree;
}

test.each<[number[], Record<number, string>]>([
  [[], { 0: "a", 1: "b" }],
  [[0], { 1: "b" }],
  [[1], { 0: "a" }],
  [[0, 1], {}],
])("another ensemble's rules get ids that were never used, after the removal of %j", (removedIds, kept) => {
  const restored = treeWithRules(1000, ["x", "y"]);

  keepRules(treeWithRules(2000, ["a", "b"], removedIds), restored);

  expect(readStoredRules(restored).map(({ id, stored }) => [id, stored?.rule])).toEqual(
    Object.entries({ ...kept, 2: "x", 3: "y" }).map(([id, name]) => [id, blockOf(name)]),
  );
  expect(restored.cversion(restored.lookup(RULES_PATH)), "the next id").toBe(4);
});

test.each([
  ["the same ensemble", 2000, ["b", "c"]],
  ["another ensemble", 1000, ["b", "c", "a", "x"]],
])("a backup of %s duplicates no rule, even if the merge is repeated", (_, time, expected) => {
  const restored = treeWithRules(time, ["a", "b", "x"]);
  for (let count = 0; count < 2; count++) {
    keepRules(treeWithRules(2000, ["a", "b", "c"], [0]), restored);
    expect(readStoredRules(restored).map(({ stored }) => stored?.rule)).toEqual(expected.map(blockOf));
  }
});

test.each([
  [[], ADMIN_ACL, 7, 0],
  [[0], OPEN, 0, 1],
])(
  "after the removal of %j, the administrator stays only with a present rule",
  (removedIds, acl, aversion, warningCount) => {
    const [current, restored] = [treeWithRules(2000, ["a"], removedIds), treeWithRules(1000, ["x"])];
    applyAt(current, 9, setAclBody("/", ADMIN_ACL, 7));
    const warnings: string[] = [];
    previewRules(
      override(newDatabase(), { tree: current }),
      override(newDatabase(), { tree: restored }),
      backupContext({ print() {}, warn: (text: string) => warnings.push(text) }),
    );
    const root = restored.lookup("/");
    expect([restored.acl(root), restored.aversion(root), warnings.length]).toEqual([
      acl,
      aversion,
      warningCount,
    ]);
  },
);
