import { describe, expect, test } from "vitest";
import { ReadPolicy } from "../../../../src/core/access/read-policy.ts";
import { parsePointInTime } from "../../../../src/history/point-in-time.ts";
import { checkQuery } from "../../../../src/history/queries/check-query.ts";
import { changedByOthers, operationOf } from "../../../../src/history/queries/operation.ts";
import { runQuery } from "../../../../src/history/queries/run-query.ts";
import { resolveClockJumps } from "../../../../src/history/replay/clock-crossings.ts";
import { zxidAtTime } from "../../../../src/history/replay/reach.ts";
import { writableByAdmins } from "../../../../src/protocol/acl-exposure.ts";
import type { HistoryQuery } from "../../../../src/protocol/history.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { MARKER_CHECKS } from "../../../../src/protocol/operation-marker.ts";
import type { TxnBody } from "../../../../src/protocol/txn.ts";
import { makeZxid } from "../../../../src/protocol/zxid.ts";
import { collect } from "../../../support/clients/action-world.ts";
import { newContext } from "../../../support/core/pipeline-parts.ts";
import { TURNS, zx } from "../../../support/data/storage.ts";
import {
  bytes,
  containerBody,
  createBody,
  deleteBody,
  logged,
  OPEN,
  session,
  setAclBody,
  setDataBody,
  ttlBody,
} from "../../../support/data/tree.ts";
import { HistoryFixture } from "../../../support/history/history-fixture.ts";
import { linesOf } from "../../../support/history/history-model.ts";
import type { Overrides } from "../../../support/override.ts";
import { override } from "../../../support/override.ts";

const only = (user: string) => [{ perms: 31, id: { scheme: "digest", id: `${user}:hash` } }];
const multi = (...txns: TxnBody[]) => ({ type: OpCode.multi, txns }) as TxnBody;
const check = (path: string): TxnBody => ({ type: OpCode.check, path, version: 0 });
const set = (path: string, version: number, text = `v${version}`) => setDataBody(path, bytes(text), version);
const ephemeral = createBody("/a", null, { ephemeral: true });
const A = createBody("/a");

/** Each txn has a log of its own. Those with the zxids `others` are from a second session. */
function filesOf(bodies: TxnBody[], ...others: number[]) {
  const files = new HistoryFixture();
  for (const [at, body] of bodies.entries())
    files.log([logged(at + 1, body, session(others.includes(at + 1) ? 2 : 1), at + 1)]);
  return files;
}

/** The lines without the range, for a viewer who may see everything unless `policy` says otherwise. */
async function ask(files: HistoryFixture, query: Partial<HistoryQuery>, policy: Overrides<ReadPolicy> = {}) {
  const yes = () => true;
  const viewer = override(new ReadPolicy(() => newContext(), []), {
    countRequest() {},
    rulesAllow: yes,
    allows: yes,
    mayRead: yes,
    allowsThenAndNow: yes,
    isRedacted: () => false,
    ...policy,
  });
  const lines = await collect(
    runQuery(
      { queryType: "changes", path: "/a", ...query },
      {
        reader: files.reader(),
        viewer,
        findActor: async () => undefined,
        nowMs: 1000,
        nextTurn: async () => {},
      },
    ),
  );
  return lines.filter(({ type }) => type !== "range");
}
const note = (text: string) => ({ type: "note", text: expect.stringContaining(text) });

describe("a list of changes", () => {
  const files = () => filesOf([A, ...[1, 2, 3, 4].map((version) => set("/a", version))]);

  test("has the last ones of every range", async () => {
    for (let to = 1; to <= 5; to++)
      for (let from = 0; from <= to; from++) {
        const zxids = [1, 2, 3, 4, 5].slice(from, to).slice(-2);
        expect(await ask(files(), { from: `${from}`, to: `${to}`, last: 2 })).toMatchObject(
          zxids.map((zxid) => ({ zxid: `0x${zxid}` })),
        );
      }
  });

  test("does not count later changes in the same log among the last ones", async () => {
    const large = [2, 3, 4, 5].map((zxid) => logged(zxid, set("/a", zxid - 1, "x".repeat(9000))));
    expect(await ask(filesOf([A]).log(large), { to: "2", last: 2 })).toHaveLength(2);
  });

  test("leaves out both changes around a redacted value, and says so", async () => {
    expect(await ask(files(), {}, { isRedacted: (_: string, zxid: number) => zxid === 2 })).toMatchObject([
      { zxid: "0x1" },
      { zxid: "0x4" },
      { zxid: "0x5" },
      note("redacted"),
    ]);
  });

  test.each(["from", "to"])("warns if %s is in the future", async (name) => {
    expect(await ask(files(), { [name]: "2030-01-01" })).toContainEqual(note("in the future"));
  });

  test("has the ephemerals of a session end that does not list them", async () => {
    expect(
      await ask(filesOf([ephemeral, { type: OpCode.closeSession, paths2Delete: null }]), {}),
    ).toMatchObject([{ kind: "create" }, { cause: "sessionEnd" }]);
  });

  test("chooses the encoding by the whole value", async () => {
    expect(await ask(filesOf([createBody("/a", Uint8Array.of(97, 255))]), { dataBytesMax: 1 })).toMatchObject(
      [{ after: { dataBase64: "YQ==" } }],
    );
  });

  test("for a feed counts children", async () => {
    const reader = filesOf([A, createBody("/a/b"), set("/a", 1)]).reader();
    expect(
      await collect(reader.changes({ path: "/a", depth: 0, after: zx(2), through: zx(3) })),
    ).toMatchObject([[{ after: { stat: { numChildren: 1 } } }]]);
  });
});

test.each([
  ["TTL", ttlBody("/a", 1), ttlBody("/a", 2)],
  ["owner", ephemeral, ephemeral],
  ["lack of data", createBody("/a", null), createBody("/a", bytes(""))],
])("znodes differ by their %s", async (_, first, second) => {
  expect(
    await ask(filesOf([first, deleteBody("/a"), second], 3), { queryType: "diff", from: "1" }),
  ).toMatchObject([{ type: "difference" }]);
});

test("the usage of a quota is counted from its znodes", async () => {
  const quota = "/zookeeper/quota/a";
  const empty = bytes("count=0,bytes=0");
  const files = filesOf([
    A,
    ...["", "/zookeeper_limits", "/zookeeper_stats"].map((name) => createBody(quota + name, empty)),
    createBody("/a/b"),
  ]);
  expect(await ask(files, { queryType: "state", path: `${quota}/zookeeper_stats` })).toMatchObject([
    { data: "count=2,bytes=2" },
  ]);
});

test.each([{}, { to: "1" }, { zxid: "1", to: "1" }, { zxid: "1", from: "1" }, { zxid: "1", extent: "all" }])(
  "an undo of %j is invalid",
  (fields) => {
    expect(() => checkQuery({ queryType: "undo", ...fields })).toThrow(/undo needs|must be operation/);
  },
);

test("the limits of numbers are inclusive", () => {
  expect(checkQuery({ queryType: "changes", last: "1000000", depth: "-1" })).toMatchObject({
    last: 1_000_000,
    depth: -1,
  });
});

describe("an undo", () => {
  const undo = (bodies: TxnBody[], query: Partial<HistoryQuery>, policy: Overrides<ReadPolicy> = {}) =>
    ask(filesOf(bodies), { queryType: "undo", ...query }, policy);
  const planted = (...paths: string[]) => [
    multi(...paths.map((path) => createBody(path))),
    ...paths.toReversed().map(deleteBody),
  ];
  const SECRET = createBody("/a", bytes("x"), { acl: only("ann") });

  test("of a recursive delete names the operation, also if its last line is no step", async () => {
    expect(
      (
        await undo([A, createBody("/a/e", null, { ephemeral: true }), deleteBody("/a/e"), deleteBody("/a")], {
          zxid: "4",
        })
      ).slice(-2),
    ).toMatchObject([{ type: "skipped" }, note("one of 2 txns")]);
  });

  test("covers a scope below the root of its operation", async () => {
    expect(await undo([...planted("/a", "/a/b"), A], { zxid: "3", path: "/a/b" })).toMatchObject([
      { op: "create", path: "/a/b" },
      { ...note("only a part of the operation"), operationPath: "/a" },
    ]);
  });

  test("passes through a redacted ancestor", async () => {
    expect(
      await undo([A, createBody("/a/b")], { zxid: "2" }, { isRedacted: (path: string) => path === "/a" }),
    ).toMatchObject([{ op: "delete" }]);
  });

  test.each([
    ["/a/n0000000000", "/a", [1]],
    ["/a/n0000000000", "/a/n0000000000", [1]],
    ["/a/n0000000001", "/a/n0000000001", []],
  ])("of %s within %s restores the counters %j", async (child, path, counters) => {
    const lines = await undo([...planted("/a", child), A], { path, from: "1" });
    expect(lines.flatMap((line) => ("counter" in line ? [line.counter] : []))).toEqual(counters);
  });

  test("does not restore an ACL whose hashes the viewer may not see", async () => {
    expect(
      await undo([SECRET, setAclBody("/a", OPEN, 1)], { from: "1" }, { allowsThenAndNow: () => false }),
    ).toMatchObject([{ reason: expect.stringContaining("password hashes") }]);
  });

  test.each([
    ["", "step"],
    ["x", "conflict"],
  ])("to the data %j under a wider ACL is a %s", async (text, type) => {
    expect(
      await undo(
        [createBody("/a", bytes(text), { acl: only("ann") }), set("/a", 1), setAclBody("/a", OPEN, 1)],
        { zxid: "2" },
      ),
    ).toMatchObject([{ type }]);
  });

  test.each([
    [[2], "step"],
    [[2, 3], "conflict"],
  ])("after empty writes of the versions %j begins with a %s", async (versions, type) => {
    const [first] = await undo(
      [
        SECRET,
        setAclBody("/a", only("bob"), 1),
        set("/a", 1),
        ...versions.map((version) => set("/a", version, "")),
      ],
      { from: "1", to: "3" },
    );
    expect(first).toMatchObject({ type });
  });
});

describe("an operation", () => {
  test.each<[string, TxnBody[], number]>([
    ["a second deletion of its root", [deleteBody("/a/x"), deleteBody("/a"), deleteBody("/a")], 2],
    [
      "a name that is a prefix",
      [deleteBody("/r/a"), deleteBody("/r/ab"), set("/r/x", 1), deleteBody("/r")],
      1,
    ],
    [
      "a write to a longer name",
      [deleteBody("/a/x"), deleteBody("/a/y"), set("/ab", 1), deleteBody("/a")],
      4,
    ],
    ["an unrelated deletion", [deleteBody("/ab/x"), deleteBody("/a")], 1],
    ["a guarded deletion", [deleteBody("/a/x"), multi(check("/lock"), deleteBody("/a"))], 2],
    [
      "checks of different znodes",
      [A, multi(...Array.from({ length: MARKER_CHECKS.end }, (_, at) => check(`/${at}`)))],
      1,
    ],
  ])("has the right end despite %s", async (_, bodies, last) => {
    expect(await operationOf(await filesOf(bodies).reader().open(), zx(1), false)).toMatchObject({
      first: 1,
      last,
    });
  });

  test("does not take the expiry of a container for another client's write", async () => {
    const archive = await filesOf(
      [deleteBody("/a/c/x"), { type: OpCode.deleteContainer, path: "/a/c" }, deleteBody("/a")],
      2,
    )
      .reader()
      .open();
    expect(await changedByOthers(archive, await operationOf(archive, zx(3), false))).toEqual(new Set());
  });
});

describe("a time", () => {
  test("of day that is just now is today's", () => {
    const timeMs = new Date(2030, 0, 15, 12).getTime();
    expect(parsePointInTime("12:00", timeMs)).toEqual({ timeMs });
  });

  test("is resolved without the uncommitted txns", async () => {
    const files = new HistoryFixture().log(
      [10, 20, 30, 40, 5].map((ms, at) => logged(at + 1, createBody(`/${at}`), session(1), ms)),
    );
    const archive = await files.reader({ server: { committed: () => zx(2), timer: TURNS } }).open();
    expect(await zxidAtTime(archive, 35)).toBe(2);
    expect(await resolveClockJumps(archive, { timeMs: 15, nowMs: 30, first: zx(1) })).toEqual({ zxid: 1 });
  });

  test.each([
    [1, "The log begins at", 0],
    [99, "No log records when", 3],
  ])("%i outside the log is unknown", async (timeMs, message, before) => {
    const archive = await new HistoryFixture()
      .log([logged(3, A, session(1), 10)])
      .snapshot([logged(9, A)])
      .reader()
      .open();
    await expect(zxidAtTime(archive, timeMs)).rejects.toThrow(message);
    expect(await zxidAtTime(archive, timeMs, true)).toBe(before);
  });

  test("before the log of a member that has joined gets a zxid from which an undo works", async () => {
    const reader = new HistoryFixture()
      .snapshot([])
      .snapshot([logged(9, A)])
      .log([logged(10, deleteBody("/a"), session(1), 10)])
      .reader();
    const undo = (from: string) => linesOf(reader, { queryType: "undo", path: "/a", from });
    await expect(undo("1970-01-01T00:00:00Z")).rejects.toThrow("Give 0x9 instead of that time");
    expect(await undo("0x9")).toContainEqual(expect.objectContaining({ op: "create", path: "/a" }));
  });
});

const SEQUENTIAL = "/a/n0000000000";
const CLOSED = [{ ...OPEN[0]!, perms: 17 }];

test.each<[string, TxnBody[], Partial<HistoryQuery>, object[]]>([
  ["a new ephemeral", [ephemeral], { zxid: "1" }, [{ type: "skipped" }]],
  ["a live ephemeral's data", [ephemeral, set("/a", 1)], { zxid: "2" }, [{ op: "setData" }]],
  [
    "another kind of znode",
    [A, deleteBody("/a"), containerBody("/a")],
    { from: "1" },
    [{ type: "conflict" }],
  ],
  [
    "the configuration",
    [set("/zookeeper/config", 7)],
    { zxid: "1", path: "/zookeeper/config" },
    [{ type: "skipped" }, note("rewrites")],
  ],
  [
    "a mixed multi whose znode has a child",
    [multi(A, set("/a", 1)), createBody("/a/b")],
    { zxid: "1" },
    [{ type: "conflict" }],
  ],
  [
    "a child of an outer parent",
    [
      multi(A, createBody("/a/b"), createBody(SEQUENTIAL, null, { parentCVersion: 2 })),
      multi(...[SEQUENTIAL, "/a/b", "/a"].map(deleteBody)),
      A,
    ],
    { from: "1", path: SEQUENTIAL },
    [{ op: "create" }, { counter: 1 }],
  ],
  [
    "an ACL that was set twice since",
    [
      createBody("/a", null, { acl: CLOSED }),
      setAclBody("/a", only("bob"), 1),
      setAclBody("/a", OPEN, 2),
      setAclBody("/a", writableByAdmins(CLOSED), 3),
    ],
    { zxid: "2" },
    [{ type: "conflict" }],
  ],
])("the plan for %s", async (_, bodies, query, lines) => {
  expect(await ask(filesOf(bodies), { queryType: "undo", ...query })).toMatchObject(lines);
});

test("a plan spares another client's write to an ancestor, and reveals nothing of a closed parent", async () => {
  const files = filesOf(
    [
      multi(A, createBody("/a/b"), createBody("/a/b/c")),
      deleteBody("/a/b/c"),
      setAclBody("/a", only("bob"), 1),
      deleteBody("/a/b"),
    ],
    3,
  );
  const query = { queryType: "undo", zxid: "4" } as const;
  expect((await ask(files, query))[0]).toMatchObject({ path: "/a/b", parent: { czxid: "0x1" } });
  expect(
    (await ask(files, { ...query, path: "/a/b" }, { mayRead: (path: string) => path !== "/a" }))[0],
  ).not.toHaveProperty("parent");
});

test("a state is sorted by name", async () => {
  const paths = ["/a", "/a/m", "/a/z", "/a/b"];
  expect(
    await ask(filesOf(paths.map((path) => createBody(path))), { queryType: "state", depth: 1 }),
  ).toMatchObject(paths.sort().map((path) => ({ path })));
});

test("a gap is not one of the last changes, and a list cannot end at a time within it", async () => {
  const txns = [A, ...[1, 2, 3, 4].map((version) => set("/a", version))].map((body, at) =>
    logged(at + 1, body, session(1), 1000 * at),
  );
  const files = new HistoryFixture().log(txns.slice(0, 2)).snapshot(txns.slice(0, 4)).log(txns.slice(4));
  expect(await ask(files, { last: 2 })).toMatchObject([{ zxid: "0x2" }, note("missing"), { zxid: "0x5" }]);
  await expect(ask(files, { to: "1970-01-01T00:00:02Z" })).rejects.toThrow("missing");
});

test("a backward diff of a member's files warns of uncommitted txns", async () => {
  const reader = new HistoryFixture()
    .snapshot([])
    .log([logged(makeZxid(1, 1), A)])
    .reader();
  expect(await linesOf(reader, { queryType: "diff", path: "/a", from: "now", to: "0" })).toContainEqual(
    note("one member"),
  );
});

test("a plan does not raise the counter of a znode that has since become a container", async () => {
  const bodies = [
    A,
    createBody("/a/b"),
    deleteBody("/a/b"),
    deleteBody("/a"),
    A,
    deleteBody("/a"),
    containerBody("/a"),
  ];
  expect(await ask(filesOf(bodies), { queryType: "undo", from: "3", to: "5" })).toEqual([]);
});
