// The queries that the historical commands send, and what they make of scripted answers.

import { describe, expect, test, vi } from "vitest";
import { VERSIONS_NOTE } from "../../../../../src/actions/versions-note.ts";
import { historicalClient } from "../../../../../src/cli/commands/history/historical-client.ts";
import type {
  HistoricalContext,
  HistoricalOptions,
} from "../../../../../src/cli/commands/history/historical-context.ts";
import { runHistorical } from "../../../../../src/cli/commands/history/run-historical.ts";
import { menagerieError } from "../../../../../src/cli/frame/wording.ts";
import { statJson } from "../../../../../src/cli/print/stat-text.ts";
import type { Client } from "../../../../../src/client/index.ts";
import { MULTI_IF_UNCHANGED } from "../../../../../src/protocol/children-scan.ts";
import { HistoryError, PARENT_GONE } from "../../../../../src/protocol/history.ts";
import { historicalContext } from "../../../../support/cli/command-contexts.ts";
import { ABORTED, actionWorld, intercept, lose } from "../../../../support/clients/action-world.ts";
import type { Overrides } from "../../../../support/override.ts";

const VERSIONS = `Note: ${VERSIONS_NOTE}.`;
const world = actionWorld();
const NAMES = ["diff", "export", "get", "history", "ls", "tree", "undo"] as const;
const TIME = "2030-01-31T04:00:00.000Z";
const RANGE = { type: "range", from: "0x1", to: "0x9" };
const STAT = { czxid: "0x2", mzxid: "0x3", pzxid: "0x4", ctime: TIME, mtime: TIME, ephemeralOwner: "0x0" };
const STATE = { data: "old", mode: "persistent", acl: ["world:anyone:cdrwa"], stat: STAT };
const znode = (path: string) => ({ type: "znode", path, ...STATE });
const creating = (path: string, fields = {}) => ({
  type: "step",
  op: "create",
  path,
  before: null,
  after: { ...STATE, ...fields },
});
const counterOf = (path: string, counter: number) => ({ type: "note", text: "", path, counter });

function scripted(lines: readonly object[], fields: Overrides<HistoricalContext> = {}) {
  const seen = { queries: [] as object[], out: [] as string[], err: [] as string[] };
  const context = historicalContext({
    async *sendQuery(query: { path: string }) {
      // The query for the reach of the history, which follows an empty result, has tests with real servers.
      if (query.path.endsWith("/~unused")) return;
      seen.queries.push(query);
      for (const line of lines) yield line instanceof Error ? Promise.reject(line) : line;
    },
    console: { out: (line: string) => seen.out.push(line), err: (line: string) => seen.err.push(line) },
    ...fields,
  });
  return { seen, context };
}

async function run(
  line: string,
  options: HistoricalOptions,
  lines: readonly object[],
  fields: Overrides<HistoricalContext> = {},
) {
  const [name, ...args] = line.split(" ");
  const { seen, context } = scripted(lines, fields);
  const error = await runHistorical(NAMES.find((each) => each === name)!, { args, options }, context).catch(
    (thrown) => thrown,
  );
  return { ...seen, error };
}

test.each<[string, HistoricalOptions, object]>([
  ["history /a", { last: 3, to: "now" }, { queryType: "changes", depth: 0, last: 3, to: "now" }],
  [
    "history /a",
    { recursive: true, from: "2030-01-31T05:00:00+01:00" },
    { queryType: "changes", depth: -1, from: TIME },
  ],
  ["diff", { from: "0x1", to: "0x2" }, { queryType: "diff", path: "/", from: "0x1", to: "0x2" }],
  ["undo 0x5", {}, { queryType: "undo", path: "/", zxid: "0x5" }],
  ["undo 0x5 /a", { txn: true }, { queryType: "undo", zxid: "0x5", extent: "txn" }],
  ["undo /a", { from: "0x1" }, { queryType: "undo", from: "0x1" }],
  ["get /a", { at: "0x5" }, { queryType: "state", depth: 0, at: "0x5" }],
  ["ls /a", { at: "0x5" }, { queryType: "state", depth: 1, dataBytesMax: 0, at: "0x5" }],
  ["tree /a", { levels: "2" }, { queryType: "state", depth: 2, dataBytesMax: 0 }],
])("%s with %j asks only for what it shows", async (line, options, query) => {
  const { queries, error } = await run(line, options, [znode("/a"), RANGE]);
  expect([queries, error]).toEqual([[{ path: "/a", ...query }], undefined]);
});

test.each<[string, HistoricalOptions, string]>([
  ["history", {}, "An argument is missing\nUsage: history"],
  ["history /a /b", {}, '"/b" is one argument too many'],
  ["diff /a /b", { from: "0x1" }, '"/b" is one argument too many'],
  ["undo 0x1 /a /b", {}, '"/b" is one argument too many'],
  ["undo /a", { from: "0x1", txn: true }, "--txn cannot be combined with --from"],
  ["diff", { from: "" }, "--from needs a value"],
])("%s with %j sends no query", async (line, options, text) => {
  expect(await run(line, options, [])).toMatchObject({
    queries: [],
    error: { message: expect.stringContaining(text) },
  });
});

test("a failed query keeps its code", async () => {
  const { error } = await run("history /a", {}, [new HistoryError("BUSY", "later")]);
  expect(menagerieError(error)).toMatchObject({ message: "later", exitCode: 1, code: "BUSY" });
});

test("history names an author by an ephemeral in the same answer, and says once that origins are missing", async () => {
  const after = { ...STATE, mode: "ephemeral", stat: { ...STAT, ephemeralOwner: "0x7" } };
  const change = {
    type: "change",
    kind: "create",
    path: "/brokers/ids/2",
    time: TIME,
    session: "0x7",
    before: null,
    after,
  };
  const { out, err } = await run("history /", {}, [change, { ...change, addresses: ["192.0.2.1"] }]);
  expect([out[1], err]).toEqual([
    "  by Kafka broker 2, session 0x7",
    [expect.stringContaining("recordClients")],
  ]);
  for (const known of [{ session: "0x0" }, { addresses: ["192.0.2.1"] }])
    expect((await run("history /", {}, [{ ...change, ...known }])).err).toEqual([]);
  expect((await run("history /", {}, [change], { isJson: true })).err).toEqual([]);
});

describe("an earlier state", () => {
  test("is read like the present one, and a hidden znode like a protected one", async () => {
    const lines = [
      znode("/a"),
      znode("/a/b"),
      { type: "hidden", path: "/a/c" },
      { type: "note", text: "Gap" },
      RANGE,
    ];
    const { seen, context } = scripted(lines);
    const client = await historicalClient({ queryType: "state", path: "/a" }, context);
    const ms = Date.parse(TIME);
    expect(await client.children("/a")).toMatchObject({ children: ["b", "c"] });
    expect(await client.exists("/a/b")).toMatchObject({ czxid: 2, mzxid: 3, pzxid: 4, ctime: ms, mtime: ms });
    expect([await client.exists("/a/c"), seen.err]).toEqual([null, ["Note: Gap."]]);
    const denied = { code: "NOAUTH", codeNumber: -102, path: "/a/c", op: "history", zxid: 9 };
    await expect(client.get("/a/c")).rejects.toMatchObject(denied);
  });

  test("without the znode names the zxid", async () => {
    expect((await run("get /a", {}, [RANGE])).error.message).toContain("/a at 0x9.");
  });

  test("is printed as text, as bytes or as JSON, and stops at an interruption", async () => {
    const lines = [znode("/a"), znode("/a/b")];
    const outBytes = vi.fn();
    expect((await run("get /a", {}, lines)).out).toEqual(["old"]);
    expect((await run("get /a", { raw: true }, lines, { outBytes })).out).toEqual([]);
    const { out } = await run("tree /a", {}, lines, { isJson: true });
    await run("get /a", { raw: true }, lines, { outBytes, isJson: true });
    expect(outBytes.mock.calls.map(([bytes]) => new TextDecoder().decode(bytes))).toEqual(["old"]);
    expect(out).toEqual([JSON.stringify({ name: "/a", children: [{ name: "b", children: [] }] })]);
    for (const [line, options] of [
      ["tree /a", {}],
      ["ls /a", { recursive: true }],
      ["export /a", {}],
    ] as const)
      expect((await run(line, options, lines, { signal: ABORTED })).error).toBe(ABORTED.reason);
  });
});

describe("the plan of an undo", () => {
  const many = <T>(count: number, make: (path: string) => T) =>
    Array.from({ length: count }, (_, at) => make(`/n${at}`));

  test.each([
    [10, []],
    [11, ["Note: So are those of 1 more znodes."]],
  ])("names ten of %i counters", async (count, rest) => {
    const { err } = await run("undo 0x5", {}, [...many(count, (path) => counterOf(path, 7)), RANGE]);
    expect(err).toEqual([
      ...many(10, (path) => `Note: The sequence counter of ${path} is raised to 7.`),
      ...rest,
    ]);
  });

  test("sums up each type of line, except as JSON", async () => {
    const lines = [
      ...many(101, (path) => ({ type: "skipped", path, reason: "ephemeral" })),
      { type: "hidden", path: "/h" },
    ];
    expect((await run("undo 0x5", {}, lines)).out.slice(10)).toEqual([
      "In all: 101 skipped, 1 hidden. Add --dry-run to list them all.",
      "There is nothing to undo in what you may read. Left out: 101 skipped znodes, 1 subtree that you may not read.",
    ]);
    const { out } = await run("undo 0x5", {}, lines, { isJson: true });
    expect(out.map((line) => JSON.parse(line).type)).toEqual([...Array(101).fill("skipped"), "result"]);
  });

  test("with only conflicts fails even with --partial", async () => {
    const { error } = await run("undo 0x5", { partial: true }, [
      { type: "conflict", path: "/a", reason: "changed" },
    ]);
    expect(error).toMatchObject({
      message: expect.stringMatching(/^Nothing was changed, because of 1 conflict.\nTo see/),
      code: "CONFLICT",
    });
  });
});

describe("an undo", () => {
  /** Creates znodes of which only one fits into a txn. `meanwhile` runs before the multi for the last one. */
  async function inTxns(count: number, meanwhile?: (root: string) => Promise<unknown>, isJson = false) {
    const root = await world.plant();
    const paths = Array.from({ length: count }, (_, at) => `${root}/${at}`);
    const hooked = intercept(
      world.zk,
      "multi",
      ([first]) => first?.path === paths.at(-1) && meanwhile?.(root),
    );
    const batches = (operations: unknown[]) => [operations.slice(0, 1)];
    const client = new Proxy(hooked, {
      get: (target, name) => (name === "batches" ? batches : target[name as keyof Client]),
    });
    const result = await run(
      "undo 0x5",
      { yes: true },
      paths.map((path) => creating(path)),
      { client, isJson },
    );
    return { ...result, message: result.error?.message.replace(root, "") };
  }

  test("reports its progress only if it takes several batches", async () => {
    expect((await inTxns(1)).err).toEqual([VERSIONS]);
    expect((await inTxns(2)).err).toEqual([
      VERSIONS,
      "Note: This takes 2 txns. If it is interrupted, run the same command again to continue.",
      "1 of 2 changes made",
      "2 of 2 changes made",
    ]);
    expect(JSON.parse((await inTxns(2, undefined, true)).err[2]!)).toEqual({
      type: "progress",
      applied: 1,
      total: 2,
    });
  });

  const RESUME = "Run the same command again to continue.";
  test.each<[string, number, (root: string) => Promise<unknown>, string | undefined, string]>([
    [
      "a conflict",
      2,
      (root) => world.zk.create(`${root}/1`),
      "CONFLICT",
      `Only 1 of 2 changes were made: another client has changed /1 since the plan was made. ${RESUME}`,
    ],
    [
      "a rejection",
      2,
      (root) => world.protect(root, "r"),
      "NOAUTH",
      `\nOnly 1 of 2 changes were made. ${RESUME}`,
    ],
    ["its first rejection", 1, (root) => world.protect(root, "r"), "NOAUTH", "\nNothing was changed."],
    [
      "a lost connection",
      2,
      lose,
      undefined,
      `lost\nAt least 1 of 2 changes were made, and more may have been. ${RESUME}`,
    ],
  ])("says how far it came before %s", async (_, count, meanwhile, code, ending) => {
    const { error, message } = await inTxns(count, meanwhile);
    expect([error.code, error.exitCode, message.slice(-ending.length)]).toEqual([code, 1, ending]);
  });

  test("asks with the number of changes, and leaves a counter that is high enough", async () => {
    const root = await world.plant("/a");
    const prompt = vi.fn(async () => " Yes ");
    const { err } = await run("undo 0x5", {}, [creating(`${root}/b`), counterOf(root, 1)], {
      client: world.zk,
      prompt,
    });
    expect([prompt.mock.calls, err, await world.size(root)]).toEqual([
      [["Make 1 change? [y/N] "]],
      [VERSIONS],
      3,
    ]);
  });

  test("fails if restored sequential children are left with a counter that is too low", async () => {
    const root = await world.plant();
    await world.protect(root, "cr");
    const undo = (...steps: object[]) =>
      run("undo 0x5", { yes: true, widenAcls: true }, [...steps, counterOf(root, 9)], { client: world.zk });
    expect(await undo()).toMatchObject({
      out: ["Undone with 0 changes."],
      err: [expect.anything(), expect.stringContaining("could not be raised to 9")],
    });
    const { error } = await undo(creating(`${root}/0000000003`));
    expect(error).toMatchObject({
      code: "CONFLICT",
      message: expect.stringMatching(/^The undo made 1 change, but/),
    });
  });
});

test("a past Stat keeps its two times apart", async () => {
  const { context } = scripted([{ ...znode("/a"), stat: { ...STAT, ctime: new Date(5).toISOString() } }]);
  const client = await historicalClient({ queryType: "state", path: "/a" }, context);
  expect(await client.exists("/a")).toMatchObject({ ctime: 5, mtime: Date.parse(TIME) });
});

test("a long preview shows its deletions first, and how to restore its first orphan", async () => {
  const { out, err } = await run("undo 0x5", {}, [
    ...Array.from({ length: 101 }, (_, at) => creating(`/n${at}`)),
    { type: "step", op: "delete", path: "/last", before: STATE, after: null },
    ...["/a b/c", "/d/e"].map((path) => ({ type: "conflict", path, reason: PARENT_GONE })),
  ]);
  expect(out.flatMap((line) => line.match(/^(create|delete)/g) ?? [])).toEqual([
    "delete",
    ...Array(10).fill("create"),
  ]);
  expect(err.join()).toContain("`menagerie undo '/a b/c'`");
});

test("a child that appears under a znode to delete is a conflict", async () => {
  const path = await world.plant();
  const stat = statJson((await world.zk.exists(path))!);
  const client = intercept(world.zk, MULTI_IF_UNCHANGED, () => world.zk.put(`${path}/late`, ""));
  const { error } = await run(
    "undo 0x5",
    { yes: true },
    [{ type: "step", op: "delete", path, before: { ...STATE, data: "", stat }, after: null }],
    { client },
  );
  expect(error).toMatchObject({ code: "CONFLICT", message: expect.stringContaining("Run undo again") });
});

describe("undo --deleted-by", () => {
  const SESSION = "0x100007a3c2e0001";
  const deletion = (path: string, session = SESSION) => ({
    type: "change",
    kind: "delete",
    path,
    session,
    zxid: "0x8",
    time: TIME,
    before: STATE,
    after: null,
  });

  test("ignores the conflicts of a neighbouring session, and resumes with the same command", async () => {
    const root = await world.plant();
    async function* sendQuery({ queryType }: { queryType: string }) {
      if (queryType === "changes") yield* [deletion(`${root}/a`), deletion(`${root}/b`, "0x100007a3c2e0000")];
      else yield* [creating(`${root}/a`), { type: "conflict", path: `${root}/b`, reason: "changed" }, RANGE];
    }
    const undo = (client: Client) =>
      run(`undo ${root}`, { from: "0x1", deletedBy: SESSION, yes: true }, [], {
        sendQuery,
        client,
      });
    expect((await undo(intercept(world.zk, "multi", lose))).error.message).toContain(
      "Run the same command again to continue",
    );
    expect((await undo(world.zk)).out.at(-1)).toBe("Undone with 1 change.");
  });

  test.each([
    { deletedBy: SESSION },
    { deletedBy: "17", from: "0x1" },
    { deletedBy: SESSION, from: "0x1", txn: true },
  ])("rejects %j", async (options) => {
    expect((await run("undo /a", options, [])).error.message).toContain("--deleted-by needs");
  });
});

test("undo of a path does not drop --to", async () => {
  const lines = [
    {
      type: "change",
      kind: "delete",
      path: "/a",
      session: "0x1",
      zxid: "0x8",
      time: TIME,
      before: STATE,
      after: null,
    },
  ];
  expect((await run("undo /a", { to: "0x9" }, lines)).queries.at(-1)).toMatchObject({
    queryType: "undo",
    to: "0x9",
  });
});

test("every time is sent in UTC, and --last 0 is kept", async () => {
  const local = "2030-01-31T05:00:00+01:00";
  expect((await run("get /a", { at: local }, [])).queries).toMatchObject([{ at: TIME }]);
  expect((await run("history /a", { to: local, last: 0 }, [])).queries).toMatchObject([
    { to: TIME, last: 0 },
  ]);
});

test.each([
  { type: "note", text: "There is a gap" },
  { type: "hidden", path: "/a" },
])("after %j, nobody is told that nothing has changed", async (line) => {
  expect((await run("history /a", {}, [line, RANGE])).out).toEqual([]);
});

test("a dry undo writes nothing even with --yes, and its JSON names a rejection", async () => {
  const root = await world.plant();
  const undo = async () =>
    JSON.parse(
      (
        await run("undo 0x5", { dryRun: true, yes: true }, [creating(`${root}/a`)], {
          client: world.zk,
          isJson: true,
        })
      ).out.at(-1)!,
    );
  expect([await undo(), await world.size(root)]).toMatchObject([{ applied: 0 }, 1]);
  await world.zk.create(`${root}/a`);
  expect((await undo()).rejection).toBe("CONFLICT");
});

test("a parent that vanishes during an undo is a conflict", async () => {
  const root = await world.plant();
  const client = intercept(world.zk, "multi", () => world.zk.delete(root).catch(() => {}));
  expect((await run("undo 0x5", { yes: true }, [creating(`${root}/a`)], { client })).error.code).toBe(
    "CONFLICT",
  );
});

test.each([0, 1])("an undo fails if counter %i of two is essential and stays too low", async (at) => {
  const roots = [await world.plant(), await world.plant()];
  for (const root of roots) await world.protect(root, "cr");
  const { error } = await run(
    "undo 0x5",
    { yes: true, widenAcls: true },
    [creating(`${roots[at]}/0000000003`), ...roots.map((root) => counterOf(root, 9))],
    { client: world.zk },
  );
  expect(error.message).toContain(`children of ${roots[at]} may`);
});

test("the notes of the search for a deletion are shown with its plan", async () => {
  async function* sendQuery({ queryType }: { queryType: string }) {
    if (queryType === "changes") yield { type: "note", text: "There is a gap" };
  }
  expect((await run("undo /a", { from: "0x1", deletedBy: "0x1" }, [], { sendQuery })).err).toContain(
    "Note: There is a gap.",
  );
});

test("history works although the members of the application cannot be listed", async () => {
  const client = intercept(world.zk, "children", () => world.zk.get("/missing"));
  expect(
    (await run(`history ${await world.plant("/live_nodes")}`, {}, [RANGE], { client })).error,
  ).toBeUndefined();
});

test.each([
  ["job-0000000001", /^Note: Another client has already deleted/m],
  ["config", /^2 of 2 changes were made/m],
])("an undo reports that the restored %s was deleted again", async (name, text) => {
  const root = await world.plant();
  const hooked = intercept(
    world.zk,
    "multi",
    ([first]) => first?.path === `${root}/z` && world.zk.delete(`${root}/${name}`),
  );
  const batches = (operations: unknown[]) => [operations.slice(0, 1)];
  const client = new Proxy(hooked, {
    get: (target, key) => (key === "batches" ? batches : target[key as keyof Client]),
  });
  const { err, error } = await run(
    "undo 0x5",
    { yes: true },
    [creating(`${root}/${name}`), creating(`${root}/z`)],
    { client },
  );
  expect(error?.message ?? err.join("\n")).toMatch(text);
});
