import { describe, expect, test, vi } from "vitest";
import type { Part } from "../../../src/backup/backup-archive.ts";
import { BackupRejectedError } from "../../../src/backup/backup-rejected-error.ts";
import { branchesOf, chooseBranch } from "../../../src/backup/branches.ts";
import { checkpointOf } from "../../../src/backup/checkpoint.ts";
import { protectedSeries } from "../../../src/backup/protected-series.ts";
import { prune } from "../../../src/backup/retention.ts";
import { emptyDatabase } from "../../../src/backup/snapshot-stream.ts";
import { backupContext } from "../../support/cli/command-contexts.ts";
import { zx } from "../../support/data/storage.ts";

const EMPTY = checkpointOf(emptyDatabase(), 0);
const DAY_MS = 86_400_000;
const [A, B, ALONE, RENAMED] = [["a:1"], ["b:1"], ["a:/d"], ["b:/d"]];

/** The full backup of a series such as `2-a`. */
function full(series: string, day: number, servers?: string[], fields: Partial<Part> = {}): Part {
  const position = { zxid: zx(day), timeMs: day * DAY_MS };
  return {
    name: `${series}-0-0`,
    parent: null,
    bytes: 0,
    from: position,
    to: { ...EMPTY, ...position, ...(servers && { servers }) },
    ...fields,
  };
}

describe("the branch to restore", () => {
  const choose = (parts: Part[], wanted?: string) => chooseBranch(branchesOf(parts), wanted, "/b").id;
  const successor = [full("3-a", 2, A, { branch: "new" }), full("4-a", 3, A, { branch: "new" })];

  test.each(["::1", "[::1]", "main"])("is found by %s, although its last source had no names", (wanted) => {
    expect(choose([full("1-a", 0, ["[::1]:1"]), full("2-a", 1), ...successor], wanted)).toBe("main");
  });

  test("must be named, even if the other has ended long before it", () => {
    expect(() => choose([full("1-a", 1, A), ...successor])).toThrow("Choose one with --branch");
    expect(() => choose([full("1-a", 1, A), ...successor], "a")).toThrow("diverged");
  });
});

const gapOn = (day: number) => [full("1-a", 0, A), full("2-a", day, A, { lastGap: "2-a-0-0" })];

test.each<[string, Part[], string[] | undefined, string[]]>([
  ["a later branch of the same servers", [full("1-a", 0, A)], A, ["1-a"]],
  ["a later branch of other servers", [full("1-a", 0, A)], B, []],
  ["a gap 30 days ago", gapOn(70), undefined, ["1-a"]],
  ["a gap 31 days ago", gapOn(69), undefined, []],
  ["an old gap beside another branch", gapOn(1), B, ["1-a"]],
  ["an old renaming", [full("1-a", 0, ALONE), full("2-a", 1, RENAMED)], undefined, []],
  ["a recent renaming", [full("1-a", 0, ALONE), full("2-a", 99, RENAMED)], undefined, ["1-a"]],
  ["a standalone server before an ensemble", [full("1-a", 0, ALONE), full("2-a", 1, A)], undefined, ["1-a"]],
  ["an ensemble before a standalone server", [full("1-a", 0, A), full("2-a", 1, ALONE)], undefined, ["1-a"]],
  ["two writers at once", [full("1-a", 0, A), full("1-b", 1, A)], undefined, ["1-a", "1-b"]],
])("the series that are protected after %s", (_, catalog, other, expected) => {
  const others = branchesOf(other ? [full("9-a", 5, other, { branch: "other" })] : []);
  expect([
    ...protectedSeries(catalog, others, { ...catalog.at(-1)!.to, timeMs: 100 * DAY_MS }, false),
  ]).toEqual(expected);
});

describe("a series that is kept for its age", () => {
  const catalog = [0, 1, 9, 10, 10].map((day, at) => full(`${at + 1}-a`, day));

  function pruneWith(error: Error | undefined, kept: string[] = [], warn = vi.fn()) {
    async function* read(part: Part) {
      if (error && part === catalog[2]) throw error;
      yield Buffer.of();
    }
    const { archive } = backupContext({ archive: { read, store: { async remove() {} } } });
    return prune(
      archive,
      catalog,
      { keepCount: 2, fullIntervalMs: DAY_MS, nowMs: 10 * DAY_MS, protectedSeries: new Set(kept) },
      warn,
    );
  }

  test("replaces older ones only if it can be read", async () => {
    expect(await pruneWith(undefined)).toEqual(["2-a-0-0", "1-a-0-0"]);
    for (const kind of ["broken", "cut", "foreign", "missing", "archived"] as const)
      expect(await pruneWith(new BackupRejectedError(kind, ""))).toEqual(["1-a-0-0"]);
    await expect(pruneWith(new BackupRejectedError("unreachable", "down"))).rejects.toThrow("down");
  });

  test("is counted in the suggested command", async () => {
    const warn = vi.fn();
    expect(await pruneWith(undefined, ["1-a"], warn)).toEqual(["2-a-0-0"]);
    expect(warn.mock.calls).toEqual([[expect.stringContaining("--keep 3 --force-prune")]]);
  });
});
