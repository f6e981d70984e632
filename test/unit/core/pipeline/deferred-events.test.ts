import { expect, it } from "vitest";
import { SLICE_CONNECTIONS } from "../../../../src/core/watch/deferred-changes.ts";
import { CROWD_MIN } from "../../../../src/core/watch/watch-table.ts";
import { WatchEventCode } from "../../../../src/core/watch/watch-types.ts";
import { OpCode, Xid } from "../../../../src/protocol/opcode.ts";
import { int } from "../../../../src/protocol/record.ts";
import { AddWatchRequest, GetDataRequest } from "../../../../src/protocol/records/proto.ts";
import { zk } from "../../../support/core/core-client.ts";
import { CoreHarness, encode, type HarnessClient, OPEN_ACL } from "../../../support/core/core-harness.ts";
import {
  ADMIN_ACL,
  becomeAdministrator,
  logIn,
  named,
  storeRule,
} from "../../../support/core/rule-fixture.ts";
import { repliedXids } from "../../../support/core/scripted-follower.ts";
import { setData } from "../../../support/wire/requests.ts";

function start() {
  const harness = new CoreHarness();
  const admin = becomeAdministrator(harness.connect());
  for (const path of ["/a", "/b"]) zk.create(admin, path);
  const watchers = Array.from({ length: CROWD_MIN }, () => harness.connect());
  for (const watcher of watchers) zk.getData(watcher, "/a", true);
  const notified = () => watchers.filter(({ frames }) => frames.length > 0).length;
  return { harness, admin, watchers, last: watchers.at(-1)!, notified };
}

const eventsOf = (client: HarnessClient) =>
  Array.from({ length: client.frames.length }, () => client.event());

it("answers the writer at once, and notifies a crowd in slices", () => {
  const { harness, admin, watchers, notified } = start();
  zk.setData(admin, "/a", null);
  const zxid = harness.lastZxid;
  zk.setData(admin, "/a", null);
  expect(notified()).toBe(0);
  expect(harness.machine.nextDeadline).toBe(harness.now.elapsedMs);
  harness.machine.step({ kind: "tick" }, harness.now);
  harness.collect();
  expect(notified()).toBe(SLICE_CONNECTIONS);
  harness.advance(0);
  for (const watcher of watchers)
    expect(eventsOf(watcher)).toMatchObject([{ type: WatchEventCode.NodeDataChanged, path: "/a", zxid }]);
  expect(harness.machine.watches.watchCount).toBe(0);
  expect(harness.machine.stats.summaries.node_changed_watch_count).toMatchObject({
    count: 1,
    sum: CROWD_MIN,
  });
});

it("sends the event before any reply, any later event and the end of the connection", () => {
  const { harness, admin, watchers, notified } = start();
  const [reading, pinging, writing, watching, closing] = watchers.slice(-5);
  zk.getData(watching!, "/b", true);
  zk.setData(admin, "/a", null);
  reading!.request(OpCode.getData, GetDataRequest.encode({ path: "/a", watch: true }));
  pinging!.request(OpCode.ping, undefined, Xid.ping);
  writing!.request(OpCode.create, zk.createBody("/c"));
  zk.delete(admin, "/b");
  harness.closeConnection(closing!.id);
  expect(notified()).toBe(5);
  for (const client of watchers.slice(-5)) expect(client.event().path).toBe("/a");
  expect(watching!.event().path).toBe("/b");
  // The new watch belongs to the next change.
  reading!.reply();
  harness.advance(0);
  expect(reading!.frames).toEqual([]);
  zk.delete(admin, "/a");
  expect(reading!.event().type).toBe(WatchEventCode.NodeDeleted);
});

it("sends the event between the replies from before and after its change, however they share turns", () => {
  const { harness, admin, watchers } = start();
  const bytes = Buffer.concat([
    encode(int, 9, int, OpCode.getData),
    GetDataRequest.encode({ path: "/a", watch: false }),
  ]);
  const read = ({ id }: HarnessClient) =>
    harness.machine.step({ kind: "frame", connection: id, bytes }, harness.now);
  const cases = [0, 1, 2].flatMap((before) =>
    [0, 1, 2].map((after) => ({ before, after, client: watchers.pop()! })),
  );
  harness.autoPersist = false;
  admin.request(OpCode.setData, setData("/a").body);
  for (const { before, client } of cases) for (let count = 0; count < before; count++) read(client);
  harness.machine.step({ kind: "persisted", zxid: harness.log.at(-1)!.zxid }, harness.now);
  for (const { after, client } of cases) for (let count = 0; count < after; count++) read(client);
  harness.advance(0);
  for (const { before, after, client } of cases)
    expect(client.frames.map((frame) => frame.readInt32BE(0))).toEqual([
      ...Array(before).fill(9),
      -1,
      ...Array(after).fill(9),
    ]);
});

it("decides by the ACL at the time of the change", () => {
  const { harness, admin, last, notified } = start();
  logIn(last, "root");
  zk.setAcl(admin, "/a", ADMIN_ACL);
  zk.setData(admin, "/a", null);
  zk.setAcl(admin, "/a", OPEN_ACL);
  harness.advance(0);
  expect([notified(), last.event().path]).toEqual([1, "/a"]);
});

it("does not let a later rule withhold the event", () => {
  const { admin, notified } = start();
  zk.setData(admin, "/a", null);
  storeRule(admin, "subtree /a read=nobody");
  expect(notified()).toBe(CROWD_MIN);
});

it("sends the events that a rule has withheld before a deferred one", () => {
  const { harness, admin, last, notified } = start();
  zk.getData(last, "/b", true);
  for (const path of ["/a", "/b"])
    storeRule(admin, `subtree ${path} read=${named("kafka")}`, { expires: harness.now.wallMs + 100 });
  zk.delete(admin, "/b");
  zk.delete(admin, "/a");
  harness.drift(100);
  harness.advance(0);
  expect(notified()).toBe(CROWD_MIN);
  expect(eventsOf(last).map(({ path }) => path)).toEqual(["/b", "/a"]);
});

it("notifies everybody before the clients pass to another role", () => {
  const { harness, admin, watchers, notified } = start();
  for (const watcher of watchers)
    watcher.callRecord(OpCode.addWatch, AddWatchRequest, { path: "/", mode: 1 });
  zk.setData(admin, "/b", null);
  expect(notified()).toBe(0);
  harness.machine.detachClients();
  harness.collect();
  expect(notified()).toBe(CROWD_MIN);
});

it("sends the event of a second change before a reply when the first change is complete", () => {
  const { harness, admin } = start();
  const others = Array.from({ length: CROWD_MIN }, () => harness.connect());
  const last = others.at(-1)!;
  for (const watcher of others) zk.getData(watcher, "/b", true);
  for (const path of ["/a", "/b"]) zk.setData(admin, path, null);
  while (harness.machine.stats.summaries.node_changed_watch_count.count === 0) harness.step({ kind: "tick" });
  last.request(OpCode.ping, undefined, Xid.ping);
  expect(repliedXids(last)).toEqual([Xid.notification, Xid.ping]);
});

it("tells only the owner in a crowd that its hidden ephemeral is gone", () => {
  const { harness, admin, watchers, last, notified } = start();
  zk.created(last, "/b/lock", { flags: 1 });
  for (const watcher of watchers) zk.exists(watcher, "/b/lock", true);
  storeRule(admin, "subtree /b block");
  zk.delete(admin, "/b/lock");
  harness.advance(0);
  expect([notified(), last.event().path]).toEqual([1, "/b/lock"]);
});
