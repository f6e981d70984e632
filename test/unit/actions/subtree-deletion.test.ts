import { expect, test } from "vitest";
import { subtreeDeletion } from "../../../src/actions/undo/subtree-deletion.ts";
import type { ChangeLine, HistoryQuery } from "../../../src/protocol/history.ts";

type Change = readonly [kind: ChangeLine["kind"], path: string];

const TREE = ["/t", ...Array.from({ length: 30 }, (_, at) => `/t/${at}`)];
const CREATION = TREE.map((path): Change => ["create", path]);
const DELETION = TREE.toReversed().map((path): Change => ["delete", path]);
const PARTIAL = DELETION.slice(0, 2);
/** More changes than the first window of a search holds. */
const WRITES = Array<Change>(20_100).fill(["setData", "/t/0"]);

/** Chooses the deletion to undo in a history in which each phase has a session and an hour of its own. */
async function choose(...phases: Change[][]) {
  let zxid = 0;
  const lines = phases.flatMap((changes, at) => {
    const shared = { type: "change", session: `0x${at + 1}`, before: null, after: null } as const;
    const time = new Date(at * 3_600_000).toISOString();
    return changes.map(([kind, path]): ChangeLine => ({ ...shared, kind, path, time, zxid: `${++zxid}` }));
  });
  const queries: HistoryQuery[] = [];
  async function* sendQuery(query: HistoryQuery): AsyncIterable<ChangeLine> {
    const { from = 0, to = zxid, last = zxid, depth, path } = query;
    queries.push(query);
    const period = lines.slice(Number(from), Number(to));
    yield* period.filter((line) => depth === -1 || line.path === path).slice(-last);
  }
  return { ...(await subtreeDeletion(sendQuery, "/t", true)), queries };
}

test.each([
  ["before", [WRITES, PARTIAL]],
  ["after", [PARTIAL, WRITES]],
])("a partial deletion is preferred to an undone one, despite many writes %s it", async (_, phases) => {
  const { paths } = await choose(CREATION, DELETION, CREATION, ...phases);
  expect(paths).toEqual(new Set(["/t/29", "/t/28"]));
});

test("the sampling ends at a majority", async () => {
  const { queries } = await choose(CREATION, DELETION, CREATION, PARTIAL);
  expect(queries.filter(({ from, depth }) => from !== undefined && depth === undefined)).toHaveLength(8);
});

test.each([
  [3, false],
  [4, true],
])("if %i of 6 znodes were created again, the deletion counts as undone: %s", async (count, isUndone) => {
  const { paths } = await choose(
    CREATION.slice(0, 6),
    DELETION.slice(-6),
    CREATION.slice(0, count),
    DELETION.slice(-3, -1),
  );
  expect(paths !== undefined).toBe(isUndone);
});

test("a partial deletion does not restore a znode that was created again during it", async () => {
  const { paths } = await choose(CREATION, [
    ...DELETION.slice(0, 9),
    ["create", "/t/29"],
    ...DELETION.slice(9, 12),
  ]);
  expect(paths).toEqual(new Set(DELETION.slice(1, 12).map(([, path]) => path)));
});

test("a deletion that began before the first window is found from its start", async () => {
  const { from } = await choose(CREATION, [
    ...DELETION.slice(0, 9),
    ...WRITES.slice(0, 19_975),
    ...DELETION.slice(9),
  ]);
  expect(Number(from)).toBe(CREATION.length);
});

test("the notes name only those earlier deletions that are still in effect", async () => {
  const { notes } = await choose(CREATION, PARTIAL, [["create", "/t/28"]], DELETION.slice(1));
  expect(notes[1]).toMatch(/1 earlier deletion, .*: \/t\/29\. /);
});
