import { expect, test } from "vitest";
import { formatMembership, parseMembershipText } from "../../../../../src/core/quorum/membership-text.ts";
import { OutgoingTransfer } from "../../../../../src/core/zab/leader/outgoing-transfer.ts";
import { makeZxid } from "../../../../../src/protocol/zxid.ts";
import { ENSEMBLE_OPTIONS, membershipOf } from "../../../../support/zab/ensemble-defaults.ts";
import { APACHE } from "../../../../support/zab/foreign-messages.ts";
import { leaderParts } from "../../../../support/zab/leader-parts.ts";

const AS_APACHE = { protocolVersion: APACHE };

/** Server 1 leads 2 to 5. `calls` has the outcomes of its attempts. */
function leading(extra: object = {}, apache: number[] = []) {
  const parts = leaderParts({ tickMs: 2000, lastZxid: 5, isDrained: true, commitMs: 0, ...extra });
  const { context, join, learners, state } = parts;
  for (const sid of [2, 3, 4, 5]) join(sid, apache.includes(sid) ? AS_APACHE : {});
  const calls: string[] = [];
  const transfer = new OutgoingTransfer(context, {
    learners,
    isDrained: () => state.isDrained,
    commitTimeMs: () => state.commitMs,
    resume: () => calls.push("resume"),
    ping() {},
  });
  const start = (sid?: number, isByPreference = false) =>
    transfer.start(sid, {
      isByPreference,
      declined: (outcome, reason) => calls.push(`${outcome}: ${reason}`),
      directed: (successor) => calls.push(`directed: ${successor}`),
      needsElection: (reason) => calls.push(`election: ${reason}`),
    });
  function reply(links: number[], fields = {}): void {
    for (const link of links) {
      transfer.replyReceived(learners.get(link)!, { isAvailable: true, wouldStay: true, ...fields });
      transfer.advance();
    }
  }
  function pong(...links: number[]): void {
    for (const link of links) transfer.pingReplyReceived(learners.get(link)!);
    transfer.advance();
  }
  function timeOut(): void {
    state.nowMs = transfer.nextDeadline;
    transfer.advance();
  }
  return { ...parts, transfer, calls, start, reply, pong, timeOut };
}

test.each([
  [0, 0],
  [100, 200],
  [9000, 500],
])("commits of %i ms add %i ms to the limits of the offer and the drain", (commitMs, added) => {
  const { calls, reply, start, state, timeOut, transfer } = leading({ commitMs, isDrained: false });
  start(2);
  expect([transfer.nextDeadline, transfer.holdsWrites]).toEqual([3000 + added, false]);
  state.nowMs = 2500;
  reply([2, 3]);
  expect([transfer.nextDeadline, transfer.holdsWrites]).toEqual([3500 + added, true]);
  timeOut();
  expect(calls).toEqual([
    `failed: the writes in flight were not acknowledged within ${1000 + added} ms`,
    "resume",
  ]);
});

test("the successor is told first, and then every Menagerie learner that serves", () => {
  const { calls, join, reply, sent, start } = leading({}, [5]);
  join(6, { isObserver: true });
  join(7, { phase: "syncing" });
  start(4);
  expect(sent.splice(0).map(({ link }) => link)).toEqual([2, 3, 4]);
  reply([2, 3, 4]);
  expect([calls, sent.map(({ link }) => link)]).toEqual([["directed: 4"], [4, 2, 3, 6]]);
});

test.each([
  ["got no snapshot", { 2: 100, 3: 200, 5: 300 }, 4],
  ["replies first among those without a snapshot", { 2: 100 }, 3],
  ["got its snapshot first", { 2: 400, 3: 300, 4: 200, 5: 100 }, 5],
])("the successor is the follower that %s", (_, snapshotTimes, successor) => {
  const { calls, learners, reply, start } = leading();
  for (const [link, servingSinceMs] of Object.entries(snapshotTimes))
    Object.assign(learners.get(Number(link))!, { syncMode: "SNAP", servingSinceMs });
  start();
  reply([2, 3, 4, 5]);
  expect(calls).toEqual([`directed: ${successor}`]);
});

test("a follower that got a snapshot takes over if it is requested, or the others are silent or impaired", () => {
  const outcomeOf = (act: (parts: ReturnType<typeof leading>) => void) => {
    const parts = leading();
    for (const link of [2, 3, 4])
      Object.assign(parts.learners.get(link)!, { syncMode: "SNAP", servingSinceMs: link });
    act(parts);
    return parts.calls;
  };
  const requested = outcomeOf(({ reply, start }) => {
    start(3);
    reply([2, 3]);
  });
  const silent = outcomeOf(({ reply, start, timeOut }) => {
    start();
    reply([3, 4]);
    timeOut();
  });
  const impaired = outcomeOf(({ reply, start }) => {
    start();
    reply([5], { impairment: "slowDisk" });
    reply([3, 2]);
  });
  expect([requested, silent, impaired]).toEqual([["directed: 3"], ["directed: 3"], ["directed: 2"]]);
});

test.each([
  [2000, 0, 250],
  [10_000, 0, 250],
  [2000, 100, 450],
])(
  "with a tick of %i ms and commits of %i ms, a silent follower with the longest log delays the transfer by %i ms",
  (tickMs, commitMs, delayMs) => {
    const { calls, learners, reply, start, state, timeOut } = leading({ tickMs, commitMs });
    for (const link of [2, 3, 4]) learners.get(link)!.syncMode = "SNAP";
    const beganMs = state.nowMs;
    start();
    reply([3, 2, 4]);
    expect(calls).toEqual([]);
    timeOut();
    expect([calls, state.nowMs - beganMs]).toEqual([["directed: 3"], delayMs]);
  },
);

test("server 0 can be requested", () => {
  const { calls, learners, reply, start, state } = leading();
  const five = membershipOf(5);
  state.view.committed = { ...five, servers: five.servers.map((each) => ({ ...each, id: each.id % 5 })) };
  learners.get(5)!.sid = 0;
  start(0);
  reply([2, 3, 5]);
  expect(calls).toEqual(["directed: 0"]);
});

test("a voter without weight cannot be requested", () => {
  const { calls, start, state } = leading();
  const text = `${formatMembership(membershipOf(5))}\ngroup.1=1:2:3:4:5\nweight.2=0`;
  state.view.committed = parseMembershipText(text, ENSEMBLE_OPTIONS.rules);
  start(2);
  expect(calls).toEqual(["rejected: server 2 is not a voter that may lead"]);
});

test.each([
  [true, false],
  [false, true],
])("no election is caused by a stop (%s) or a preference (%s)", (isStopping, isByPreference) => {
  const { calls, start } = leading({ isStopping }, [2]);
  start(2, isByPreference);
  expect(calls).toEqual(["rejected: server 2 runs Apache ZooKeeper"]);
});

test.each([
  [true, "rejected: apacheTiming is set"],
  [false, "directed: 2"],
])("apacheTiming with a stop (%s) gives %s", (isStopping, outcome) => {
  const { calls, reply, start } = leading({ isStopping, ensemble: { hasApacheTiming: true } });
  start();
  reply([2, 3]);
  expect(calls).toEqual([outcome]);
});

test.each([
  [2, "directed: 2"],
  [3, "rejected: the other voters are no quorum without this server"],
])("a stop with an oracle, one follower and %i voters gives %s", (voters, outcome) => {
  const { calls, learners, reply, start, state } = leading({ isStopping: true, oracle: {} });
  state.view.committed = membershipOf(voters);
  for (const link of [3, 4, 5]) learners.forget(learners.get(link)!);
  start();
  reply([2]);
  expect(calls).toEqual([outcome]);
});

test("only the successor's own list matters to a transfer by preference", () => {
  const { calls, reply, start } = leading();
  start(2, true);
  reply([3], { wouldStay: false });
  reply([2]);
  expect(calls).toEqual(["directed: 2"]);
});

test("an election waits until the requested server has replied and has the last txn", () => {
  const { calls, learners, pong, start, transfer } = leading({}, [3, 4, 5]);
  learners.get(2)!.proposed(makeZxid(1, 1), 0);
  start(2);
  pong(3, 4, 5);
  expect(transfer.holdsWrites).toBe(false);
  pong(2);
  expect([transfer.holdsWrites, calls]).toEqual([true, []]);
  learners.get(2)!.ackedUpTo(makeZxid(1, 1), 0);
  transfer.advance();
  expect(calls).toEqual(["election: the Menagerie voters are not a quorum"]);
});

test("neither a PING nor the reply of a lost follower counts towards the quorum of an offer", () => {
  const { calls, learners, pong, reply, start, timeOut } = leading();
  start(2);
  reply([3]);
  learners.forget(learners.get(3)!);
  reply([2]);
  pong(4, 5);
  timeOut();
  expect(calls).toEqual([expect.stringContaining("failed: a quorum failed to answer")]);
});

test("a server that is not preferred succeeds only at the end of the offer", () => {
  const { calls, reply, start, timeOut } = leading({ ensemble: { preferredLeaders: [5] } });
  start();
  reply([2], { isAvailable: false });
  reply([4, 3]);
  expect(calls).toEqual([]);
  timeOut();
  expect(calls).toEqual(["directed: 4"]);
});

test("a stopping leader waits until it has heard a quorum without itself within a tick", () => {
  const { calls, learners, pong, reply, start } = leading({ isStopping: true });
  for (const link of [4, 5]) learners.get(link)!.lastContactMs = -1001;
  start();
  reply([2, 3]);
  expect(calls).toEqual([]);
  learners.get(4)!.lastContactMs++;
  pong(4);
  expect(calls).toEqual(["directed: 2"]);
});

test.each(["vote", "link"])("a successor that loses its %s during the drain is not named", (loss) => {
  const { calls, join, reply, start, state, transfer } = leading({ isDrained: false });
  start(5);
  reply([2, 5]);
  if (loss === "vote") state.view.committed = membershipOf(4, 1);
  else join(5);
  state.isDrained = true;
  transfer.advance();
  expect(calls).toEqual(["failed: server 5 has disconnected or lost its vote", "resume"]);
});
