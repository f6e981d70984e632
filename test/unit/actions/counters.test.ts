// How an undo and an import raise sequence counters, with and without the permission for a marker.

import { describe, expect, test, vi } from "vitest";
import { clientTarget } from "../../../src/actions/import/client-target.ts";
import { advanceCounter, raiseCounter } from "../../../src/actions/sequence-counter.ts";
import { applyUndo } from "../../../src/actions/undo/undo.ts";
import { scheduleUndo } from "../../../src/actions/undo/undo-schedule.ts";
import { StalePlanError } from "../../../src/actions/undo/undo-writer.ts";
import { aclToEntries } from "../../../src/actions/znode-values.ts";
import type { Client, WriteOp } from "../../../src/client/index.ts";
import { COUNTER_MAX, counterOf } from "../../../src/protocol/counter-marker.ts";
import type { StepLine } from "../../../src/protocol/history.ts";
import { MARKER_CHECKS } from "../../../src/protocol/operation-marker.ts";
import { actionWorld, intercept, LOST, lose, NEVER_ABORTED } from "../../support/clients/action-world.ts";
import { idleClient } from "../../support/clients/idle-client.ts";
import { creating, formerZnode } from "../../support/history/undo-steps.ts";

const world = actionWorld();
const counterAt = async (path: string) => counterOf((await world.ann.exists(path))!);

/** A server without markers, on which a multi holds `fitting` operations. It records the length of each. */
function countingServer(fitting: number) {
  const multis: number[] = [];
  let created = 0;
  const client = idleClient({
    exists: async () => ({ cversion: 2 * created, numChildren: 0 }),
    batches: (operations, options) => [operations.slice(0, Math.min(fitting, options!.operationsMax!))],
    async multi({ length }) {
      multis.push(length);
      created += length / 2;
    },
    create: async () => {},
  });
  return { client, multis };
}

test.each([
  [9999, 501, [1000, 2]],
  [5, 3, [4, 2]],
  [1, 2, [2, 2]],
])("with room for %i operations, %i single creates take multis of %j", async (fitting, counter, lengths) => {
  const { client, multis } = countingServer(fitting);
  await advanceCounter(client, { path: "/a", counter: counter + 1 }, counter);
  await advanceCounter(client, { path: "/a", counter }, counter);
  expect(multis).toEqual(lengths);
});

test.each([
  [10_011, []],
  [10_012, ["/a"]],
])("an import of one znode may spend 10,010 single creates (counter %i)", async (counter, tooLow) => {
  const target = clientTarget(countingServer(9999).client);
  expect(
    await target.write([
      { path: "/a", data: null },
      { path: "/a", counter },
    ]),
  ).toEqual(tooLow);
});

test("a marker costs no allowance, and a znode that is gone or closed keeps its counter", async () => {
  const path = await world.plant();
  const allowance = { creates: 0 };
  expect([await raiseCounter(world.zk, { path, counter: 50 }, allowance), await counterAt(path)]).toEqual([
    true,
    50,
  ]);
  expect(allowance.creates).toBe(0);
  await world.protect(path, "r");
  expect(await raiseCounter(world.zk, { path, counter: 60 }, { creates: 99 })).toBe(false);
  expect(await advanceCounter(world.zk, { path: `${path}/gone`, counter: 5 }, 9)).toBeNull();
});

test.each([
  [COUNTER_MAX - 2, COUNTER_MAX - 2],
  [COUNTER_MAX - 1, COUNTER_MAX - 2],
])("the counter %i is restored as %i, which leaves room for a restored child", (old, counter) => {
  const { early } = scheduleUndo([creating("/p/a")], new Map([["/p", old]]));
  expect(early[0]!.raise).toEqual({ path: "/p", counter, isEssential: false });
});

describe("an undo", () => {
  async function undo(client: Client, steps: StepLine[], counters: Record<string, number> = {}) {
    const byPath = new Map(Object.entries(counters));
    const counts = { create: 0, delete: 0, setData: 0, setACL: 0, conflict: 0, skipped: 0, hidden: 0 };
    const plan = { steps, counts, counters: byPath, schedule: scheduleUndo(steps, byPath), range: undefined };
    const writer = await applyUndo(client, "/", plan, { signal: NEVER_ABORTED, onProgress() {} }).catch(
      (error: Error) => Promise.reject(error.cause ?? error),
    );
    return { applied: writer.applied, failed: writer.failedRaises.map(({ counter }) => counter) };
  }

  async function changingAcl(path: string, acl: readonly string[]): Promise<StepLine> {
    const before = await world.ann.getAcl(path);
    const { czxid, pzxid, version, aversion } = before.stat;
    const present = formerZnode({
      acl: aclToEntries(before.acl),
      stat: { czxid: String(czxid), pzxid: String(pzxid), version, aversion },
    });
    return { ...creating(path, { acl }), op: "setACL", before: present } satisfies StepLine;
  }

  test.each([
    ["cdrwa", 20_000, [], 20_001],
    ["cdr", 9, [], 9],
    ["cdr", 20_000, [20_000], 2],
    ["cr", 9, [9], 1],
  ])(
    "with the permissions %s and the counter %i fails to raise %j",
    async (perms, counter, failed, reached) => {
      const root = await world.plant();
      await world.protect(root, perms);
      expect(await undo(world.zk, [creating(`${root}/a`)], { [root]: counter })).toEqual({
        applied: 1,
        failed,
      });
      expect(await counterAt(root)).toBe(reached);
    },
  );

  test("stops if the znode of a counter disappears, or a multi fails", async () => {
    const root = await world.plant();
    await expect(undo(intercept(world.zk, "multi", lose), [], { [root]: 9 })).rejects.toBe(LOST);
    await expect(
      undo(
        intercept(world.zk, "exists", () => world.zk.delete(root)),
        [],
        { [root]: 9 },
      ),
    ).rejects.toThrow(StalePlanError);
  });

  test.each([0, 9])(
    "tells its own children from others' before it opens their parent (counter %i)",
    async (counter) => {
      const attempt = async (isDisturbed: boolean) => {
        const root = await world.plant();
        await world.protect(root, "c");
        const steps = [await changingAcl(root, formerZnode().acl), creating(`${root}/a`)];
        const syncs = vi.fn(
          () => isDisturbed && syncs.mock.calls.length === 3 && world.zk.create(`${root}/secret`),
        );
        return undo(intercept(world.ann, "sync", syncs), steps, counter > 0 ? { [root]: counter } : {});
      };
      expect(await attempt(false)).toEqual({ applied: 2, failed: [] });
      await expect(attempt(true)).rejects.toThrow(StalePlanError);
    },
  );

  test("restores names behind a temporary ACL, and then the old one", async () => {
    const root = await world.plant();
    const steps = [
      await changingAcl(root, ["ip:127.0.0.1:ra"]),
      creating(`${root}/a`, { mode: "ttl", ttlMs: 60_000_000 }),
    ];
    const committed = [] as (readonly WriteOp[])[];
    const setAcls = vi.fn();
    const multi = async (operations: readonly WriteOp[]) => {
      const results = await world.zk.multi(operations);
      committed.push(operations);
      return results;
    };
    const client = new Proxy(intercept(world.zk, "setAcl", setAcls), {
      get: (target, name) => (name === "multi" ? multi : target[name as keyof Client]),
    });
    expect(await undo(client, steps)).toEqual({ applied: 2, failed: [] });
    const marker = (length: number) => Array(length).fill({ type: "check" });
    expect(committed).toMatchObject([
      marker(MARKER_CHECKS.begin),
      [{ path: `${root}/a`, mode: "persistent-ttl", ttlMs: 60_000_000 }],
      marker(MARKER_CHECKS.end),
    ]);
    expect(setAcls.mock.calls.map(([, , options]) => options)).toEqual([{ aversion: 0 }, { aversion: 1 }]);
    expect(aclToEntries((await world.zk.getAcl(root)).acl)).toEqual(["ip:127.0.0.1:ra"]);
  });
});
