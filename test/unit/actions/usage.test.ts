import { afterEach, expect, test, vi } from "vitest";
import { measureUsage } from "../../../src/actions/usage.ts";
import type { ScanStep } from "../../../src/actions/walk/tree-scan.ts";
import { TreeScan } from "../../../src/actions/walk/tree-scan.ts";
import { emptyPage } from "../../../src/protocol/children-scan.ts";
import { idleClient } from "../../support/clients/idle-client.ts";

afterEach(() => void vi.restoreAllMocks());

/** A page with children that need their own scan, and a number of summed leaves. Each znode has two bytes. */
function step(parent: string, names: string[], leaves: number, isLast = true) {
  const entries = names.map((name) => ({ name, znodes: 1, bytes: 2, children: 1, isPartial: true }));
  return { parent, isLast, page: { ...emptyPage(), entries, rest: { znodes: leaves, bytes: 2 * leaves } } };
}

const [FIRST, LAST] = [step("/", ["a"], 1, false), step("/", [], 2)];
const [CHILD, GRANDCHILD] = [step("/a", ["b"], 4), step("/a/b", [], 8)];

test.each([
  ["the deepest znode is read last", [FIRST, LAST, CHILD, GRANDCHILD]],
  ["a child is complete between its parent's pages", [FIRST, CHILD, GRANDCHILD, LAST]],
  ["a recreated child is listed and read twice", [FIRST, step("/", ["a"], 2), CHILD, CHILD, GRANDCHILD]],
])("each znode counts once if %s", async (_, steps) => {
  vi.spyOn(TreeScan.prototype, "steps").mockImplementation(async function* () {
    yield* steps;
  });
  const client = { get: async () => ({ stat: { dataLength: 2, numChildren: 4 } }) };
  const { subtrees } = await measureUsage(idleClient(client), "/", {
    levels: 1,
    signal: new AbortController().signal,
  });
  expect(subtrees).toMatchObject([
    { path: "/", znodes: 18, bytes: 36, others: { znodes: 3, bytes: 6 } },
    { path: "/a", znodes: 14, bytes: 28 },
  ]);
});

function measure(steps: ScanStep[], options: object = {}) {
  vi.spyOn(TreeScan.prototype, "steps").mockImplementation(async function* () {
    yield* steps;
  });
  const client = { get: async () => ({ stat: { dataLength: 0, numChildren: 3 } }) };
  return measureUsage(idleClient(client), "/", { signal: new AbortController().signal, ...options });
}

test.each([
  [{}, 3],
  [{ top: 4 }, 4],
  [{ levels: 2 }, 5],
])("with %j, %i small children of a large subtree are listed", async (options, count) => {
  const leaves = step("/a", [..."vwxyz"], 100_000);
  for (const entry of leaves.page.entries) Object.assign(entry, { children: 0, isPartial: false });
  const { subtrees } = await measure([step("/", ["a"], 0), leaves], options);
  expect(subtrees.filter(({ depth }) => depth === 2)).toHaveLength(count);
});

test.each([
  [[999, 5, 5], undefined],
  [[1000, 5, 5], { path: "/a", children: 1000 }],
  [[1000, 3000, 2000], { path: "/b", children: 3000 }],
])("of znodes with %j children, the report names %j as the widest", async (widths, widest) => {
  const top = step("/", [..."abc"], 0);
  for (const [at, entry] of top.page.entries.entries()) entry.children = widths[at]!;
  const steps = [top, ...top.page.entries.map(({ name, children }) => step(`/${name}`, [], children))];
  expect((await measure(steps, { levels: 1 })).widest).toEqual(widest);
});
