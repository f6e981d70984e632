import { expect, test } from "vitest";
import { DeletionGuard, type PendingChanges } from "../../../src/cli/directory/deletion-guard.ts";
import { combinations } from "../../support/combinations.ts";

const NOTHING = {
  vanished: new Set<string>(),
  written: new Set<string>(),
  created: new Set<string>(),
  blocksWrite: false,
  multis: [],
};
const OTHER = new Set(["/other"]);

test.each<[string, Partial<PendingChanges>, string[]]>([
  ["changes a znode", { written: OTHER }, []],
  ["creates a znode", { written: OTHER, created: OTHER }, []],
  ["deletes an ephemeral", { vanished: OTHER }, []],
  ["brings back a znode whose file has stayed", {}, [...OTHER]],
])("no deletion is held back from a txn that also %s", (_, change, returned) => {
  for (const [paths, earlier, isTxnKnown] of combinations(
    [["/a"], ["/a", "/b", "/c"]],
    [[], ["/x", "/y", "/z"]],
    [true, false],
  )) {
    const guard = new DeletionGuard();
    guard.review({ ...NOTHING, deleted: new Set([...earlier, ...returned]) });
    expect([...guard.held]).toEqual([...earlier, ...returned]);
    const multis = isTxnKnown ? [{ paths: [...OTHER, ...paths] }] : undefined;
    guard.review({ ...NOTHING, ...change, deleted: new Set([...earlier, ...paths]), multis });
    expect(paths.filter((path) => guard.held.has(path))).toEqual([]);
  }
});
