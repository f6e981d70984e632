import { describe, expect, test } from "vitest";
import { moveSubtree } from "../../../src/actions/move.ts";
import { scheduleUndo } from "../../../src/actions/undo/undo-schedule.ts";
import { txnsOf, UndoWriter } from "../../../src/actions/undo/undo-writer.ts";
import { type Client, op, type WriteOp } from "../../../src/client/index.ts";
import { deleteZnodes } from "../../../src/dashboard/tree/writes.ts";
import { MULTI_IF_UNCHANGED } from "../../../src/protocol/children-scan.ts";
import { zxidText } from "../../../src/protocol/zxid.ts";
import { actionWorld, collect, intercept, NEVER_ABORTED, once } from "../../support/clients/action-world.ts";
import { keeperError } from "../../support/clients/replies.ts";

const world = actionWorld();
const move = (client: Client, path: string) =>
  moveSubtree(client, path, `${path}-new`, { signal: NEVER_ABORTED, dryRun: false });
const withoutComparisons = (): Client =>
  Object.assign(world.zk.namespace("/"), { [MULTI_IF_UNCHANGED]: async () => undefined });
const deletes = (operations: readonly WriteOp[], path: string) =>
  operations.some((each) => each.type === "delete" && each.path === path);

async function replace(path: string): Promise<void> {
  await world.ann.deleteAll(path);
  await world.ann.create(path, { data: "second" });
}

const COMMANDS: Record<string, (client: Client, path: string) => Promise<unknown>> = {
  move,
  async "the dashboard"(client, path) {
    const { czxid, version } = (await world.zk.exists(path))!;
    await collect(deleteZnodes(client, { path, czxid: zxidText(czxid), version }, "znode"));
  },
  async undo(client, path) {
    const { czxid, version, aversion } = (await world.zk.exists(path))!;
    const line = {
      type: "step",
      op: "delete",
      path,
      before: { stat: { czxid, version, aversion } },
      after: null,
    };
    const steps = [JSON.parse(JSON.stringify(line))];
    const writer = new UndoWriter(client, NEVER_ABORTED, () => {});
    await writer.verify(steps);
    await writer.run(path, txnsOf(scheduleUndo(steps, new Map()), client));
  },
};

describe.each(Object.entries(COMMANDS))("%s", (_, run) => {
  test.each<[string, (path: string) => Client]>([
    [
      "its comparison",
      (path) =>
        intercept(
          world.zk,
          MULTI_IF_UNCHANGED,
          once(() => replace(path)),
        ),
    ],
    [
      "its pin",
      (path) =>
        intercept(
          withoutComparisons(),
          MULTI_IF_UNCHANGED,
          once(() => replace(path)),
        ),
    ],
    [
      "its deletion, with its pin",
      (path) => intercept(withoutComparisons(), "multi", (all) => deletes(all, path) && replace(path)),
    ],
  ])("spares a znode that is replaced just before %s, and says so", async (_, clientFor) => {
    const path = await world.plant();
    const outcome = await run(clientFor(path), path).catch((error) => error.code);
    expect(JSON.stringify(outcome)).toMatch(/BADVERSION|changed during the move/);
    expect(await world.zk.exists(path)).toMatchObject({ dataLength: 6, numChildren: 0 });
  });

  test("deletes a znode whose pin does not fit into a full tree", async () => {
    const path = await world.plant();
    const client = intercept(withoutComparisons(), "multi", (all) => {
      if (JSON.stringify(all).includes("menagerie-guard-")) throw keeperError("APIERROR", path, "create");
    });
    await run(client, path);
    expect(await world.size(path)).toBe(0);
  });

  test.each(["cdrwa", "cra", "ra"])(
    "deletes a znode with the permissions %s on a server without comparisons",
    async (perms) => {
      const path = await world.plant();
      await world.protect(path, perms);
      await run(withoutComparisons(), path);
      expect(await world.size(path)).toBe(0);
    },
  );
});

test("a move spares a copy that another client has replaced, when the original vanishes", async () => {
  const path = await world.plant();
  const change = once(() => world.ann.delete(path).then(() => replace(`${path}-new`)));
  const { kept } = await move(intercept(world.zk, MULTI_IF_UNCHANGED, change), path);
  expect(kept).toMatchObject([{ path: `${path}-new` }]);
});

test.each([
  [0, 1],
  [1, 4],
])("after %i numbers were drawn beside a pin, the copy continues with %i", async (drawn, next) => {
  const path = await world.plant();
  const draw = () => world.ann.multi([op.create(`${path}/n`), op.delete(`${path}/n`)]);
  await draw();
  await move(
    intercept(withoutComparisons(), "multi", (all) => drawn > 0 && deletes(all, path) && draw()),
    path,
  );
  const created = await world.zk.create(`${path}-new/n`, { mode: "persistent-sequential" });
  expect(Number(created.path.slice(-10))).toBe(next);
});

test.each(Object.keys(COMMANDS))(
  "%s sends no deletion for a znode that has gained a child, because no pin guards it",
  async (name) => {
    const path = await world.plant();
    const addChild = once(() => world.ann.create(`${path}/late`));
    const late = intercept(withoutComparisons(), "sync", async () => {
      if (name !== "move" || (await world.ann.exists(`${path}-new`))) await addChild();
    });
    const client = intercept(late, "multi", (all) => deletes(all, path) && replace(path));
    const outcome = await COMMANDS[name]!(client, path).catch((error) => error.code);
    expect(await world.size(path)).toBe(2);
    expect(JSON.stringify(outcome)).toMatch(/NOTEMPTY|still has children/);
  },
);
