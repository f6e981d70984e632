import { expect, test } from "vitest";
import { type ChangeEvent, CREATOR_ACL, connect, OPEN_ACL, op } from "../../../src/client/index.ts";
import { startTestEnsemble, startTestServer } from "../../../src/testing/index.ts";
import { take } from "../../support/clients/event-stream.ts";
import { zx } from "../../support/data/storage.ts";
import { startWithAdmin } from "../../support/servers/admin-server.ts";
import { withFeedLimits } from "../../support/servers/feed-limits.ts";
import { until } from "../../support/until.ts";

const lines = (events: readonly ChangeEvent[]) =>
  events.map(({ kind, path, data }) => `${kind} ${path} ${Buffer.from(data ?? [])}`.trim());
const ALL = { scope: { path: "/", isRecursive: true }, ids: () => [] };

test("a reader resumes after any event, from memory and, after a restart, from the logs", async () => {
  await using server = await startTestServer();
  const zk = await server.connect();
  const writer = await server.connect();
  const feed = zk.changes("/app");
  const { stat } = await zk.create("/app", { data: "1" });
  const events = await take(feed, 1);
  expect(events[0]).toMatchObject({ stat, zxid: stat.czxid, time: stat.ctime, more: false });
  await writer.multi([op.create("/app/a"), op.create("/apple"), op.set("/app", "2"), op.delete("/app/a")]);
  await expect(writer.multi([op.set("/app", "never"), op.delete("/none")])).rejects.toThrow();
  const afterAcl = await writer.setAcl("/app", OPEN_ACL);
  for (const name of ["z", "y"]) await writer.create(`/app/${name}`, { mode: "ephemeral" });
  await writer.close();
  events.push(...(await take(feed, 8)));
  expect(lines(events).join()).toBe(
    "created /app 1,created /app/a,dataChanged /app 2,deleted /app/a,aclChanged /app 2,created /app/z,created /app/y,deleted /app/y,deleted /app/z",
  );
  expect([events[2]!.stat!.numChildren, events[4]!.stat]).toEqual([1, afterAcl]);
  for (const isRestarted of [false, true]) {
    if (isRestarted) await server.restart();
    for (const [at, from] of [0, ...events.map(({ id }) => id)].entries())
      expect(await take(zk.changes("/app", { from }), events.length - at)).toEqual(events.slice(at));
  }
  await zk.set("/app", "3");
  expect(lines(await take(feed, 1))).toEqual(["dataChanged /app 3"]);
});

test("the state is that of one zxid, although the tree changes while it is sent", async () => {
  withFeedLimits({ pageBytesMax: 1 });
  const { client, server } = await startWithAdmin();
  await (await client()).createAll("/root/a/b", { data: "old" });
  await using zk = await connect(`127.0.0.1:${server.clientPort}/root`);
  const { stat } = await zk.get("/a");
  const feed = zk.changes("/", { from: "state" });
  expect(lines(await take(feed, 2))).toEqual(["reset /", "znode /"]);
  await zk.multi([op.delete("/a/b"), op.create("/a/c")]);
  const rest = await take(feed, 5);
  expect(lines(rest)).toEqual(["znode /a", "znode /a/b old", "ready /", "deleted /a/b", "created /a/c"]);
  expect(rest[0]).toMatchObject({ stat, id: "state" });
});

test("a reader gets a reset and the state after a restore, and for a zxid of other data", async () => {
  const { client, snapshot, restore } = await startWithAdmin();
  const zk = await client();
  await zk.create("/a", { data: "saved" });
  const saved = await snapshot();
  const feed = zk.changes("/a");
  await zk.set("/a", "lost");
  await take(feed, 1);
  expect((await restore(saved)).status).toBe(200);
  for (const [each, reason] of [
    [feed, "does not have the changes"],
    [zk.changes("/a", { from: 2 ** 50 }), "other data"],
  ] as const) {
    const events = await take(each, 3);
    expect(lines(events)).toEqual(["reset /a", "znode /a saved", "ready /a"]);
    expect(events[0]!.reason).toContain(reason);
  }
});

test("ACLs apply to historical events, the initial state and live events", async () => {
  const { client } = await startWithAdmin();
  const owner = await client();
  const other = await client();
  await owner.addAuth("digest", "owner:secret");
  await owner.create("/a");
  await owner.create("/a/closed", { acl: CREATOR_ACL });
  await owner.create("/a/closed/child");
  await owner.create("/a/closing", { data: "secret" });
  await owner.setAcl("/a/closing", CREATOR_ACL);
  await owner.create("/a/opening", { data: "secret", acl: CREATOR_ACL });
  await owner.set("/a/opening", "public");
  await owner.setAcl("/a/opening", OPEN_ACL);
  const feed = other.changes("/a", { from: 0 });
  expect(lines(await take(feed, 3))).toEqual([
    "created /a",
    "aclChanged /a/closing",
    "aclChanged /a/opening public",
  ]);
  expect(lines(await take(other.changes("/a", { from: "state" }), 4))).toEqual([
    "reset /a",
    "znode /a",
    "znode /a/opening public",
    "ready /a",
  ]);
  expect(lines(await take(owner.changes("/a/closing", { from: 0 }), 1))).toEqual([
    "created /a/closing secret",
  ]);
  await owner.multi([op.set("/a/closed", "secret"), op.set("/a", "x"), op.delete("/a/closing")]);
  expect(await take(feed, 1)).toMatchObject([{ path: "/a", more: false }]);
  await owner.setAcl("/a", CREATOR_ACL);
  await expect(feed.next()).rejects.toMatchObject({ name: "FeedError", code: "NOAUTH" });
});

test("a slow reader holds no memory, gets a position to resume from, and misses nothing", async () => {
  const feeds = withFeedLimits({ recentBytesMax: 5_000, walkBytesMax: 5_000, pageBytesMax: 1 });
  const zk = await (await startWithAdmin()).client();
  const { hub } = feeds[0]!;
  const slow = hub.open({ ...ALL, start: "now" });
  const slowState = hub.open({ ...ALL, start: "state" });
  const { from } = await slow.next();
  await slowState.next();
  const paths = Array.from({ length: 50 }, (_, at) => `/n${at}`);
  await Promise.all(paths.map((path) => zk.create(path)));
  expect(hub.committed()!.recorder.span.txns.length).toBeLessThan(10);
  await expect(slow.next()).rejects.toMatchObject({
    code: "TOOSLOW",
    message: expect.stringContaining(`from ${from}.`),
  });
  await expect(slowState.next()).rejects.toMatchObject({ code: "TOOSLOW" });
  expect((await take(zk.changes("/", { from }), 50)).map(({ path }) => path)).toEqual(paths);
});

test("a member that lags behind a reader waits, and then sends it to another member instead of resetting it", async () => {
  const feeds = withFeedLimits({ catchUpMs: 3_600_000 });
  await using ensemble = await startTestEnsemble();
  const zk = await ensemble.server(1).connect();
  const { zxid } = (await take(zk.changes("/a", { from: "state" }), 2))[1]!;
  const ahead = feeds[0]!.hub.open({ ...ALL, start: { zxid: zx(zxid + 1) } });
  const farAhead = feeds[0]!.hub.open({ ...ALL, start: { zxid: zx(2 ** 50) } });
  expect((await ahead.next()).events).toEqual([]);
  for (const path of ["/seen", "/new"]) await zk.create(path);
  expect(lines((await ahead.next()).events)).toEqual(["created /new"]);
  expect((await farAhead.next()).events).toEqual([]);
  withFeedLimits({ catchUpMs: 0 });
  const elsewhere = await ensemble.server(2).connect({ backoff: { initialMs: 1, maxMs: 1 } });
  await expect(elsewhere.changes("/", { from: 2 ** 50 }).next()).rejects.toMatchObject({ code: "BEHIND" });
});

test("a member without a quorum serves no feed, because its tree may have uncommitted txns", async () => {
  const feeds = withFeedLimits({});
  await using ensemble = await startTestEnsemble();
  const zk = await ensemble.server(1).connect();
  await take(zk.changes("/", { from: "state" }), 1);
  const reader = feeds[0]!.hub.open({ ...ALL, start: "now" });
  await Promise.all([ensemble.kill(2), ensemble.kill(3), zk.when("suspended")]);
  await expect(reader.next()).rejects.toThrow("no leader");
  expect(() => feeds[0]!.hub.open({ ...ALL, start: "state" })).toThrow("no leader");
});

test.each(["return", "abort", "close"])("%s ends a waiting feed and its connection", async (way) => {
  await using server = await startTestServer();
  const zk = await server.connect();
  const stop = new AbortController();
  const feed = zk.changes("/a", { from: "state", signal: stop.signal });
  await take(feed, 2);
  const waiting = feed.next();
  await zk.sync();
  await (way === "return" ? feed.return!() : way === "abort" ? stop.abort() : zk.close());
  expect((await waiting).done).toBe(true);
  await until("the connection's end", () => server.connectionCount === (way === "close" ? 0 : 1), 30_000);
});

test("the number of readers is limited, and invalid arguments are reported", async () => {
  const off = await (await startWithAdmin({ "changeFeed.maxReaders": "0" })).client();
  await expect(off.changes("/").next()).rejects.toMatchObject({ code: "DISABLED" });
  const zk = await (await startWithAdmin({ "changeFeed.maxReaders": "1" })).client();
  await take(zk.changes("/", { from: "state" }), 1);
  await expect(zk.changes("/").next()).rejects.toThrow("limit of 1 readers");
  for (const from of [-1, 1.5, "", "0x", "0x1.0", 2 ** 60])
    expect(() => zk.changes("/", { from })).toThrow("from must be a zxid");
});
