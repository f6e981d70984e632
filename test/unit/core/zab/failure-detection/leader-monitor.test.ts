import { expect, test, vi } from "vitest";
import { encodeNotification } from "../../../../../src/core/election/notification.ts";
import type { PeerState } from "../../../../../src/core/election/vote.ts";
import { LeaderMonitor } from "../../../../../src/core/zab/failure-detection/leader-monitor.ts";
import type { StatusMessage } from "../../../../../src/core/zab/failure-detection/status-message.ts";
import { StatusSender } from "../../../../../src/core/zab/failure-detection/status-sender.ts";
import { ZXID_ZERO } from "../../../../../src/protocol/zxid.ts";
import { serverOptions } from "../../../../support/core/server-options.ts";
import { override } from "../../../../support/override.ts";
import { membershipOf } from "../../../../support/zab/ensemble-defaults.ts";
import { idleLeader, idleLearner, loneContext } from "../../../../support/zab/lone-learner.ts";

const CHECK_MS = 200;

/** Server 1 serves under leader 5 of five voters, in epoch 1. */
function following(fields: object = {}) {
  const parts = loneContext({
    view: { committed: membershipOf(5, 1), lastSeen: null },
    server: serverOptions({ tickTimeMs: 2000 }),
  });
  const { context, advance } = parts;
  const sent: (StatusMessage & { to: number[] })[] = [];
  const send = (to: Iterable<number>, message: StatusMessage) => sent.push({ ...message, to: [...to] });
  const leave = vi.fn();
  const monitor = new LeaderMonitor(context, override(new StatusSender(context), { send }), leave);
  const probes = { isWaiting: true, takeQuery: vi.fn(), confirmedUpTo: vi.fn() };
  const role = idleLearner({
    state: "following",
    isServing: true,
    leaderSid: 5,
    masterSid: 5,
    heardAtMs: 0,
    starvedAtMs: -Infinity,
    leaderAsksConsent: true,
    probes,
    ...fields,
  });
  monitor.observe(role);
  /** Returns the kinds of the messages that `count` checks send. Flushes take no time, unless the disk hangs. */
  function checks(count: number, hangs = false): string[] {
    sent.length = 0;
    for (let left = count; left > 0; left--) {
      advance(CHECK_MS);
      monitor.tick(role);
      if (!hangs) context.flushProbe.finished(context.nowMs);
    }
    return sent.map(({ kind }) => kind);
  }
  /** Returns the reply. */
  function receive(from: number, kind: StatusMessage["kind"], more: Partial<StatusMessage> = {}) {
    sent.length = 0;
    monitor.received(from, { kind, leaderSid: 5, epoch: 1, token: 0, ...more }, role);
    return sent[0];
  }
  function rejoin(): void {
    monitor.observe(null);
    monitor.observe(role);
  }
  return { ...parts, monitor, role, probes, sent, leave, checks, receive, rejoin };
}

test("a report goes to all members, is repeated less often, and is withdrawn when the leader returns", () => {
  const { checks, context, role, sent, take } = following({ leaderAsksConsent: false });
  expect(Array.from({ length: 15 }, () => checks(1).length).join("")).toBe("000001111001001");
  expect(sent).toEqual([{ kind: "silent", leaderSid: 5, epoch: 1, token: 0, to: [2, 3, 4, 5, 6] }]);
  override(role, { heardAtMs: context.nowMs });
  expect([checks(5), take().forgetsNotifications, checks(1)]).toEqual([[], true, ["silent"]]);
});

test("a late check does not count", () => {
  const { advance, checks } = following();
  checks(5);
  advance(CHECK_MS + 1);
  expect([checks(1), checks(1)]).toEqual([[], ["silent"]]);
});

test.each([
  ["is stopping", { isStopping: true }],
  [
    "now needs its leader for a quorum",
    {
      view: {
        committed: { ...membershipOf(5), servers: membershipOf(5).servers.filter(({ id }) => id % 4 === 1) },
        lastSeen: null,
      },
    },
  ],
])("a member that %s reports nothing", (_, change) => {
  const { checks, context } = following();
  Object.assign(context, change);
  expect(checks(12)).toEqual([]);
});

test.each([
  ["observing", "silent"],
  ["following", "extend"],
])("a member that is %s with a hung disk sends %s", (state, kind) => {
  expect(following({ state }).checks(6, true)).toEqual([kind]);
});

test("a distant member without extended leases reports after the time that a change takes", () => {
  const { checks, context } = following({ leaderAsksConsent: false });
  for (const ms of [800, 800]) context.roundTrips.add(ms);
  expect([checks(17), checks(1)]).toEqual([[], ["silent"]]);
});

test("a role that ends during a report limits early elections, and the next one replies to reports", () => {
  const { checks, monitor, receive, role } = following();
  checks(6);
  expect(receive(2, "silent")).toBeUndefined();
  monitor.observe(null);
  expect(monitor.limit.allowsElection).toBe(false);
  monitor.observe(role);
  expect(receive(2, "silent")?.kind).toBe("noted");
});

test.each<[string, number, (world: ReturnType<typeof following>) => unknown]>([
  ["a third voter", 1, (w) => w.receive(4, "leaderless")],
  ["an observer", 0, (w) => w.receive(6, "silent")],
  ["the same voter", 0, (w) => w.receive(3, "silent")],
  ["another epoch", 0, (w) => w.receive(4, "silent", { epoch: 0 })],
  ["another leader", 0, (w) => w.receive(4, "silent", { leaderSid: 2 })],
  ["the next role", 0, (w) => [w.rejoin(), w.receive(4, "silent")]],
  ["the same detection time", 1, (w) => [w.advance(1200), w.receive(4, "silent")]],
  ["a later detection time", 0, (w) => [w.advance(1201), w.receive(4, "silent")]],
  ["the moment before a pause", 1, (w) => [w.receive(4, "silent"), w.advance(5000)]],
])("two reports and one of %s end the role %i times", (_, count, act) => {
  const world = following();
  for (const sid of [2, 3]) world.receive(sid, "silent");
  act(world);
  world.monitor.tick(world.role);
  expect(world.leave).toHaveBeenCalledTimes(count);
});

test("a reported leader leaves when the link that completes its quorum closes", () => {
  const { leave, monitor } = following();
  const role = idleLeader({ isServing: true, leaderSid: 5, isQuorumConnected: true, silentFollowerOn() {} });
  monitor.observe(role);
  for (const sid of [2, 3, 4])
    monitor.received(sid, { kind: "silent", leaderSid: 5, epoch: 1, token: 0 }, role);
  monitor.tick(role);
  expect(leave).not.toHaveBeenCalled();
  override(role, { isQuorumConnected: false });
  monitor.linkClosing(2);
  monitor.tick(role);
  expect(leave).toHaveBeenCalledOnce();
});

test("only a deposed leader's claim to lead is ignored, for one detection time", () => {
  const { advance, checks, monitor, receive } = following();
  const isStale = (leader: number, state: PeerState) =>
    monitor.isStaleClaim(
      leader,
      encodeNotification(
        { state, leader, zxid: ZXID_ZERO, electionEpoch: 1, peerEpoch: 1 },
        new Uint8Array(0),
      ),
    );
  for (const sid of [2, 3, 4]) receive(sid, "silent");
  checks(1);
  advance(1199);
  expect([isStale(5, "leading"), isStale(5, "looking"), isStale(4, "leading")]).toEqual([true, false, false]);
  advance(1);
  expect(isStale(5, "leading")).toBe(false);
});

test.each([
  [{}, {}, "noted"],
  [{ epoch: 0 }, {}, "leaderless"],
  [{ epoch: 2 }, {}, "noted"],
  [{ leaderSid: 4 }, {}, "leaderless"],
  [{ leaderSid: 4 }, { mayVote: false }, "noted"],
  [{ leaderSid: 4 }, { isStopping: true }, "noted"],
])("a report with %j to a member with %j gets the reply %s", (report, member, kind) => {
  const { context, receive } = following();
  Object.assign(context, member);
  expect(receive(2, "silent", report)).toMatchObject({ ...report, kind, to: [2] });
});

test("an observer asks its master about probes, and accepts no other confirmation", () => {
  const { checks, probes, receive, sent } = following({ state: "observing", masterSid: 2 });
  probes.takeQuery.mockReturnValueOnce(true);
  checks(1);
  expect(sent).toMatchObject([{ kind: "lagging", to: [2] }]);
  for (const sid of [2, 5]) receive(sid, "confirmed", { token: sid });
  expect(probes.confirmedUpTo.mock.calls).toEqual([[2]]);
});

test("a master confirms the probe of an observer's newest link", () => {
  const observers = new Map(
    [
      { sid: 6, confirmedProbe: 9 },
      { sid: 6, confirmedProbe: 0 },
      { sid: 7, confirmedProbe: 3 },
    ].entries(),
  );
  expect(following({ observers }).receive(6, "lagging")).toMatchObject({ kind: "confirmed", token: 0 });
});

test("a promise is made only while the same leader is missed here too", () => {
  const { checks, context, receive, role } = following();
  const ask = (epoch = 1) => receive(2, "extend", { epoch, timing: context.promises.timing })?.kind;
  checks(2);
  expect(ask()).toBe("noted");
  checks(1);
  expect([ask(), ask(0)]).toEqual(["promised", "noted"]);
  override(role, { heardAtMs: context.nowMs });
  expect(ask()).toBe("noted");
});

test.each([5000, 2 ** 31 + 5, 2 ** 32 - 5])(
  "a promise for this epoch counts from its request at %i ms",
  (ms) => {
    const { advance, context, receive } = following();
    using granted = vi.spyOn(context.promises, "granted");
    advance(ms + 30);
    for (const epoch of [0, 1]) receive(2, "promised", { epoch, token: ms | 0 });
    expect(granted.mock.calls).toEqual([[2, ms]]);
  },
);
