// What `undo PATH` makes of more changes than its first search holds. The property test has only short histories.
import { expect, test } from "vitest";
import { findDeletions, suggestionFor } from "../../../../src/actions/undo/subtree-deletion.ts";
import type { ChangeLine, HistoryQuery } from "../../../../src/protocol/history.ts";

type Change = readonly [kind: ChangeLine["kind"], path: string, fields?: object];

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
    return changes.map(
      ([kind, path, fields]): ChangeLine => ({ ...shared, zxid: `${++zxid}`, time, ...fields, kind, path }),
    );
  });
  const queries: HistoryQuery[] = [];
  async function* sendQuery(query: HistoryQuery): AsyncIterable<ChangeLine> {
    const { from = 0, to = zxid, last = zxid, depth, path } = query;
    queries.push(query);
    const period = lines.slice(Number(from), Number(to));
    yield* period.filter((line) => depth === -1 || line.path === path).slice(-last);
  }
  const search = await findDeletions(sendQuery, "/t");
  const chosen = search.certain ?? (await suggestionFor(sendQuery, search));
  return { ...chosen, isCertain: search.certain !== undefined, search, queries };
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

test("a deletion that began before the first window is found from its start", async () => {
  const { from } = await choose(CREATION, [
    ...DELETION.slice(0, 9),
    ...WRITES.slice(0, 19_975),
    ...DELETION.slice(9),
  ]);
  expect(Number(from)).toBe(CREATION.length);
});

test("a widened search still passes over the work of a consumer", async () => {
  const work: Change[] = [
    ["delete", "/t/1/a"],
    ["create", "/t/1/b"],
  ];
  const { paths } = await choose(CREATION, DELETION, CREATION, PARTIAL, WRITES, work);
  expect(paths).toEqual(new Set(["/t/29", "/t/28"]));
});

test("the deletion of the root is certain, however many writes came before it", async () => {
  expect(await choose(CREATION, WRITES, DELETION)).toMatchObject({ isCertain: true });
});

test("a clock that is set back does not join two deletions of one session", async () => {
  const { search } = await choose(
    CREATION,
    [PARTIAL[0]!],
    [["delete", "/t/5", { session: "0x2", time: "1969-01-01T00:00:00Z" }]],
  );
  expect([search.certain, search.candidates.length]).toEqual([undefined, 2]);
});

test.each<[string, Change[][]]>([
  ["before a deletion below the root", [CREATION, PARTIAL, WRITES, [["delete", "/t/5"]]]],
  ["after the root's deletion", [CREATION, DELETION, CREATION, PARTIAL, ...Array(5).fill(WRITES)]],
])("a choice is not certain if changes %s were not searched", async (_, phases) => {
  const { isCertain, search } = await choose(...phases);
  expect([isCertain, search.candidates.length, search.notes]).toEqual([
    false,
    1,
    [expect.stringContaining("not searched")],
  ]);
});
