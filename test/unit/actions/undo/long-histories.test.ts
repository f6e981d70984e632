// What `undo PATH` makes of more changes than its first search holds. The property test has only short histories.
import { expect, test } from "vitest";
import { findDeletions } from "../../../../src/actions/undo/subtree-deletion.ts";
import type { ChangeLine, HistoryLine, HistoryQuery } from "../../../../src/protocol/history.ts";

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
  async function* sendQuery(query: HistoryQuery): AsyncIterable<HistoryLine> {
    const { from = 0, to = zxid, last = zxid, depth, path } = query;
    const period = lines.slice(Number(from), Number(to));
    const matches = period.filter((line) => depth === -1 || line.path === path);
    yield* matches.slice(-last);
    const dropped = matches.at(-last - 1);
    yield {
      type: "range",
      from: dropped?.zxid ?? `${from}`,
      ...(dropped && { fromTime: dropped.time }),
      to: `${to}`,
    };
  }
  const search = await findDeletions(sendQuery, "/t");
  return { ...search.certain, isCertain: search.certain !== undefined, search };
}

test.each([
  ["before", [WRITES, PARTIAL]],
  ["after", [PARTIAL, WRITES]],
])("a partial deletion competes with an undone one, despite many writes %s it", async (_, phases) => {
  const { isCertain, search } = await choose(CREATION, DELETION, CREATION, ...phases);
  expect([isCertain, [...search.candidates[0]!.paths.keys()]]).toEqual([false, ["/t/29", "/t/28"]]);
});

test("a deletion that began before the first window is found from its start", async () => {
  const { search } = await choose(CREATION, [
    ...DELETION.slice(0, 9),
    ...WRITES.slice(0, 19_975),
    ...DELETION.slice(9),
  ]);
  expect(Number(search.ofRoot!.first.zxid)).toBe(CREATION.length + 1);
});

test("the deletion of the root is certain, however many writes came before it", async () => {
  expect(await choose(CREATION, WRITES, DELETION)).toMatchObject({ isCertain: true });
});

test.each([
  [1, 2],
  [10, 1],
])("a first attempt is not overlooked behind %i windows of writes", async (windows, candidates) => {
  const writes = Array<Change[]>(windows).fill(WRITES).flat();
  const attempt = PARTIAL.map(([kind, path]): Change => [kind, path, { session: "0xa" }]);
  const { isCertain, search } = await choose(CREATION, attempt.concat(writes, DELETION.slice(2)));
  expect([isCertain, search.candidates.length]).toEqual([false, candidates]);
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
    [expect.stringContaining("not searched"), expect.stringContaining("name the deleted znode")],
  ]);
});

// The property test's applications have no markers, and their roots are persistent.
const EPHEMERAL = { before: { mode: "ephemeral", stat: {} } };

test.each([
  ["reaped", { session: "0x0", cause: "container" }],
  ["ephemeral", EPHEMERAL],
])("the deletion of a root that was %s is not mistaken for an older one", async (_, fields) => {
  const { search } = await choose(CREATION, DELETION, [["create", "/t"]], [["delete", "/t", fields]]);
  expect(search.candidates[0]!.first.zxid).toBe("64");
});

test("a znode that existed only within a txn is no deletion to undo", async () => {
  const marker: Change[] = [
    ["create", "/t/0/attempt", { zxid: "34" }],
    ["delete", "/t/0/attempt", { zxid: "34", before: { stat: { czxid: "34" } } }],
  ];
  expect(await choose(CREATION, PARTIAL, marker)).toMatchObject({
    isCertain: true,
    paths: new Set(["/t/29", "/t/28"]),
  });
});

test("a deletion is certain if a history that begins with a snapshot reaches 15 minutes further back", async () => {
  const time = "2030-01-01T01:00:00.000Z";
  async function* sendQuery({ from }: HistoryQuery): AsyncIterable<HistoryLine> {
    const change = { zxid: "0x9", time, session: "0x1", before: null, after: null };
    if (from === undefined) yield { type: "change", kind: "delete", path: "/t", ...change };
    yield { type: "range", from: "0x5", to: from === "2030-01-01T00:45:00.000Z" ? "0x6" : "0x0" };
  }
  expect((await findDeletions(sendQuery, "/t")).certain).toMatchObject({ from: "0x8" });
});
