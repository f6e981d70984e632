import { describe, expect, test } from "vitest";
import { ChangeRecorder } from "../../../../src/core/feed/change-recorder.ts";
import { LoggedSpan } from "../../../../src/core/feed/logged-span.ts";
import { ReadAccess } from "../../../../src/core/feed/read-access.ts";
import { readChanges } from "../../../../src/core/feed/read-changes.ts";
import { NO_CHANGE_SINK } from "../../../../src/core/tree/tree-types.ts";
import { CoreHarness } from "../../../support/core/core-harness.ts";
import { submit } from "../../../support/core/random-writes.ts";
import * as wire from "../../../support/wire/requests.ts";

const UNREADABLE = [wire.acl(30, "world", "anyone")];

function start(...writes: wire.WireRequest[]) {
  const harness = new CoreHarness();
  const client = harness.connect();
  submit(client, ...["/a", "/a/b", "/a/b/c"].map((path) => wire.create(path)));
  const recorder = new ChangeRecorder(harness.machine.database, 1 << 20, () => {});
  submit(client, ...writes);
  const read = (path: string, bytesMax = 1 << 20) =>
    readChanges(
      recorder.span,
      { zxid: recorder.span.after },
      { path, isRecursive: true },
      new ReadAccess(harness.machine, [], path),
      bytesMax,
    );
  return { harness, client, recorder, read };
}

test("each change counts once, even if its txn is applied again", () => {
  const { harness, recorder } = start(wire.multi(wire.setData("/a"), wire.setData("/a/b")));
  harness.machine.database.applyTxn(harness.txns().at(-1)!, NO_CHANGE_SINK);
  expect([recorder.count, recorder.span.txns.length]).toEqual([2, 1]);
});

test("trimming drops all but the newest txn, with their ACLs", () => {
  const { span } = start(
    wire.setData("/a"),
    wire.setAcl("/a"),
    wire.setData("/a"),
    wire.setAcl("/a/b"),
  ).recorder;
  span.trim(0);
  expect([span.after, span.lastDroppedAcl, span.lastAcls.has("/a"), span.lastAcls.has("/a/b")]).toEqual([
    span.through - 1,
    span.through - 2,
    false,
    true,
  ]);
});

test("a logged span follows the ACLs of ancestors, and outlives those that it has seen", () => {
  const { span } = start(wire.setData("/a/b"), wire.setAcl("/a"), wire.setAcl("/a/b/c")).recorder;
  const logged = new LoggedSpan(span.after);
  logged.add(span.txns.at(0)!, false);
  logged.catchUp(span);
  span.trim(0);
  expect([logged.catchUp(span), logged.lastAcls.has("/a"), logged.lastAcls.has("/a/b/c")]).toEqual([
    true,
    true,
    false,
  ]);
});

describe.each(["/a", "/a/b"])("changes below %s are hidden", (path) => {
  const changes = [wire.setData("/a/b/c"), wire.setAcl("/a/b/c")];
  const removal = ["/a/b/c", "/a/b", "/a"].map((each) => wire.remove(each));
  test.each([
    ["was unreadable then", [wire.setAcl(path, UNREADABLE), ...changes, wire.setAcl(path)]],
    ["was made unreadable and deleted", [...changes, wire.setAcl(path, UNREADABLE), ...removal]],
    [
      "has an unreadable successor",
      [
        ...changes,
        ...removal,
        ...["/a", "/a/b"].map((each) => wire.create(each, each === path ? { acl: UNREADABLE } : {})),
      ],
    ],
  ])("if it %s", (_, writes) => {
    expect(
      start(...writes)
        .read("/a")
        .events.map((event) => event.path),
    ).not.toContain("/a/b/c");
  });
});

test("a page without events ends after bounded work", () => {
  const { recorder, read } = start(...Array(10).fill(wire.setData("/a")));
  expect(read("/other", 64)).toEqual({ events: [], position: { zxid: recorder.span.after + 2 } });
});
