import { Readable } from "node:stream";
import { expect, test } from "vitest";
import { subtreeDeletion } from "../../../../src/actions/undo/subtree-deletion.ts";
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
      ([kind, path, fields]): ChangeLine => ({ ...shared, zxid: `${++zxid}`, ...fields, kind, path, time }),
    );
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

const afterReturnOf = (count: number) =>
  choose(CREATION.slice(0, 6), DELETION.slice(-6), CREATION.slice(0, count), DELETION.slice(-3, -1));

test("a deletion counts as undone if all its znodes were created again, and as not undone up to half of them", async () => {
  expect((await afterReturnOf(3)).paths).toBeUndefined();
  expect((await afterReturnOf(6)).paths).toEqual(new Set(["/t/1", "/t/0"]));
});

test.each([4, 5])("if %i of 6 znodes were created again, the user must choose", async (count) => {
  await expect(afterReturnOf(count)).rejects.toThrow(
    /--from 0x6 --to 0xc \/t`\n.* deleted \/t\/0, \/t\/1\. .* --deleted-by 0x4 \/t`$/,
  );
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

const EPHEMERAL = { before: { mode: "ephemeral", stat: {} } };
const REAPED = { session: "0x0", cause: "container" };

test("a complete deletion has no note about later ones", async () => {
  expect(await choose(CREATION, DELETION)).toMatchObject({
    from: "0x1f",
    to: "62",
    notes: [expect.stringContaining("restores /t as it was")],
  });
});

test.each([
  ["reaped", REAPED],
  ["ephemeral", EPHEMERAL],
])("the deletion of a root that was %s is not mistaken for an older one", async (_, fields) => {
  expect((await choose(CREATION, DELETION, [["create", "/t"]], [["delete", "/t", fields]])).from).toBe(
    "0x3f",
  );
});

test("a partial deletion includes reaped containers, but no ephemerals", async () => {
  const { paths } = await choose(CREATION, [
    ["delete", "/t/1/x"],
    ["delete", "/t/1", REAPED],
    ["delete", "/t/lock", EPHEMERAL],
    ["delete", "/t/2"],
  ]);
  expect([...paths!]).toEqual(["/t/1/x", "/t/1", "/t/2"]);
});

test("a deletion is not undone if only the first half of its znodes has returned", async () => {
  const { paths } = await choose(
    CREATION,
    [...DELETION.slice(0, 4), ["delete", "/t", REAPED]],
    [CREATION[0]!, ...CREATION.slice(-2)],
    PARTIAL,
  );
  expect(paths).toBeUndefined();
});

test("a deletion is undone without the znodes that came and went during it", async () => {
  const temporary = [1, 2, 3, 4, 5, 6, 7].flatMap((at): Change[] => [
    ["create", `/t/0/${at}`, { session: "0xf" }],
    ["delete", `/t/0/${at}`, { session: "0xf" }],
  ]);
  const created = CREATION.slice(0, 6);
  const { paths } = await choose(
    created,
    [...DELETION.slice(-6, -2), ...temporary, ...DELETION.slice(-2)],
    created,
    [["delete", "/t/1"]],
  );
  expect(paths).toEqual(new Set(["/t/1"]));
});

test("a widened search still passes over the work of a consumer", async () => {
  const work: Change[] = [
    ["delete", "/t/1/a"],
    ["create", "/t/1/b"],
  ];
  const { paths } = await choose(CREATION, DELETION, CREATION, PARTIAL, WRITES, work);
  expect(paths).toEqual(new Set(["/t/29", "/t/28"]));
});

const linesOf = (changes: Change[]) =>
  changes.map(([kind, path], at) => ({
    type: "change",
    kind,
    path,
    session: "0x1",
    zxid: `${at + 1}`,
    time: "2020-01-01T01:00:00Z",
  }));

test.each([
  ["00:44", []],
  ["00:45", ["Deletions up to 0x0 were not searched, and are left out"]],
])("a history since %s adds the notes %j to the server's, for a deletion at 01:00", async (time, notes) => {
  const lines = [
    ...linesOf(DELETION),
    { type: "note", text: "the server's" },
    { type: "range", from: "0x0", fromTime: `2020-01-01T${time}:00Z` },
  ];
  const deletion = await subtreeDeletion(({ from }) => Readable.from(from ? [] : lines), "/t");
  expect(deletion.notes.slice(1)).toEqual(["the server's", ...notes]);
});

test("a caller that cannot undo a partial deletion is not given an undone one instead", async () => {
  const lines = linesOf([...DELETION, ...CREATION, ...PARTIAL]);
  const send = ({ from = "0", to = "99", depth, path }: HistoryQuery) =>
    Readable.from(lines.slice(Number(from), Number(to)).filter((line) => depth === -1 || line.path === path));
  await expect(subtreeDeletion(send, "/t")).rejects.toThrow("were created again");
});

test("the notes name what was written during the deletion", async () => {
  const { notes } = await choose(CREATION, [...PARTIAL, ["setData", "/t/0"], ...DELETION.slice(2)]);
  expect(notes[1]).toContain("1 znode during the deletion: /t/0.");
});

const UNCLEAR = "it is unclear which deletion in /t you mean";
const WITH_DATA = { stat: { dataLength: 1 } };
const job = (number: number): string => `/t/0/job-${String(number).padStart(10, "0")}`;
const JOBS = [1, 2, 3].map((number): Change => ["create", job(number)]);
const FINISHED: Change = ["delete", job(1), { session: "0xf" }];

test.each<[string, Change[][]]>([
  ["after an undone deletion", [CREATION, DELETION, CREATION, JOBS, [FINISHED]]],
  ["an hour after a partial deletion", [CREATION, JOBS, PARTIAL, [FINISHED]]],
  ["just after a partial deletion", [CREATION, JOBS, [...PARTIAL, FINISHED]]],
  ["just before a partial deletion", [CREATION, JOBS, [FINISHED, ...PARTIAL]]],
  ["just before the root's deletion", [CREATION, JOBS.slice(0, 1), [FINISHED, ...DELETION]]],
  ["just after another session has deleted one", [CREATION, JOBS, [["delete", job(3)], FINISHED]]],
])("a job that was finished %s is not restored unasked", async (_, phases) => {
  await expect(choose(...phases)).rejects.toThrow(new RegExp(`${UNCLEAR}.*would run again`, "s"));
});

const REPLACED: Change[] = [
  ["delete", "/t/29", { session: "0xa" }],
  ["create", "/t/status"],
];

test.each<[string, Change[]]>([
  ["before", [...REPLACED, FINISHED]],
  ["after", [FINISHED, ...REPLACED]],
])(
  "a deletion %s a finished job competes with it, although a sibling was created since",
  async (_, changes) => {
    await expect(choose(CREATION, JOBS, changes)).rejects.toThrow(/you mean\.\n.* deleted \/t\/29\. To undo/);
  },
);

/** What a worker writes in one txn when it starts a job again. */
const markerAt = (zxid: number): Change[] =>
  (["create", "delete"] as const).map((kind) => [
    kind,
    `${job(2)}/attempt`,
    { session: "0xe", zxid: `${zxid}` },
  ]);
const WITH_JOB: Change[] = [["delete", job(2)], ...DELETION];

test("a znode that existed only within a txn does not hide a finished job", async () => {
  const choice = choose(CREATION, JOBS.slice(0, 2), [...markerAt(35), FINISHED, ...WITH_JOB]);
  await expect(choice).rejects.toThrow(new RegExp(`${UNCLEAR}.*would run again`, "s"));
});

test("a znode that existed only within a txn is no deletion to undo", async () => {
  expect((await choose(CREATION, [JOBS[1]!], [...markerAt(34), ...WITH_JOB])).from).toBe("0x22");
  expect((await choose(CREATION, [JOBS[1]!], PARTIAL, markerAt(36))).paths).toEqual(
    new Set(["/t/29", "/t/28"]),
  );
});

test("if each job was deleted by a session of its own, the last choice restores them all", async () => {
  const deletions = [1, 2, 3].map((number): Change => ["delete", job(number), { session: `0xa${number}` }]);
  await expect(choose(CREATION, JOBS, deletions)).rejects.toThrow(
    /\n.*all changes in \/t .* would run again\. .*`menagerie undo --from 0x22 --to 0x25 \/t`$/,
  );
});

test("jobs are restored if they are the only deletion, or were deleted together in one txn", async () => {
  expect((await choose(CREATION, JOBS, [FINISHED])).paths).toEqual(new Set([job(1)]));
  const together = [1, 2].map((number): Change => ["delete", job(number), { zxid: "37" }]);
  expect((await choose(CREATION, JOBS, PARTIAL, together)).paths).toEqual(new Set([job(1), job(2)]));
});

test("a job that was added and finished after a partial deletion does not compete with it", async () => {
  const { from } = await choose(CREATION, [...PARTIAL, ["create", job(1), { session: "0xe" }], FINISHED]);
  expect(Number(from)).toBe(CREATION.length);
});

test("a znode that has returned without its data leaves the choice to the user", async () => {
  const deletion = DELETION.map(
    ([kind, path]): Change => [kind, path, path === "/t/5" ? { before: WITH_DATA } : {}],
  );
  await expect(choose(CREATION, deletion, CREATION, PARTIAL)).rejects.toThrow(UNCLEAR);
  const { paths } = await choose(
    CREATION,
    deletion,
    CREATION,
    [["setData", "/t/5", { after: WITH_DATA }]],
    PARTIAL,
  );
  expect(paths).toEqual(new Set(["/t/29", "/t/28"]));
});

test("a deletion that was never undone competes with a later loss, but not with an application's work", async () => {
  const rebuilt: Change[] = [...CREATION.slice(0, 2), ["create", "/t/new"], JOBS[0]!];
  const after = (...changes: Change[]) => choose(CREATION, DELETION, rebuilt, changes);
  await expect(after(["delete", "/t/new"])).rejects.toThrow(UNCLEAR);
  await expect(after(["delete", "/t/0", { before: WITH_DATA }])).rejects.toThrow(UNCLEAR);
  for (const work of [FINISHED, ["delete", "/t/new", { session: "0x3" }], ["delete", "/t/0"]] as const)
    expect(Number((await after(work)).from)).toBe(CREATION.length);
});
