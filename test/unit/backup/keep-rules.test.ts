import { expect, test } from "vitest";
import { keepRules } from "../../../src/backup/keep-rules.ts";
import { previewRules } from "../../../src/cli/commands/backup/restored-rules.ts";
import { readStoredRules } from "../../../src/core/access/rules/stored-rules.ts";
import type { DataTree } from "../../../src/core/tree/data-tree.ts";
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
function treeWithRules(time: number, names: string[], removedIds: number[] = [], textOf = blockOf) {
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
  for (const [id, name] of names.entries()) create(pathOf(id), ruleData(textOf(name)), id + 1);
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

function preview(current: DataTree, restored: DataTree): string {
  const lines: string[] = [];
  const add = (text: string) => void lines.push(text);
  const [present, saved] = [current, restored].map((tree) => override(newDatabase(), { tree }));
  previewRules(present!, saved!, backupContext({ print: add, warn: add }));
  return lines.join("\n");
}

const adminWith = (hash: string) => [
  { perms: 31, id: { scheme: "digest", id: `root:${hash}` } },
  { perms: 1, id: { scheme: "world", id: "anyone" } },
];

test.each([
  [
    "none",
    OPEN,
    /keep the present ACL of \/: digest:root:x:cdrwa,world:anyone:r\n.*backup's ACL of \/: world:anyone:cdrwa$/,
  ],
  [
    "a leaked password",
    adminWith("s3cr3t"),
    /backup's ACL of \/: digest:root:x:cdrwa,world:anyone:r, with another password$/,
  ],
  ["the same", adminWith("present"), /^$/],
])(
  "the present administrator stays if the backup has %s, however often its ACL was edited",
  (_, acl, plan) => {
    const [current, restored] = [newDatabase().tree, newDatabase().tree];
    applyAt(current, 9, setAclBody("/", adminWith("present"), 1));
    applyAt(restored, 9, setAclBody("/", acl, 7));
    expect(preview(current, restored)).toMatch(plan);
    expect(restored.acl(restored.lookup("/"))).toEqual(adminWith("present"));
  },
);

test("a server without an administrator gets that of the backup, and is told how to keep its own", () => {
  const restored = newDatabase().tree;
  applyAt(restored, 9, setAclBody("/", ADMIN_ACL, 1));
  expect(preview(newDatabase().tree, restored)).toMatch(/replace the present ACL.*menagerie init-admin/s);
  expect(restored.acl(restored.lookup("/"))).toEqual(ADMIN_ACL);
});

test.each([
  ["returns with its deleted subtree", "read=sasl:a", undefined, false, true],
  ["returns beside a limit", "read=sasl:a", "requests=5", false, true],
  ["stays away from data that still exists", "read=sasl:a", undefined, true, false],
  ["stays away if another has replaced it", "read=sasl:a", "read=sasl:b", false, false],
  ["stays away if it hid nothing", "write=sasl:a", undefined, false, false],
])("a removed rule %s", (_, removed, present, hasData, returns) => {
  const texts = [removed, ...(present ? [present] : [])].map((each) => `subtree /a ${each}`);
  const [current, restored] = [
    treeWithRules(1000, texts, [0], String),
    treeWithRules(1000, [texts[0]!], [], String),
  ];
  const create = {
    type: OpCode.create,
    path: "/a",
    data: null,
    acl: OPEN,
    ephemeral: false,
    parentCVersion: 5,
  };
  for (const tree of hasData ? [current, restored] : [restored]) applyAt(tree, 9, create);
  for (let count = 0; count < 2; count++) {
    keepRules(current, restored);
    const rules = readStoredRules(restored).map(({ stored }) => stored?.rule);
    expect(rules).toEqual([...texts.slice(1), ...(returns ? [texts[0]] : [])]);
  }
});
