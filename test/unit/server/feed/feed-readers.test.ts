// Several readers share the turns, the walks and the recording of one server.

import { describe, expect, onTestFinished, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { MemoryShortageError } from "../../../../src/base/working-memory.ts";
import { ReadPolicy } from "../../../../src/core/access/read-policy.ts";
import { FeedEndedError } from "../../../../src/protocol/feed.ts";
import { RULES_PATH } from "../../../../src/protocol/rules.ts";
import { CHANGES_MAX, RecentChanges } from "../../../../src/server/admin/change-feed.ts";
import { FeedHub } from "../../../../src/server/feed/feed-hub.ts";
import type { FeedReader, Subscriber } from "../../../../src/server/feed/feed-reader.ts";
import { FEED_LIMITS, type FeedLimits, feedLimitsFor } from "../../../../src/server/feed/limits.ts";
import { ReaderTurns } from "../../../../src/server/feed/reader-turns.ts";
import { SILENT_LOG } from "../../../../src/server/start-server.ts";
import { zk } from "../../../support/core/core-client.ts";
import { CoreHarness, OPEN_ACL } from "../../../support/core/core-harness.ts";
import { ADMIN_ACL, becomeAdministrator, storeRule } from "../../../support/core/rule-fixture.ts";
import { range, zx } from "../../../support/data/storage.ts";
import { HeldCalls, hasSettled } from "../../../support/held-calls.ts";
import { ManualTimer } from "../../../support/manual-timer.ts";
import { holdGate } from "../../../support/servers/server-parts.ts";

function serving(limits: Partial<FeedLimits> = {}, admitsAllClients = false) {
  const [clock, reads] = [new VirtualClock(), new HeldCalls()];
  const server = { harness: new CoreHarness(), isHolding: false };
  const client = server.harness.connect();
  for (const path of ["/top", "/top/a", "/top/b", "/top/c"])
    zk.create(client, path, { data: new Uint8Array(10_000) });
  const hub = new FeedHub({
    clock,
    timer: clock,
    log: SILENT_LOG,
    readersMax: 3,
    admitsAllClients,
    resumeMsMax: Number.MAX_SAFE_INTEGER,
    limits: { ...FEED_LIMITS, ...limits },
    machine: () => server.harness.machine,
    hold: holdGate(() => server.isHolding, clock),
    readHistorical: () => reads.call().then(() => "purged"),
  });
  const open = (start: Subscriber["start"], ids: Subscriber["ids"] = () => []) =>
    hub.open({ scope: { path: "/top", isRecursive: true }, start, ids });
  /** The kinds of the next page's events, or the reason for the end. */
  const next = (reader: FeedReader): Promise<string> =>
    clock.runUntil(reader.next()).then(
      ({ events }) => events.map(({ kind }) => kind).join(),
      (error) => error.code,
    );
  return { hub, clock, server, client, reads, open, next };
}

test.each([1, 16, 17, 100])("each wake reaches all of %i sleeping readers, in order", async (count) => {
  const clock = new VirtualClock();
  const turns = new ReaderTurns(clock);
  for (let round = 0; round < 2; round++) {
    const woken: number[] = [];
    for (const reader of range(1, count)) void turns.sleep().then(() => woken.push(reader));
    turns.wake();
    await clock.advance(100);
    expect(woken).toEqual(range(1, count));
  }
});

describe("the state", () => {
  test("of an idle reader gives way to a waiting one, but not that of an older, active reader", async () => {
    const { open, next, clock } = serving({ walksMax: 2, pageBytesMax: 1 });
    const [active, idle, waiting] = [open("state"), open("state"), open("state")];
    expect([await next(active), await next(idle), await next(waiting)]).toEqual([
      "reset,znode",
      "reset,znode",
      "",
    ]);
    await clock.advance(FEED_LIMITS.walkIdleMs - 1000);
    await next(active);
    expect([await next(waiting), await next(idle), await next(active)]).toEqual([
      "reset,znode",
      "TOOSLOW",
      "znode",
    ]);
  });

  test.each(["finishes", "leaves"])("is sent to the next reader when the previous one %s", async (end) => {
    const { open, next } = serving({ walksMax: 1, pageBytesMax: 1 });
    const first = open("state");
    await next(first);
    if (end === "leaves") first.close();
    else for (let page = 0; page < 3; page++) await next(first);
    expect(await next(open("state"))).toBe("reset,znode");
  });

  test("ends for the newest reader if the copies of all readers exceed the limit", async () => {
    const { open, next, client } = serving({ walkBytesMax: 28_000, pageBytesMax: 1 });
    const readers = [open("state"), open("state"), open("state")];
    for (const reader of readers) await next(reader);
    for (let write = 0; write < 2; write++) zk.setData(client, "/top", null);
    for (const [at, expected] of ["znode", "znode", "TOOSLOW"].entries())
      expect(await next(readers[at]!)).toBe(expected);
  });
});

test("new data ends all earlier readers, but not the one that finds it, and frees the old recording", async () => {
  const { open, next, server, hub, clock } = serving();
  const { database } = server.harness.machine;
  const earlier = [open("now"), open("state")];
  server.harness = server.harness.restart();
  const reader = open({ zxid: zx(server.harness.lastZxid) });
  zk.delete(server.harness.connect(), "/top/a");
  expect(await next(reader)).toBe("deleted");
  for (const each of earlier) expect(await next(each)).toBe("UNAVAILABLE");
  hub.close();
  expect([database.observers.size, clock.nextDeadlineMs]).toEqual([0, Number.POSITIVE_INFINITY]);
});

test("subscribers that have gone free their places, and a quiet one keeps the recording", async () => {
  const { open, next, clock, client } = serving();
  const quiet = open("now");
  for (let round = 0; round < 2; round++) {
    for (let count = 0; count < 2; count++) open("now", () => undefined);
    await clock.advance(2 * FEED_LIMITS.lingerMs);
  }
  zk.delete(client, "/top/a");
  expect(await next(quiet)).toBe("deleted");
});

test("a reader gets nothing during each hold of the member's clients", async () => {
  const { open, clock, client, server } = serving();
  const reader = open("now");
  for (const path of ["/top/a", "/top/b"]) {
    const page = reader.next();
    server.isHolding = true;
    zk.delete(client, path);
    await clock.advance(100);
    expect(await hasSettled(page)).toBe(false);
    server.isHolding = false;
    expect((await clock.runUntil(page)).events).toMatchObject([{ path }]);
  }
});

test("a slow read of the logs is not repeated, and its failure causes no reset", async () => {
  const { open, next, reads } = serving();
  const [failing, purged] = [open({ zxid: zx(1) }), open({ zxid: zx(1) })];
  expect([await next(failing), await next(purged), await next(purged)]).toEqual(["", "", ""]);
  await reads.reject(0, new Error("I/O error"));
  await reads.resolve(1);
  expect([await next(failing), await next(purged), reads.count]).toEqual([
    "UNAVAILABLE",
    "reset,znode,znode,znode,znode,ready",
    2,
  ]);
});

test("the dashboard's list passes over hidden changes, and has a gap only beyond its limit", () => {
  const { hub, client } = serving();
  const recent = new RecentChanges(hub);
  const { cursor } = recent.read([]);
  zk.create(client, "/first");
  zk.create(client, "/hidden", { acl: [{ perms: 2, id: { scheme: "world", id: "anyone" } }] });
  for (let count = 3; count < CHANGES_MAX; count++) zk.setData(client, "/hidden", null);
  zk.create(client, "/last");
  expect(recent.read([], cursor)).toMatchObject({
    hasGap: false,
    changes: [{ path: "/first" }, { path: "/last" }],
  });
  zk.setData(client, "/hidden", null);
  expect(recent.read([], cursor)).toMatchObject({ hasGap: true, changes: [{ path: "/last" }] });
});

test("the dashboard's list has a gap for a cursor from before a restart", () => {
  const { cursor } = new RecentChanges(serving().hub).read([]);
  expect(new RecentChanges(serving().hub).read([], cursor).hasGap).toBe(true);
});

test("a reader keeps the first reason for its end", async () => {
  const { open, next } = serving();
  const reader = open("now");
  reader.close(new FeedEndedError("TOOSLOW", "too slow"));
  reader.close();
  expect(await next(reader)).toBe("TOOSLOW");
});

test("a shortage of memory ends a reader as busy, and no logs are read for one that has left", async () => {
  const { open, next, reads } = serving();
  const [first, second] = [open({ zxid: zx(1) }), open({ zxid: zx(1) })];
  for (const reader of [first, second]) await next(reader);
  second.close();
  await reads.reject(0, new MemoryShortageError("no memory"));
  expect([await next(first), reads.count]).toEqual(["BUSY", 1]);
});

test("the state begins again whenever the rules hide other subtrees", async () => {
  const { open, next } = serving({ pageBytesMax: 1 });
  const hidden = vi.spyOn(ReadPolicy.prototype, "hiddenBelow");
  onTestFinished(() => hidden.mockRestore());
  const reader = open("state");
  for (const paths of [[], ["/top/x"], ["/top/y"], []]) {
    hidden.mockReturnValue(paths);
    expect([await next(reader), await next(reader)]).toEqual(["reset,znode", "znode"]);
  }
});

describe("a reader that pauses", () => {
  async function paused(ids?: Subscriber["ids"]) {
    const { open, next, client, server } = serving();
    const admin = becomeAdministrator(client);
    const earlier = storeRule(admin, "subtree /other block");
    const reader = open("now", ids);
    await next(reader);
    const storeSecret = () => {
      zk.created(admin, "/top/a/secret");
      zk.delete(admin, "/top/a/secret");
    };
    return { admin, server, earlier, storeSecret, resume: () => next(reader) };
  }

  test("gets nothing that a rule has hidden until its removal", async () => {
    const { admin, storeSecret, resume } = await paused();
    const rule = storeRule(admin, "subtree /top/a block");
    storeSecret();
    zk.delete(admin, rule);
    expect(await resume()).toMatch(/^reset,/);
  });

  test("gets nothing that a rule has hidden until its expiry", async () => {
    const { admin, server, storeSecret, resume } = await paused();
    storeRule(admin, "subtree /top/a block", { expires: server.harness.now.wallMs + 1000 });
    storeSecret();
    server.harness.advance(1000);
    expect(await resume()).toMatch(/^reset,/);
  });

  test("continues if it is an administrator", async () => {
    const { admin, storeSecret, resume } = await paused(() => [ADMIN_ACL[0]!.id]);
    const rule = storeRule(admin, "subtree /top/a block");
    storeSecret();
    zk.delete(admin, rule);
    expect(await resume()).toBe("created,deleted");
  });

  test("continues if a rule for another subtree has been replaced", async () => {
    const { admin, earlier, storeSecret, resume } = await paused();
    storeSecret();
    storeRule(admin, "subtree /other read=nobody");
    zk.delete(admin, earlier);
    expect(await resume()).toBe("created,deleted");
  });
});

describe.each(["deleted", "created anew"])("after the rules' parent has been %s", (fate) => {
  test.each(["pauses", "resumes"])("a reader that %s gets nothing that a rule has hidden", async (kind) => {
    const { open, next, client, server } = serving();
    const admin = becomeAdministrator(client);
    const start = { zxid: zx(server.harness.lastZxid) };
    const paused = open(start);
    await next(paused);
    const rule = storeRule(admin, "subtree /top/a read=nobody");
    zk.created(admin, "/top/a/secret");
    for (const path of ["/top/a/secret", rule, RULES_PATH]) zk.delete(admin, path);
    if (fate === "created anew") zk.created(admin, RULES_PATH, { acl: ADMIN_ACL });
    const reader = kind === "pauses" ? paused : open(start);
    // A refused replay leaves the first page empty.
    expect((await next(reader)) || (await next(reader))).toMatch(/^reset,/);
  });
});

describe.each(["is removed", "expires"])("after a rule %s", (end) => {
  function afterRule() {
    const feed = serving();
    const { harness } = feed.server;
    const admin = becomeAdministrator(feed.client);
    const rule = storeRule(admin, "subtree /top/a read=nobody", { expires: harness.now.wallMs + 1000 });
    const before = { zxid: zx(harness.lastZxid) };
    if (end === "expires") harness.advance(1000);
    else zk.delete(admin, rule);
    return { ...feed, harness, before };
  }

  test("a reader that was away gets the subtree that it has gained", async () => {
    const { open, next, before } = afterRule();
    expect(await next(open(before))).toBe("reset,znode,znode,znode,znode,ready");
  });

  test("a reader that begins or has read since then continues", async () => {
    const { open, next, client, harness } = afterRule();
    const fresh = open("now");
    zk.delete(client, "/top/b");
    const resumed = open({ zxid: zx(harness.lastZxid) });
    zk.delete(client, "/top/c");
    expect([await next(fresh), await next(resumed)]).toEqual(["deleted,deleted", "deleted"]);
  });
});

test("a reader that resumes is reset while an expired rule is still stored", async () => {
  const { open, next, client, server } = serving();
  const { harness } = server;
  storeRule(becomeAdministrator(client), "subtree /top/a read=nobody", { expires: harness.now.wallMs });
  expect(await next(open({ zxid: zx(harness.lastZxid) }))).toMatch(/^reset,/);
});

test("a member that lags behind a reader sends no older state in its reset", async () => {
  const { open, next, client, server } = serving({ catchUpMs: 0 });
  const { harness } = server;
  storeRule(becomeAdministrator(client), "subtree /top/a read=nobody", { expires: harness.now.wallMs });
  Object.defineProperty(harness.machine, "role", { value: "follower" });
  expect(await next(open({ zxid: zx(harness.lastZxid + 1) }))).toBe("BEHIND");
});

test("history.admitAllClients does not spare a reader the reset after a rule", async () => {
  const { open, next, client, server } = serving({}, true);
  const admin = becomeAdministrator(client);
  const rule = storeRule(admin, "subtree /top/a read=nobody");
  const before = { zxid: zx(server.harness.lastZxid) };
  zk.delete(admin, rule);
  zk.setAcl(admin, "/", OPEN_ACL);
  expect(await next(open(before))).toMatch(/^reset,/);
});

test("the first rule does not reset a reader of another subtree", async () => {
  const { open, next, client } = serving();
  const reader = open("now");
  await next(reader);
  storeRule(becomeAdministrator(client), "subtree /other read=nobody");
  zk.delete(client, "/top/a");
  expect(await next(reader)).toBe("deleted");
});

describe("a reader that waits for its first page", () => {
  test.each([
    ["/top/a", "before"],
    ["/top/a", "after"],
    ["/top", "before"],
    ["/top", "after"],
  ])("gets nothing that a rule for %s, added %s its opening, has hidden", async (path, added) => {
    const { open, next, client } = serving();
    const admin = becomeAdministrator(client);
    const addRule = () => storeRule(admin, `subtree ${path} read=nobody`);
    const earlier = added === "before" ? addRule() : undefined;
    const reader = open("now");
    const rule = earlier ?? addRule();
    zk.created(admin, "/top/a/secret");
    zk.delete(admin, "/top/a/secret");
    zk.delete(admin, rule);
    expect(await next(reader)).toMatch(/^reset,/);
  });

  test("continues under a rule that stays", async () => {
    const { open, next, client } = serving();
    const admin = becomeAdministrator(client);
    storeRule(admin, "subtree /top/a read=nobody");
    const reader = open("now");
    zk.created(admin, "/top/a/secret");
    zk.delete(admin, "/top/b");
    expect(await next(reader)).toBe("deleted");
  });
});

test("many changes share one delayed wake", () => {
  const timer = new ManualTimer();
  const turns = new ReaderTurns(timer);
  for (let reader = 0; reader < 40; reader++) void turns.sleep();
  turns.wake();
  turns.wake();
  expect(timer.count).toBe(1);
});

test("a small machine has smaller limits on memory, and a large one no larger ones", () => {
  const mib = 2 ** 20;
  expect(feedLimitsFor(8 * mib)).toEqual({
    ...FEED_LIMITS,
    recentBytesMax: 8 * mib,
    historicalReadBytesMax: 4 * mib,
    historicalBytesMax: 16 * mib,
    walkBytesMax: 16 * mib,
  });
  expect(feedLimitsFor(64 * mib)).toEqual(FEED_LIMITS);
});
