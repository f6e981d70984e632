import { describe, expect, test } from "vitest";
import type { ElectionSelf } from "../../../../src/core/election/election-round.ts";
import { ElectionRound } from "../../../../src/core/election/election-round.ts";
import { FastLeaderElection } from "../../../../src/core/election/fast-leader-election.ts";
import {
  decodeNotification,
  encodeNotification,
  stateIn,
} from "../../../../src/core/election/notification.ts";
import type { ElectionVote } from "../../../../src/core/election/vote.ts";
import { agree, NO_VOTE } from "../../../../src/core/election/vote.ts";
import { VoteRecord } from "../../../../src/core/election/vote-record.ts";
import { formatMembership } from "../../../../src/core/quorum/membership-text.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";
import { ZXID_NONE } from "../../../../src/protocol/zxid.ts";
import { membershipOf, PLAIN_RULES } from "../../../support/core/membership.ts";

const vote = (leader: number, over: object = {}): ElectionVote => ({
  state: "looking",
  leader,
  zxid: 10 as Zxid,
  electionEpoch: 1,
  peerEpoch: 1,
  version: 2,
  ...over,
});
const selfOf = (ids = [1, 2, 3], over: object = {}): ElectionSelf => ({
  sid: 1,
  view: { committed: membershipOf(ids), lastSeen: null },
  learnerType: "participant",
  lastZxid: 10 as Zxid,
  currentEpoch: 1,
  isReconfigEnabled: true,
  ...over,
});
const LEADING = { state: "leading" };
const FOLLOWING = { state: "following" };

function start(self = selfOf(), hasOracle = false) {
  const election = new FastLeaderElection({
    sid: self.sid,
    minIntervalMs: 1000,
    maxIntervalMs: 60_000,
    finalizeWaitMs: 200,
    rules: { ...PLAIN_RULES, hasOracle },
  });
  election.start(self, 0);
  const receive = (
    from: number,
    sent: ElectionVote,
    nowMs = 0,
    config = formatMembership(self.view.committed),
  ) => election.receive(from, encodeNotification(sent, Buffer.from(config)), nowMs);
  return { election, receive };
}

describe("a round", () => {
  test("with an oracle follows a lone leader only on its own word, and only among two voters", () => {
    const count = (ids: number[], leader: number) =>
      new ElectionRound(selfOf(ids), 5, true).count(2, vote(leader, LEADING));
    expect([count([1, 2], 2), count([1, 2], 1), count([1, 2, 3], 2)]).toMatchObject([
      FOLLOWING,
      "nothing",
      "nothing",
    ]);
  });

  test("that ends alone elects this server with its own history", () => {
    const round = new ElectionRound(selfOf(), 1, true);
    round.count(2, vote(2, { zxid: 11 }));
    expect(round.finishAsLeader()).toEqual(vote(1, { ...LEADING, version: 0 }));
  });

  test("does not count a voter that observes", () => {
    const round = new ElectionRound(selfOf(), 1);
    round.count(3, vote(3, LEADING));
    expect(round.count(2, vote(3, { state: "observing" }))).toBe("nothing");
  });

  test("of a damaged server backs only another server that covers its log", () => {
    const self = selfOf(undefined, { lastZxid: ZXID_NONE, requiredZxid: 10 });
    expect(
      [vote(2), vote(1), vote(2, { zxid: 9 }), vote(2, { peerEpoch: 0 })].map((each) =>
        new ElectionRound(self, 1).count(2, each),
      ),
    ).toEqual(["proposal", "nothing", "beaten", "beaten"]);
  });

  test("loses its quorum when a backer follows a worse candidate", () => {
    const round = new ElectionRound(selfOf(), 1);
    round.count(2, vote(1));
    expect(round.isBacked).toBe(true);
    round.count(2, vote(3, { ...FOLLOWING, zxid: 9 }));
    expect(round.isBacked).toBe(false);
  });

  test("needs the quorum of a proposed configuration to lead", () => {
    const view = { committed: membershipOf([1, 2, 3]), lastSeen: membershipOf([1, 4, 5], 9) };
    const round = new ElectionRound(selfOf(undefined, { view }), 1);
    expect([2, 4].map((from) => round.count(from, vote(1, FOLLOWING)))).toMatchObject(["nothing", LEADING]);
  });
});

describe("a voter that finds a leader without a visible quorum", () => {
  /** Whether server 1 follows server 3 after each of that server's notifications. */
  function joins(self = selfOf(), others: readonly (readonly [number, ElectionVote])[] = []): boolean[] {
    const { election, receive } = start(self);
    for (const [from, sent] of others) receive(from, sent);
    return [0, 1].map(() => {
      receive(3, vote(3, { ...LEADING, electionEpoch: 7 }));
      return election.take().decided?.vote.leader === 3;
    });
  }

  test("counts itself once the leader has said twice that it leads", () => {
    expect(joins()).toEqual([false, true]);
  });

  test("still needs the rest of a quorum", () => {
    const five = selfOf([1, 2, 3, 4, 5]);
    expect([joins(five), joins(five, [[4, vote(3, FOLLOWING)]])]).toEqual([
      [false, false],
      [false, true],
    ]);
  });

  test.each([
    ["has no data", { lastZxid: 0, currentEpoch: 0 }],
    ["abstains", { lastZxid: ZXID_NONE }],
    ["is an observer", { sid: 9, learnerType: "observer" }],
    ["has a later epoch", { currentEpoch: 2 }],
  ])("does not count itself if it %s", (_, self) => {
    expect(joins(selfOf(undefined, self))).toEqual([false, false]);
  });

  test.each([
    ["leads a later epoch", vote(2, { ...LEADING, peerEpoch: 2 })],
    ["is about to be elected", vote(2, { zxid: 11 })],
  ])("does not count itself while another server %s", (_, sent) => {
    const { election, receive } = start();
    receive(2, sent);
    for (const _ of [0, 1]) receive(3, vote(3, { ...LEADING, zxid: 0, electionEpoch: 7 }));
    expect(election.isLooking).toBe(true);
  });
});

test("a server that abstains notes that a voter still follows it, until its next search", () => {
  const self = selfOf(undefined, { lastZxid: ZXID_NONE });
  const { election, receive } = start(self);
  receive(2, vote(3, FOLLOWING));
  expect(election.isStillFollowed).toBe(false);
  receive(2, vote(1, FOLLOWING));
  expect(election.isStillFollowed).toBe(true);
  election.start(self, 0);
  expect(election.isStillFollowed).toBe(false);
});

test("a server that abstains repeats that to a candidate for which it may not vote", () => {
  const { election, receive } = start(selfOf(undefined, { lastZxid: ZXID_NONE }));
  election.take();
  receive(2, vote(2, { electionEpoch: 5 }));
  receive(3, vote(2, { electionEpoch: 5 }));
  const sent = election.take().send.map(({ to, payload }) => [to, decodeNotification(payload).zxid]);
  expect(sent).toEqual([[2, ZXID_NONE]]);
});

describe("a search", () => {
  test("inherits no result, vote, back-off or lost peer from the one before", () => {
    const { election, receive } = start();
    election.tick(1000);
    receive(2, vote(2), 1000);
    receive(3, vote(2), 1000);
    election.unreachable(3, 1000);
    expect(election.isLooking).toBe(false);
    election.start(selfOf(), 2000);
    expect([election.take().decided, election.nextDeadline]).toEqual([undefined, 3000]);
    expect(election.describeSearch()).toContain("no answer from servers 2, 3");
    receive(2, vote(2, { electionEpoch: 2 }), 2000);
    expect(election.nextDeadline).toBe(2200);
  });

  test("waits anew for each better candidate, and reports its zxid", () => {
    const { election, receive } = start();
    expect(election.backedZxid).toBeUndefined();
    receive(2, vote(2));
    receive(3, vote(3, { zxid: 11 }), 150);
    expect([election.nextDeadline, election.backedZxid]).toEqual([350, 11]);
    election.unreachable(2, 160);
    expect(election.isLooking).toBe(false);
  });

  test("keeps the newest history that each voter reports of itself, until a leader serves", () => {
    const { election, receive } = start();
    for (const each of [vote(2), vote(2, { zxid: 12 }), vote(2, { zxid: 11 }), vote(3)]) receive(2, each);
    expect([election.historyOf(2)?.zxid, election.historyOf(3)]).toEqual([12, undefined]);
    election.setEstablished("following", vote(2));
    expect(election.historyOf(2)).toBeUndefined();
  });

  test("reports the newest offered configuration, and a malformed one once", () => {
    const { election, receive } = start();
    for (const version of [5, 7, 6])
      receive(2, vote(2), 0, formatMembership(membershipOf([1, 2, 3], version)));
    receive(2, vote(2), 0, "server.1=?");
    expect(election.take()).toMatchObject({ adoptConfig: { version: 7 }, malformed: [expect.any(String)] });
    expect(election.isSilent).toBe(true);
  });

  test("repeats a reply at once if the configuration has changed", () => {
    const { election, receive } = start();
    receive(9, vote(9));
    election.take();
    election.setView(selfOf([1, 2, 3, -9]).view);
    receive(9, vote(9));
    expect(election.take().send).toMatchObject([{ to: 9 }]);
  });

  test("describes every voter in numeric order", () => {
    const { election, receive } = start(selfOf([1, 2, 3, 4, 10]));
    receive(10, vote(7, FOLLOWING));
    receive(2, vote(NO_VOTE));
    receive(3, vote(4, { state: "observing" }));
    receive(4, vote(1));
    election.unreachable(4, 0);
    expect(election.describeSearch()!.split("; ")).toEqual([
      "no quorum of the voters (1, 2, 3, 4, 10) agrees",
      "no answer from server 4",
      "this server votes for server 1 (zxid 0xa, round 1)",
      "server 2 is not a voter in its own configuration",
      "server 3 observes server 4",
      "server 10 follows server 7, which is not a voter here",
    ]);
  });

  test("does not describe an abstention as a quorum", () => {
    expect(start(selfOf([1], { lastZxid: ZXID_NONE })).election.describeSearch()).toMatch(/^no quorum/);
  });
});

test("an explanation has each voter's last four changes, and only voters as candidates", () => {
  const votes = new VoteRecord(new Set([10, 2, 3]));
  for (const leader of [2, 7, 10, 10, NO_VOTE, 10]) votes.add(2, vote(leader, { zxid: 0 }));
  expect(votes.explain(10).split(". ")).toEqual([
    "Server 10 won because it has the same epoch and zxid as server 2, and a higher id",
    "Votes: server 2 voted for 7, then voted for 10, then abstained, then voted for 10; server 3 was not heard; server 10 was not heard",
    "Candidates: server 10 (epoch 1, zxid 0x0), server 2 (epoch 1, zxid 0x0)",
  ]);
});

test("older and newer versions of a notification are understood", () => {
  const payload = Buffer.from(encodeNotification(vote(1, LEADING), Buffer.from("config")));
  payload.writeInt32BE(3, 36);
  expect([decodeNotification(payload).config, stateIn(payload.subarray(0, 28))]).toEqual([
    "config",
    "leading",
  ]);
  expect(
    [0, 1, 2].map((version) => agree(vote(1, LEADING), vote(1, { ...FOLLOWING, version, peerEpoch: 2 }))),
  ).toEqual([true, false, false]);
});
