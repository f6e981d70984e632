import { expect, test, vi } from "vitest";
import { addRule } from "../../../../src/actions/rules.ts";
import { checkParents } from "../../../../src/actions/undo/check-parents.ts";
import { checkUndo } from "../../../../src/actions/undo/check-undo.ts";
import { lastDeletion } from "../../../../src/actions/undo/last-deletion.ts";
import { scheduleUndo } from "../../../../src/actions/undo/undo-schedule.ts";
import { UndoWriter } from "../../../../src/actions/undo/undo-writer.ts";
import { applyRedactions } from "../../../../src/cli/commands/history/apply-redactions.ts";
import { AuthorNames } from "../../../../src/cli/commands/history/author-names.ts";
import { markerOf } from "../../../../src/core/access/redactions.ts";
import { type HistoryLine, MAY_BE_ONLY_COPY, type StepLine } from "../../../../src/protocol/history.ts";
import { nameOf } from "../../../../src/protocol/path.ts";
import { historicalContext } from "../../../support/cli/command-contexts.ts";
import {
  actionWorld,
  collect,
  intercept,
  LOST,
  lose,
  NEVER_ABORTED,
} from "../../../support/clients/action-world.ts";
import { idleClient } from "../../../support/clients/idle-client.ts";
import { creating } from "../../../support/history/undo-steps.ts";

const world = actionWorld();

async function* linesOf(...lines: object[]): AsyncIterable<HistoryLine> {
  yield* lines as HistoryLine[];
}

const step = (op: StepLine["op"], path: string, perms = "cdrwa"): StepLine => ({
  ...creating(path, { data: "", acl: [`world:anyone:${perms}`], stat: { mzxid: "0x5", dataLength: 0 } }),
  op,
});
const verdicts = async (lines: AsyncIterable<HistoryLine>) =>
  (await collect(lines)).map((line) => ("reason" in line ? line.reason : line.type));

test("a create that its parent forbids is a conflict with all below it, unless the undo restores the parent's ACL", async () => {
  const root = await world.plant();
  await world.protect(root, "ra");
  const probes = vi.fn();
  const creates = ["/a", "/a/deep", "/b"].map((name) => step("create", root + name));
  const denied = expect.stringContaining("does not let you create it");
  expect(await verdicts(checkParents(linesOf(...creates), intercept(world.zk, "multi", probes)))).toEqual([
    denied,
    "you may not create an ancestor of it",
    denied,
  ]);
  expect(probes).toHaveBeenCalledOnce();
  expect(await verdicts(checkParents(linesOf(step("setACL", root), ...creates), world.zk))).toEqual(
    Array(4).fill("step"),
  );
  await expect(collect(checkParents(linesOf(...creates), intercept(world.zk, "getAcl", lose)))).rejects.toBe(
    LOST,
  );
});

test("open parents need no probe, and a restored ACL without CREATE is probed once", async () => {
  const root = await world.plant();
  const probes = vi.fn();
  const steps = [
    step("create", `${root}/a`, "r"),
    step("create", `${root}/a/1`),
    step("create", `${root}/a/2`),
  ];
  const lines = await collect(checkParents(linesOf(...steps), intercept(world.zk, "multi", probes)));
  expect([lines.map(({ type }) => type), probes.mock.calls.length]).toEqual([
    ["step", "conflict", "conflict"],
    1,
  ]);
});

test("an undo catches up with the leader before each check, and checks the parents that it has created", async () => {
  const root = await world.plant();
  const syncs = vi.fn();
  const steps = [step("create", `${root}/a`), step("create", `${root}/a/b`)];
  const schedule = scheduleUndo(steps, new Map());
  const writer = new UndoWriter(intercept(world.zk, "sync", syncs), NEVER_ABORTED, () => {});
  await writer.verify(steps);
  await writer.run(
    root,
    schedule.early.map((write) => [write]),
  );
  expect([syncs.mock.calls.length, await world.size(root)]).toEqual([3, 3]);
});

test("the last deletion is found with a query for no data", async () => {
  const changes = ["delete", "create", "delete", "create"].map((kind, zxid) => ({
    type: "change",
    kind,
    zxid,
  }));
  const sendQuery = vi.fn(() => linesOf(...changes));
  expect(await lastDeletion(sendQuery, "/a")).toBe(changes[2]);
  expect(sendQuery.mock.calls).toEqual([
    [{ queryType: "changes", path: "/a", last: 10_000, dataBytesMax: 0 }],
  ]);
});

test.each([
  [6, ["its old value has been redacted", "the old value of an ancestor has been redacted", "step", "step"]],
  [5, ["step", "step", "step", "step", "step"]],
])(
  "a redaction at zxid %i keeps older values, and what is below them, from returning",
  async (mzxid, expected) => {
    const sync = vi.fn();
    const client = {
      sync,
      exists: async () => ({ mzxid }),
      children: async () => ({ children: [nameOf(markerOf("/a"))] }),
    };
    const steps = [
      step("setData", "/a"),
      step("setACL", "/a"),
      step("create", "/a/b/c"),
      step("delete", "/a/d"),
      step("create", "/b"),
    ];
    expect(await verdicts(applyRedactions(linesOf(...steps), idleClient(client)))).toEqual(expected);
    expect(sync).toHaveBeenCalled();
  },
);

test("the undo of a move keeps the copy of an original that has been redacted", async () => {
  const client = {
    sync: vi.fn(),
    exists: async () => ({ mzxid: 6 }),
    children: async () => ({ children: [nameOf(markerOf("/source"))] }),
  };
  const lines = linesOf(step("create", "/source"), step("delete", "/copy"));
  expect(await verdicts(applyRedactions(lines, idleClient(client), true))).toEqual([
    "its old value has been redacted",
    MAY_BE_ONLY_COPY,
  ]);
});

test("authors are named after their present and former registrations", async () => {
  const root = await world.plant("/brokers", "/brokers/ids", "/config");
  await world.ann.create(`${root}/brokers/ids/1`, { mode: "ephemeral" });
  const gone = (id: number) => ({
    type: "change",
    path: `${root}/brokers/ids/${id}`,
    after: null,
    before: { mode: "ephemeral", stat: { ephemeralOwner: "0x7" } },
  });
  const names = new AuthorNames();
  const sendQuery = vi.fn(() => linesOf(gone(2), gone(3)));
  await names.load(`${root}/config`, historicalContext({ client: world.zk, sendQuery }));
  expect([names.get(String(world.ann.session!.id)), names.get("0x7")]).toEqual([
    "Kafka broker 1",
    "Kafka broker 2",
  ]);
  expect(sendQuery.mock.calls).toEqual([
    [{ queryType: "changes", path: `${root}/brokers/ids`, depth: 1, dataBytesMax: 0, last: 500 }],
  ]);
});

test.each([
  ["/a/new", "/closed/new"],
  ["/a/b/c/new", "/closed/new"],
  ["/closed/new", "/a/b/c/new"],
  ["/a/b/c/new", "/closed/d/e/new"],
])("an undo of %s and %s is rejected beforehand if a rule restricts one of them", async (one, other) => {
  const root = await world.plant("/a", "/a/b", "/a/b/c", "/closed", "/closed/d", "/closed/d/e");
  await world.protect("/", "cdrw");
  await addRule(world.ann, { rule: `subtree ${root}/closed write=nobody` });
  const txns = [one, other].map((path) => scheduleUndo([step("create", root + path)], new Map()).early);
  await expect(checkUndo(world.zk, txns, NEVER_ABORTED)).rejects.toMatchObject({
    code: "NOAUTH",
    op: "undo",
    path: expect.stringContaining("/closed/"),
  });
  const open = txns[one.startsWith("/closed") ? 1 : 0]!;
  expect(await checkUndo(world.zk, [open], NEVER_ABORTED)).toEqual([]);
});
