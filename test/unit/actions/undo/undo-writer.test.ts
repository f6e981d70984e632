import { Readable } from "node:stream";
import { describe, expect, test, vi } from "vitest";
import { createQuota } from "../../../../src/actions/quota.ts";
import { checkParents } from "../../../../src/actions/undo/check-parents.ts";
import { checkUndo } from "../../../../src/actions/undo/check-undo.ts";
import { applyUndo, dryRunUndo, planUndo } from "../../../../src/actions/undo/undo.ts";
import { scheduleUndo, type Write } from "../../../../src/actions/undo/undo-schedule.ts";
import { batchesOf, StalePlanError, txnsOf, UndoWriter } from "../../../../src/actions/undo/undo-writer.ts";
import { aclToEntries } from "../../../../src/actions/znode-values.ts";
import { op, parseAcl } from "../../../../src/client/index.ts";
import type { StepLine } from "../../../../src/protocol/history.ts";
import {
  ABORTED,
  actionWorld,
  collect,
  intercept,
  NEVER_ABORTED,
} from "../../../support/clients/action-world.ts";
import { idleClient } from "../../../support/clients/idle-client.ts";

const world = actionWorld();
const OPEN = ["world:anyone:cdrwa"];
const WRITE_ONLY = ["world:anyone:cdwa"];

const stateOf = (fields: object = {}, dataLength = 3) => ({
  data: "old",
  mode: "persistent",
  acl: OPEN,
  stat: { dataLength, version: 4 },
  ...fields,
});
const stepOf = (kind: string, path: string, before: object | null, after: object | null) =>
  ({ type: "step", op: kind, path, before, after }) as StepLine;
const creating = (path: string, fields: object = {}) => stepOf("create", path, null, stateOf(fields));

/** A step that changes a znode as it is now. */
async function changing(kind: string, path: string, after: object | null): Promise<StepLine> {
  const { stat, acl } = await world.ann.getAcl(path);
  return stepOf(kind, path, { stat, acl: aclToEntries(acl) }, after);
}

async function prepared(steps: StepLine[], signal = NEVER_ABORTED) {
  const schedule = scheduleUndo(steps, new Map());
  const onProgress = vi.fn();
  const writer = new UndoWriter(world.ann, signal, onProgress);
  await writer.verify(steps);
  const run = async () => {
    const txns = txnsOf(schedule, world.ann);
    await checkUndo(world.ann, txns, NEVER_ABORTED);
    await writer.run("/", txns);
  };
  return { writer, run, onProgress };
}

describe("a plan is stale", () => {
  const CHANGES: [string, (path: string) => Promise<unknown>][] = [
    ["has new data", (path) => world.zk.set(path, "theirs")],
    ["has a new ACL", (path) => world.protect(path, "r")],
    ["is gone", (path) => world.zk.delete(path)],
    ["was replaced", (path) => world.zk.delete(path).then(() => world.zk.create(path))],
  ];

  test.each(CHANGES)("if a znode %s before the check, or before its write", async (_, change) => {
    const early = await world.plant();
    const late = await world.plant();
    const steps = [await changing("setData", early, stateOf())];
    const { writer, run } = await prepared([await changing("setData", late, stateOf())]);
    for (const path of [early, late]) await change(path);
    await expect(prepared(steps)).rejects.toThrow(`another client has changed ${early} since`);
    await expect(run()).rejects.toThrow(StalePlanError);
    expect(writer.hasWritten).toBe(false);
  });

  test("if a znode to create exists, or its parent has a new ACL", async () => {
    const root = await world.plant("/a");
    await expect(prepared([creating(`${root}/a`)])).rejects.toThrow(`${root}/a since`);
    const { czxid, aversion } = (await world.zk.exists(root))!;
    const parent = { czxid: `0x${czxid.toString(16)}`, aversion };
    await world.protect(root, "cr");
    await expect(prepared([{ ...creating(`${root}/b`), parent }])).rejects.toThrow(`${root} since`);
  });

  test("if a znode that is to gain readers has got a child", async () => {
    const root = await world.plant();
    await world.protect(root, "c");
    const steps = [await changing("setACL", root, stateOf())];
    await world.zk.create(`${root}/secret`);
    await expect(prepared(steps)).rejects.toThrow(StalePlanError);
  });
});

test("an undo reports each batch and each ACL, and does neither after an interruption", async () => {
  const root = await world.plant("/a");
  const steps = [
    await changing("setACL", root, stateOf({ acl: ["world:anyone:ra"] })),
    await changing("delete", `${root}/a`, null),
  ];
  for (const step of steps)
    await expect((await prepared([step], ABORTED)).run()).rejects.toBe(ABORTED.reason);
  const acl = await prepared([steps[0]!].map((step) => ({ ...step, after: step.before })));
  await acl.run();
  expect([acl.writer.hasWritten, acl.onProgress.mock.calls]).toEqual([true, [[1]]]);
  const batch = await prepared([steps[1]!]);
  await batch.run();
  expect([batch.writer.hasWritten, batch.onProgress.mock.calls]).toEqual([true, [[1]]]);
});

test.each([
  ["ip:127.0.0.1:rw", undefined],
  ["ip:127.0.0.1:r", "would not let you write"],
  ["ip:127.0.0.1:w", "would not let you read it"],
])("an undo to an ACL that leaves its caller %s is checked before the first write", async (entry, reason) => {
  const root = await world.plant();
  const old = stateOf({ acl: ["ip:192.0.2.1:cdrwa", entry] });
  const { run } = await prepared([await changing("setData", root, old), await changing("setACL", root, old)]);
  const failure = await run().catch(({ message }: Error) => message);
  expect(failure).toEqual(reason && expect.stringContaining(reason));
  expect(await world.ann.exists(root)).toMatchObject(reason ? { aversion: 0 } : { aversion: 1, version: 1 });
});

test("an undo replaces an ACL that really holds a masked hash", async () => {
  const root = await world.plant("/a");
  const old = stateOf();
  await world.ann.setAcl(root, parseAcl("digest:bob:x:cdrwa,auth::cdrwa"));
  const steps = [await changing("setData", `${root}/a`, old), await changing("setACL", root, old)];
  await (await prepared(steps)).run();
  expect(aclToEntries((await world.zk.getAcl(root)).acl)).toEqual(OPEN);
});

test("batches that must be split never separate writes that belong together", () => {
  const client = idleClient({ batches: (operations) => [operations.slice(0, 3)] });
  const sizesOf = (marks: string) => {
    const writes: Write[] = [...marks].map((mark) => ({
      operation: op.check("/"),
      staysWithNext: mark === "+",
    }));
    return batchesOf(writes, client).map(({ length }) => length);
  };
  expect(["", "..+", ".++.", "++++.", "....+"].map(sizesOf)).toEqual([[], [3], [1, 3], [3, 2], [3, 2]]);
});

test("a plan keeps only the counters that are still too low", async () => {
  const low = await world.plant();
  const reached = await world.plant("/a");
  const counters = [low, reached, "/gone", "/restored"].map((path) => ({ type: "note", path, counter: 1 }));
  const range = { type: "range", from: "0x1", to: "0x2" };
  const onLine = vi.fn();
  const others = [creating("/restored"), range, { type: "hidden", path: "/h" }];
  const plan = await planUndo(world.zk, Readable.from([...counters, ...others]), onLine);
  expect([[...plan.counters.keys()], plan.range]).toEqual([[low, "/restored"], range]);
  expect(onLine.mock.calls.flat()).toEqual(others);
});

describe("a schedule", () => {
  const textOf = (writes: Write[]) =>
    writes.map(
      ({ operation: { type, path }, raise, staysWithNext }) =>
        `${raise ? "mark" : `${type} ${path}`}${staysWithNext ? "+" : ""}`,
    );
  const closing = (acl: string[]) => stepOf("setACL", "/p", stateOf(), stateOf({ acl }));

  test("restores names, their counter and data only after a closing ACL", () => {
    const steps = [
      closing(WRITE_ONLY),
      stepOf("setData", "/p", stateOf(), stateOf()),
      creating("/p/a"),
      creating("/p/a/b"),
    ];
    const { early, late, finalAcls } = scheduleUndo(steps, new Map([["/p", 9]]));
    expect([early, textOf(late), finalAcls]).toEqual([
      [],
      ["set /p", "mark+", "mark+", "create /p/a", "create /p/a/b"],
      [],
    ]);
  });

  test.each<[string, string, StepLine, Map<string, number>]>([
    ["data", "cda", stepOf("setData", "/p", stateOf(), stateOf()), new Map()],
    ["a child", "wda", creating("/p/a"), new Map()],
    ["a counter", "cwa", creating("/p/a"), new Map([["/p", 9]])],
  ])("uses a temporary ACL to restore %s under the permissions %s", (_, perms, step, counters) => {
    const acl = closing([`world:anyone:${perms}`]);
    expect(scheduleUndo([acl, step], counters).finalAcls).toMatchObject([{ step: acl, opens: false }]);
  });

  test("empties a znode while its ACL both gains and loses readers, unless one of its values is empty", () => {
    const swap = stepOf(
      "setACL",
      "/p",
      stateOf({ acl: ["ip:192.0.2.1:cdrwa"] }),
      stateOf({ acl: ["ip:192.0.2.2:cdrwa"] }),
    );
    const phasesOf = (now: number, old: number) => {
      const { early, late } = scheduleUndo(
        [swap, stepOf("setData", "/p", stateOf({}, now), stateOf({}, old))],
        new Map(),
      );
      return [early, late].map((writes) => writes.map(({ operation }) => operation));
    };
    expect(phasesOf(3, 3)).toMatchObject([[{ data: "", version: 4 }], [{ version: 5 }]]);
    expect(phasesOf(0, 3)).toMatchObject([[], [{ version: 4 }]]);
    expect(phasesOf(3, 0)).toMatchObject([[{ version: 4 }], []]);
  });

  test("keeps a container with its first child, and raises a counter only if children do not", () => {
    const scheduleFor = (child: string, counter: number) =>
      scheduleUndo(
        [creating("/p", { mode: "container" }), creating(`/p/${child}`)],
        new Map([["/p", counter]]),
      ).early;
    expect(textOf(scheduleFor("a", 1))).toEqual(["create /p+", "create /p/a"]);
    expect(textOf(scheduleFor("a", 2))).toEqual(["create /p+", "mark+", "mark+", "create /p/a"]);
    expect(["0000000001", "0000000002"].map((child) => scheduleFor(child, 2)[1]!.raise!.isEssential)).toEqual(
      [true, false],
    );
  });
});

test.each([
  ["/job-0000000001/part", true],
  ["/config", false],
])("if a client deletes the restored %s during an undo, it counts as consumed: %s", async (name, isJob) => {
  const root = await world.plant();
  const jobs = ["/job-0000000000", "/job-0000000001"];
  const steps = [
    ...[...jobs, name].map((each) => creating(root + each)),
    await changing("setACL", root, stateOf()),
  ];
  const paths = [root + jobs[0], root + name];
  const client = intercept(world.zk, "setAcl", () => world.zk.multi(paths.map((path) => op.delete(path))));
  const plan = await planUndo(client, Readable.from(steps), () => {});
  const outcome = await applyUndo(client, root, plan, { signal: NEVER_ABORTED, onProgress: () => {} }).catch(
    (error) => error,
  );
  expect(outcome).toMatchObject(isJob ? { consumed: paths } : { cause: { paths } });
});

test("an undo restores the other counters and znodes if several markers are rejected", async () => {
  const root = await world.plant("/a", "/b", "/c");
  const parents = ["/a", "/b", "/c"].map((name) => root + name);
  for (const path of parents.slice(0, 2)) await world.protect(path, "cr");
  const schedule = scheduleUndo(
    parents.map((path) => creating(`${path}/x`)),
    new Map(parents.map((path) => [path, 50])),
  );
  const writer = new UndoWriter(world.zk, NEVER_ABORTED, () => {});
  await writer.run(root, txnsOf(schedule, world.zk));
  expect([writer.applied, writer.failedRaises.map(({ path }) => path)]).toEqual([3, parents.slice(0, 2)]);
  expect((await world.zk.exists(parents[2]!))!.cversion).toBeGreaterThan(50);
});

test("all levels below a closing ACL are restored after it", () => {
  const closing = stepOf("setACL", "/a", stateOf(), stateOf({ acl: ["digest:ann:hash:cdrwa"] }));
  const paths = ["/a/b", "/a/b/c", "/a/b/c/d"];
  const { late } = scheduleUndo([closing, ...[...paths, "/ab"].map((path) => creating(path))], new Map());
  expect(late.map(({ operation }) => operation.path)).toEqual(paths);
});

test.each(["rwa", "cra"])("an ACL with only %s is temporary if both data and a child follow it", (perms) => {
  const after = stateOf({ acl: [`digest:ann:hash:${perms}`] });
  const steps = ["setACL", "setData"].map((kind) => stepOf(kind, "/a", stateOf(), after));
  expect(scheduleUndo([...steps, creating("/a/b")], new Map()).finalAcls).toHaveLength(1);
});

test("a deep old ACL is probed below the nearest existing znode if the root is closed", async () => {
  const root = await world.plant("/p");
  await world.protect(root, "r");
  const client = world.zk.namespace(root);
  const steps = [
    creating("/p/a"),
    creating("/p/a/b", { acl: ["digest:bob:hash:cdrwa"] }),
    ...["/c", "/c/d", "/c/d/e"].map((name) => creating(`/p/a/b${name}`)),
  ];
  const lines = await collect(checkParents(Readable.from(steps), client));
  expect(lines.map(({ type }) => type)).toEqual(["step", "step", "conflict", "conflict", "conflict"]);
  await expect(checkUndo(client, [scheduleUndo(steps, new Map()).early], NEVER_ABORTED)).rejects.toThrow(
    "would not let you create /p/a/b/c",
  );
});

test("the check lets deletions make room in a quota, and tolerates a forbidden marker", async () => {
  const [root, closed] = [await world.plant("/a"), await world.plant()];
  await world.protect(closed, "r");
  await createQuota(world.zk, root, { count: -1, bytes: -1, countHardLimit: 2, byteHardLimit: 3 });
  const check = (...steps: StepLine[]) =>
    checkUndo(world.zk, [scheduleUndo(steps, new Map([[closed, 9]])).early], NEVER_ABORTED);
  expect(await check(await changing("delete", `${root}/a`, null), creating(`${root}/b`))).toEqual([]);
  expect(await check(creating(`${root}/b`))).toEqual([expect.stringContaining("from 2 to 3 znodes")]);
});

test("a temporary ACL that gains readers is guarded, and the emptied znode's version may wrap", () => {
  const before = stateOf({ acl: ["sasl:a:cdrwa"], stat: { dataLength: 3, version: 2 ** 31 - 1 } });
  const steps = ["setACL", "setData"].map((kind) =>
    stepOf(kind, "/p", before, stateOf({ acl: ["sasl:b:ra"] })),
  );
  expect(scheduleUndo(steps, new Map())).toMatchObject({
    acls: [{ opens: true }],
    late: [{ operation: { version: -(2 ** 31) } }],
    finalAcls: [{ opens: false }],
  });
});

test("a dry run notices new data in a znode that is also the parent of a later step", async () => {
  const root = await world.plant();
  const steps = [
    await changing("setData", root, stateOf()),
    { ...creating(`${root}/a`), parent: await world.zk.exists(root) },
  ];
  const plan = await planUndo(world.zk, Readable.from(steps), () => {});
  expect(await dryRunUndo(world.zk, plan, NEVER_ABORTED)).toEqual({ warnings: [] });
  await world.zk.set(root, "theirs");
  expect(await dryRunUndo(world.zk, plan, NEVER_ABORTED)).toMatchObject({ rejection: "CONFLICT" });
});

test.each([
  ["persistent", { cause: { code: "CONFLICT" } }],
  ["container", { applied: 2, consumed: [] }],
])("the final check catches up with the deletion of a restored %s znode: %j", async (mode, outcome) => {
  const root = await world.plant();
  const steps = [creating(`${root}/a`, { mode }), await changing("setACL", root, stateOf())];
  const onProgress = vi.fn();
  const client = intercept(
    world.zk,
    "sync",
    () => onProgress.mock.lastCall?.[0] === 2 && world.zk.delete(`${root}/a`),
  );
  const plan = await planUndo(client, Readable.from(steps), () => {});
  expect(
    await applyUndo(client, root, plan, { signal: NEVER_ABORTED, onProgress }).catch((error) => error),
  ).toMatchObject(outcome);
});
