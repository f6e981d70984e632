import { describe, expect, onTestFinished, test, vi } from "vitest";
import { ActionError } from "../../../src/actions/action-error.ts";
import { currentZxid } from "../../../src/actions/operation.ts";
import { NO_ACCESS } from "../../../src/admin/top-traffic.ts";
import { ClosedError } from "../../../src/client/errors.ts";
import { ZERO_STAT } from "../../../src/core/tree/system-znodes.ts";
import { ARGUMENTS } from "../../../src/dashboard/call-arguments.ts";
import { CALLS, STREAMS } from "../../../src/dashboard/calls.ts";
import { failureOf } from "../../../src/dashboard/failure.ts";
import { LIMITS } from "../../../src/dashboard/limits.ts";
import { createServices, type PageCall } from "../../../src/dashboard/services.ts";
import { viewOf } from "../../../src/dashboard/session-calls.ts";
import { PATHS_MAX, RANGE_SIZE } from "../../../src/dashboard/shared/api.ts";
import { inDisplayOrder } from "../../../src/dashboard/shared/child-names.ts";
import { readChildRange } from "../../../src/dashboard/tree/children.ts";
import { readZnode } from "../../../src/dashboard/tree/reads.ts";
import { previewRestore, restore } from "../../../src/dashboard/tree/restore.ts";
import { checkUnchanged } from "../../../src/dashboard/tree/writes.ts";
import { DeadLetters } from "../../../src/recipes/queues/dead-letters.ts";
import { dashboardSite, pageCall } from "../../support/admin/http-parts.ts";
import { actionWorld, collect, intercept, once } from "../../support/clients/action-world.ts";
import { idleClient } from "../../support/clients/idle-client.ts";
import { zx } from "../../support/data/storage.ts";
import { HeldCalls, nextTurn } from "../../support/held-calls.ts";
import type { Overrides } from "../../support/override.ts";

const world = actionWorld();
const callWith = (body: object, overrides: Overrides<PageCall> = {}) =>
  pageCall(body, { client: async () => world.zk, ...overrides });
const numbered = (count: number) => Array.from({ length: count }, (_, at) => `/n${at}`);

async function seen() {
  const path = await world.plant();
  return { path, czxid: (await readZnode(world.zk, path)).stat.czxid, version: 0 };
}

test.each([null, "", "AP8="])("the data %j is stored exactly", async (data) => {
  const znode = await seen();
  await CALLS.set(callWith({ ...znode, data }));
  expect((await readZnode(world.zk, znode.path)).data).toBe(data);
});

test.each([
  ["set", { data: "" }],
  ["setAcl", { acl: ["world:anyone:ra"] }],
] as const)("%s does not overwrite a write that follows its check", async (name, fields) => {
  const body = { ...(await seen()), ...fields };
  const racing = intercept(
    world.zk,
    name,
    once(() => CALLS[name](callWith(body))),
  );
  await expect(CALLS[name](callWith(body, { client: async () => racing }))).rejects.toMatchObject({
    code: "BADVERSION",
  });
});

test("a znode is checked only after its server has caught up", async () => {
  const syncs = new HeldCalls();
  const getAcl = vi.fn(async () => ({ stat: { czxid: 1, version: 0 } }));
  const checked = checkUnchanged(
    idleClient({ sync: syncs.call, getAcl }),
    { path: "/a", czxid: "0x1", version: 0 },
    "version",
  );
  await nextTurn();
  expect(getAcl).not.toHaveBeenCalled();
  await syncs.resolve(0);
  await checked;
});

test.each([
  [0, undefined, false],
  [1, undefined, true],
  [1, "/n0", false],
])("%i changes above the limit, filtered by %s, leave a gap: %s", async (extra, path, hasGap) => {
  const changes = numbered(LIMITS.changesMax + extra).map((path) => ({ path }));
  const site = { changes: async () => ({ changes, cursor: 7, hasGap: false }) };
  expect(await CALLS.changes(callWith({ path }, { site }))).toEqual({
    changes: path ? [{ path }] : changes.slice(extra),
    cursor: 7,
    hasGap,
  });
});

test.each([
  ["handedOver", 0],
  ["elected", 0],
  ["unchanged", 0],
  ["failed", "NOTTRANSFERRED"],
  ["rejected", "NOTTRANSFERRED"],
])("a transfer to server 0 that is %s gives %s", async (outcome, result) => {
  const caller = { transferLeadership: async (_: unknown, leader: number) => ({ outcome, leader }) };
  expect(
    await CALLS.transferLeadership(callWith({ serverId: 0 }, { caller })).then(
      ({ leader }) => leader,
      ({ code }) => code,
    ),
  ).toBe(result);
});

test.each([
  ["paths", (extra: number) => ({ paths: numbered(PATHS_MAX + extra) })],
  ["search", (extra: number) => ({ text: "x".repeat(LIMITS.searchCharsMax + extra) })],
] as const)("the limit of %s is inclusive", (name, body) => {
  expect(ARGUMENTS[name].read(body(0), name)).toMatchObject(body(0));
  expect(() => ARGUMENTS[name].read(body(1), name)).toThrow("at most");
});

test("walks and readings have separate limits, and an abandoned one frees exactly its place", async () => {
  const services = createServices(dashboardSite());
  async function* walk() {
    yield 1;
  }
  for (const [limit, length] of [
    [services.limitWalks, LIMITS.walksMax],
    [services.limitReadings, LIMITS.readingsMax],
  ] as const) {
    const begin = () => limit(walk())[Symbol.asyncIterator]();
    const running = Array.from({ length }, begin);
    await Promise.all(running.map((each) => each.next()));
    await expect(begin().next()).rejects.toMatchObject({ code: "BUSY" });
    await running[0]!.return!();
    await begin().next();
    await expect(begin().next()).rejects.toMatchObject({ code: "BUSY" });
  }
});

test.each(["search", "usage", "export", "childRange"] as const)("%s counts as a walk", (name) => {
  const limitWalks = vi.fn();
  STREAMS[name](callWith({}, { validate: () => ({ filter: "x" }), limitWalks }), world.zk);
  expect(limitWalks).toHaveBeenCalledOnce();
});

test.each([
  [new ActionError("a", "NONODE"), "NONODE"],
  [new ActionError("b"), "BADARGUMENTS"],
  [new ClosedError("c"), "UNAVAILABLE"],
  [new ClosedError("d", "unknown"), "UNKNOWN"],
  [new Error("e"), undefined],
])("%s is reported as %s", (error, code) => {
  expect(failureOf(error)?.code).toBe(code);
});

test("a visitor without a session sees no traffic", async () => {
  expect(await viewOf(dashboardSite({ trafficView() {} }), () => Promise.reject(new ClosedError("")))).toBe(
    NO_ACCESS,
  );
});

test("a repair that fails reports what it has done", async () => {
  const remove = vi
    .spyOn(DeadLetters.prototype, "remove")
    .mockResolvedValueOnce(true)
    .mockResolvedValueOnce(false)
    .mockRejectedValue(new ClosedError(""));
  onTestFinished(() => remove.mockRestore());
  const ids = [1, 2, 3].map((at) => `entry-100-000000000${at}-1a`);
  expect(await CALLS.repair(callWith({ path: "/q", action: "discard", ids }))).toMatchObject({
    done: 1,
    missing: 1,
    failure: { code: "UNAVAILABLE" },
  });
});

test("only a znode's own name widens the search for applications", async () => {
  const tops = ["/plain", "/jobs", "/jobs/plain"];
  const root = await world.plant(
    ...tops.flatMap((top) => [top, ...numbered(250).flatMap((name) => [top + name, `${top}${name}/x`])]),
  );
  const [plain, promising, below] = await Promise.all(
    tops.map(async (top) => (await CALLS.applicationsAt(callWith({ path: root + top }))).coverage.isComplete),
  );
  expect([plain, promising, below]).toEqual([false, true, false]);
});

test("the rules page combines the members that respond", async () => {
  await using zk = await world.server.connect();
  const report = (serverId: number) =>
    JSON.stringify({ serverId, rules: [], expired: [], authorities: {}, warnings: [`from ${serverId}`] });
  const writers = (serverId: number) => JSON.stringify([{ subtree: "/app", writers: [`sasl:u${serverId}`] }]);
  vi.spyOn(zk, "get").mockImplementation(async (path) => ({
    stat: { ...ZERO_STAT, dataLength: 0, numChildren: 0 },
    data: Buffer.from(path.includes("writers") ? writers(1) : report(1)),
  }));
  vi.spyOn(zk, "create").mockResolvedValue({
    path: "/rules",
    stat: { ...ZERO_STAT, dataLength: 0, numChildren: 0 },
    zxid: zx(1),
  });
  const multi = vi
    .spyOn(zk, "multi")
    .mockResolvedValue([
      { stat: { ...ZERO_STAT, dataLength: 0, numChildren: 0 }, type: "create", path: "/rule-0000000001" },
    ]);
  const monitors = async () =>
    [1, 2, 3, 4].map((serverId) => ({
      status: { serverId, role: serverId === 4 ? "looking" : "follower", numbers: { rule_count: 0 } },
      member: {
        command: async () =>
          JSON.stringify({
            error: serverId === 3 ? "failed" : null,
            rules: report(serverId),
            writers: writers(serverId),
          }),
      },
    }));
  const call = callWith(
    { rule: "subtree /app write=sasl:u1", mode: "report-only", comment: "why" },
    { client: async () => zk, ensemble: { monitors } },
  );
  const warnings = ["from 1", "from 2"];
  expect(await CALLS.rules(call)).toMatchObject({
    countedOn: [1, 2],
    warnings,
    suggestions: [{ rule: "subtree /app write=sasl:u1 write=sasl:u2" }],
  });
  expect(await CALLS.addRule(call)).toMatchObject({ warnings });
  const [stored] = multi.mock.lastCall![0];
  expect(JSON.parse(Buffer.from(Reflect.get(stored!, "data")).toString())).toMatchObject({
    reportOnly: true,
    comment: "why",
  });
});

describe("children", () => {
  test("with the number 0 are sequential", () => {
    expect(inDisplayOrder(["a0000000001", "b0000000000", "z"])).toEqual(["z", "b0000000000", "a0000000001"]);
  });

  test.each([
    [RANGE_SIZE / 2, 1],
    [1, LIMITS.readBytesMax / 2],
  ])("fill a range with two pages of %i names of %i characters", async (count, length) => {
    const childrenPages = () =>
      ["a", "b", "c"].map((cursor) => ({
        cursor,
        children: ["y", ...Array(count).fill("x".repeat(length))],
      }));
    const pieces = await collect(readChildRange(idleClient({ childrenPages }), { path: "/", filter: "X" }));
    expect(pieces.map(({ cursor, scanned }) => [cursor, scanned])).toEqual([
      ["a", count + 1],
      ["b", 2 * count + 2],
    ]);
  });

  test.each([
    ["€".repeat(200), "€".repeat(120)],
    ["", ""],
    ["a\n\tb", "a\n\tb"],
    ["\0", null],
  ])("have a preview of whole characters (%#)", async (data, preview) => {
    const path = await world.plant();
    await world.zk.set(path, data);
    expect(await CALLS.childRows(callWith({ paths: [path] }))).toMatchObject([{ preview }]);
  });

  test("that were deleted last are offered for a restore", async () => {
    const path = await world.plant(...numbered(22));
    const paths = numbered(22).map((name) => path + name);
    await Promise.all(paths.map((each) => world.zk.delete(each)));
    expect((await CALLS.deleted(callWith({ path }))).deletions.map((line) => line.path)).toEqual(
      paths.slice(2).reverse(),
    );
  });
});

describe("a restore", () => {
  test("stops if an ACL has changed since the preview", async () => {
    const { path, czxid } = await seen();
    await world.zk.set(path, "new");
    const target = { path, scope: "znode" } as const;
    const [preview] = await collect(previewRestore(world.zk, { ...target, from: czxid }));
    await world.protect(path, "cdrwa");
    await expect(collect(restore(world.zk, { ...target, ...preview! }))).rejects.toMatchObject({
      code: "CONFLICT",
    });
  });

  test("of a deletion ends with that txn, and warns of a quota", async () => {
    const root = await world.plant("/a");
    await world.zk.delete(`${root}/a`);
    await CALLS.setQuota(callWith({ path: root, countHardLimit: 1 }));
    const [preview] = await collect(
      previewRestore(world.zk, { path: `${root}/a`, scope: "subtree", asOf: await currentZxid(world.zk) }),
    );
    expect(preview!.to).toBe((await readZnode(world.zk, root)).stat.pzxid);
    expect(preview!.notes.join()).toContain("enforceQuota");
  });
});

test("the arguments of polls reach their sources", async () => {
  const list = vi.fn();
  const fields = {
    sessions: { list },
    ensemble: { monitors: () => [{ loadSamples: (after: number) => after }] },
    site: { changes: () => ({ changes: [], hasGap: true }) },
  };
  await CALLS.sessions(callWith({ filter: "x", direction: "ascending" }, fields));
  expect(list).toHaveBeenCalledWith("x", expect.anything(), "state", false, expect.anything());
  expect(await CALLS.metrics(callWith({ after: 7 }, fields))).toMatchObject({ members: [7] });
  expect(await CALLS.changes(callWith({}, fields))).toMatchObject({ hasGap: true });
});

test("views of the past keep to their range, with its notes and hidden znodes", async () => {
  const { path, czxid } = await seen();
  await world.zk.set(path, "new");
  await world.zk.create(`${path}/secret`);
  await world.protect(`${path}/secret`, "c");
  expect((await CALLS.versions(callWith({ path, to: czxid }))).versions).toHaveLength(1);
  expect((await CALLS.history(callWith({ path, to: czxid }))).stops.at(-1)!.zxid).toBe(czxid);
  expect((await CALLS.history(callWith({ path }))).notes.join()).toContain("left out");
  expect(await CALLS.past(callWith({ path, at: "now", after: czxid }))).toMatchObject({
    znodes: [{ type: "znode" }, { type: "hidden" }],
    changes: [{ kind: "setData" }],
  });
});

test("new data stops a move, but neither a change of the ACL nor a sequential child", async () => {
  const znode = await seen();
  const acl = ["world:anyone:cdrwa"];
  await world.zk.set(znode.path, "new");
  await expect(
    collect(
      STREAMS.copy(callWith({ ...znode, destination: "/moved", mode: "move", run: "write" }), world.zk),
    ),
  ).rejects.toMatchObject({ code: "BADVERSION" });
  expect(await CALLS.setAcl(callWith({ ...znode, acl }))).toMatchObject({ aversion: 1 });
  expect(
    await CALLS.create(callWith({ path: `${znode.path}/n`, data: "", acl, mode: "persistent-sequential" })),
  ).toEqual({ path: `${znode.path}/n0000000000` });
});

test.each([
  ["/missing", "NONODE"],
  ["/zookeeper/config", "BADARGUMENTS"],
  ["/", "BADARGUMENTS"],
])("a quota on %s fails with %s", async (path, code) => {
  await expect(CALLS.setQuota(callWith({ path, count: 1 }))).rejects.toMatchObject({ code });
});

test("an invalid path in a list is a missing znode", async () => {
  expect(await CALLS.stats(callWith({ paths: ["a//"] }))).toEqual(["NONODE"]);
});

test.each([
  ["copy", "subtreeBytesMax", 250],
  ["copy", "subtreeZnodesMax", 2],
  ["restorePlan", "subtreeBytesMax", 250],
  ["restorePlan", "subtreeZnodesMax", 2],
  ["setAclOfSubtree", "subtreeZnodesMax", 2],
  ["children", "childrenMax", 2],
] as const)("%s keeps to %s", async (name, limit, value) => {
  const znode = await seen();
  const { path } = znode;
  await Promise.all(numbered(3).map((each) => world.zk.create(path + each, { data: "x".repeat(100) })));
  const bodies = {
    copy: { ...znode, destination: "/copy", mode: "copy", run: "preview" },
    restorePlan: { path, scope: "subtree", from: znode.czxid },
    setAclOfSubtree: { ...znode, acl: ["world:anyone:ra"] },
    children: { path },
  };
  const limits = { ...LIMITS };
  onTestFinished(() => void Object.assign(LIMITS, limits));
  function within(max: number) {
    Object.assign(LIMITS, { [limit]: max });
    return collect<unknown>(STREAMS[name](callWith(bodies[name]), world.zk));
  }
  await expect(within(value)).rejects.toMatchObject({ code: "TOOLARGE" });
  await within(name === "children" ? 3 : 2 * value);
});

test("a change of a subtree's ACLs names the znodes that changed meanwhile", async () => {
  const znode = await seen();
  const { path } = await world.zk.create(`${znode.path}/a`);
  const racing = intercept(
    world.zk,
    "setAcl",
    once(() => world.protect(path, "ra")),
  );
  const pieces = await collect(
    STREAMS.setAclOfSubtree(callWith({ ...znode, acl: ["world:anyone:rwa"] }), racing),
  );
  expect(pieces.at(-1)).toEqual({ changed: 1, failed: 1, examples: [path] });
});

test("many skipped znodes do not hide a conflict from a preview", async () => {
  const { path, czxid } = await seen();
  await Promise.all(numbered(12).map((name) => world.zk.create(path + name, { mode: "ephemeral" })));
  const [preview] = await collect(
    previewRestore(world.zk, { path, scope: "subtree", from: String(Number(czxid) - 1) }),
  );
  expect(preview!.omissions.slice(10)).toMatchObject([{ path }]);
});

test("unfiltered traffic shows only the paths whose parent the visitor may list", async () => {
  const path = await world.plant("/a");
  await world.protect(path, "c");
  const total = { requests: 1, bytes: 1, time_ms: 1 };
  const traffic = {
    error: null,
    window_ms: 1000,
    total,
    clients: [],
    sessions: [],
    errors: [],
    error_paths: [],
    error_clients: [],
    limited: [],
    paths: [path, `${path}/a`].map((path) => ({ ...total, path })),
  };
  const monitor = {
    member: { command: () => JSON.stringify(traffic) },
    either: (read: () => unknown) => read(),
  };
  const fields = {
    site: {},
    ensemble: { monitors: () => [monitor] },
    sessions: { names: () => new Map() },
    visitors: { sessionIds: () => ["0x1"] },
  };
  expect(await CALLS.traffic(callWith({}, fields))).toMatchObject({
    paths: [{ path }],
    names: { "0x1": "This dashboard" },
  });
});

test("a preview shows a missing permission as a conflict", async () => {
  const root = await world.plant("/a");
  await world.zk.delete(`${root}/a`);
  await world.protect(root, "r");
  const [preview] = await collect(
    previewRestore(world.zk, { path: `${root}/a`, scope: "subtree", asOf: await currentZxid(world.zk) }),
  );
  expect(preview).toMatchObject({ counts: { conflict: 1 }, steps: [] });
});
