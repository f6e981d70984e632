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
    const self = selfOf(undefined, { lastZxid: ZXID_NONE, damagedLastZxid: 10 });
    expect(
      [vote(2), vote(1), vote(2, { zxid: 9 }), vote(2, { peerEpoch: 0 })].map((each) =>
        new ElectionRound(self, 1).count(2, each),
      ),
    ).toEqual(["proposal", "nothing", "nothing", "nothing"]);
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

describe("a leader that does not serve yet", () => {
  function elected(ids: number[], backers: number[]) {
    const leader = start(selfOf(ids));
    for (const sid of backers) leader.receive(sid, vote(1, { electionEpoch: 2 }));
    leader.election.tick(200);
    expect(leader.election.take().decided).toMatchObject(LEADING);
    return leader;
  }

  function repliesTo({ election, receive }: ReturnType<typeof start>, repeated: ElectionVote): unknown[] {
    for (const nowMs of [1000, 2000]) receive(3, repeated, nowMs);
    return election.take().send.map(({ payload }) => stateIn(payload));
  }

  test.each([
    [[1, 2, 3], []],
    [[1, 2, 3, 4, 5], [4]],
  ])("is joined by a returning voter of %j although a backer is silent", (ids, healthy) => {
    const leader = elected(ids, [2, ...healthy]);
    const voter = start(selfOf(ids, { sid: 3, lastZxid: 9 }));
    for (const nowMs of [0, 1000, 1001]) {
      voter.election.tick(nowMs);
      for (const { to, payload } of voter.election.take().send) {
        if (to === 1) leader.election.receive(3, payload, nowMs);
        if (to === 4) voter.receive(4, vote(1, { ...FOLLOWING, electionEpoch: 2 }), nowMs);
      }
      for (const { payload } of leader.election.take().send) voter.election.receive(1, payload, nowMs);
    }
    expect(voter.election.take().decided).toMatchObject({ ...FOLLOWING, vote: { leader: 1 } });
  });

  test.each([
    ["a worse vote", vote(3, { zxid: 9 }), "looking"],
    ["a better vote", vote(3), "leading"],
    ["a later round", vote(3, { zxid: 9, electionEpoch: 3 }), "leading"],
    ["an abstention", vote(3, { zxid: ZXID_NONE }), "leading"],
    ["its own vote", vote(1, { electionEpoch: 2 }), "leading"],
  ])("repeats its vote only if the voter would adopt it: %s", (_, repeated, second) => {
    expect(repliesTo(elected([1, 2, 3], [2]), repeated)).toEqual(["leading", second]);
  });

  test("is abandoned by a backer although it has invited another voter", () => {
    const leader = elected([1, 2, 3, 4, 5], [2, 4]);
    repliesTo(leader, vote(3, { zxid: 9 }));
    leader.receive(3, vote(1, { electionEpoch: 2 }));
    expect(leader.election.isAbandoned).toBe(false);
    leader.receive(4, vote(4, { electionEpoch: 3 }));
    expect(leader.election.isAbandoned).toBe(true);
  });

  test("counts a voter that it has invited in an earlier election", () => {
    const leader = elected([1, 2, 3], [2]);
    repliesTo(leader, vote(3, { zxid: 9 }));
    leader.election.start(selfOf(), 3000);
    leader.receive(3, vote(1, { electionEpoch: 3 }), 3000);
    leader.election.tick(3200);
    expect(leader.election.take().decided).toMatchObject(LEADING);
    expect(leader.election.isAbandoned).toBe(false);
  });

  test.each([{ zxid: 11 }, { peerEpoch: 2 }])(
    "repeats no vote with a history that it lacks: %j",
    (history) => {
      const leader = start();
      for (const sid of [2, 3]) leader.receive(sid, vote(1, { ...FOLLOWING, ...history }));
      expect(leader.election.take().decided).toMatchObject(LEADING);
      expect(repliesTo(leader, vote(3, { zxid: 9 }))).toEqual(["leading", "leading"]);
    },
  );

  test("stops repeating its vote when it serves", () => {
    const leader = elected([1, 2, 3], [2]);
    leader.election.setEstablished("leading", vote(1, { electionEpoch: 2 }));
    leader.election.take();
    expect(repliesTo(leader, vote(3, { zxid: 9 }))).toEqual(["leading", "leading"]);
  });
});

describe("a server that votes for a candidate which others do not list", () => {
  const WITHOUT_4 = formatMembership(membershipOf([1, 2, 3]));

  function votingFor4(over: object = {}, history: object = {}) {
    const server = start(selfOf([1, 2, 3, 4], { sid: 3, isReconfigEnabled: false, ...over }));
    server.receive(4, vote(4, history));
    server.receive(1, vote(3, FOLLOWING), 0, WITHOUT_4);
    server.election.take();
    return server;
  }

  test("leads after the usual wait if they give it a quorum, and tells the voters that still look", () => {
    const { election, receive } = votingFor4();
    receive(2, vote(3), 100, WITHOUT_4);
    expect(election.nextDeadline).toBe(300);
    expect(election.backedZxid).toBe(10);
    election.tick(300);
    const { decided, send } = election.take();
    expect(decided).toMatchObject({ ...LEADING, vote: { leader: 3, zxid: 10 } });
    expect(send.map(({ to }) => to)).toEqual([2, 4]);
  });

  test("leads if they list the candidate as an observer", () => {
    const { election, receive } = votingFor4();
    receive(2, vote(3), 0, WITHOUT_4.replace("version", "server.4=s4:2888:3888:observer\nversion"));
    election.tick(200);
    expect(election.take().decided).toMatchObject(LEADING);
  });

  test.each([
    ["lists the candidate", vote(3), undefined],
    ["sends an unreadable configuration", vote(3), "server.1=?"],
    ["backs another server", vote(2), WITHOUT_4],
    ["backs it in an earlier round", vote(3, { electionEpoch: 0 }), WITHOUT_4],
    ["backs a history that it lacks", vote(3, { ...FOLLOWING, zxid: 11 }), WITHOUT_4],
  ])("does not count a voter that %s", (_, sent, config) => {
    const { election, receive } = votingFor4();
    receive(2, sent, 0, config);
    election.tick(200);
    expect(election.isLooking).toBe(true);
  });

  test("keeps looking if a backer changes its vote during the wait", () => {
    const { election, receive } = votingFor4();
    receive(2, vote(3), 0, WITHOUT_4);
    receive(2, vote(2, { zxid: 9 }), 100, WITHOUT_4);
    election.tick(200);
    expect(election.isLooking).toBe(true);
  });

  test("does not count a voter that sends no configuration", () => {
    const { election } = votingFor4();
    election.receive(2, encodeNotification(vote(3), Buffer.alloc(0)).subarray(0, 40), 0);
    election.tick(200);
    expect(election.isLooking).toBe(true);
  });

  test.each([
    ["if the candidate has a later txn", {}, { zxid: 11 }],
    ["if the candidate has a later epoch", {}, { peerEpoch: 2 }],
    ["with reconfig", { isReconfigEnabled: true }, {}],
  ])("does not lead %s", (_, self, history) => {
    const { election, receive } = votingFor4(self, history);
    receive(2, vote(3), 0, WITHOUT_4);
    election.tick(200);
    expect(election.isLooking).toBe(true);
  });

  test.each([
    ["the candidate has led a later epoch and is gone", 4, LEADING, true],
    ["another voter follows it in a later epoch", 5, FOLLOWING, false],
  ])("does not lead if %s", (_, from, state, isGone) => {
    const { election, receive } = start(selfOf([1, 2, 3, 4, 5], { sid: 3, isReconfigEnabled: false }));
    receive(4, vote(4));
    receive(from, vote(4, { ...state, peerEpoch: 2 }));
    if (isGone) election.unreachable(4, 0);
    for (const sid of [1, 2]) receive(sid, vote(3), 0, WITHOUT_4);
    election.tick(200);
    expect(election.isLooking).toBe(true);
  });

  test.each([
    ["is damaged", { lastZxid: ZXID_NONE, damagedLastZxid: 10 }],
    ["is no voter", { sid: 9, learnerType: "observer" }],
  ])("is no candidate if it %s", (_, self) => {
    expect(new ElectionRound(selfOf(undefined, self), 1).candidacy).toBeUndefined();
  });

  test("does not lead without a backer, although its own weight is a quorum", () => {
    const hierarchy = { groups: [{ id: 1, members: [1, 2, 3] }], weights: [{ id: 1, weight: 3 }] };
    const view = { committed: { ...membershipOf([1, 2, 3]), hierarchy }, lastSeen: null };
    const { election, receive } = start(selfOf(undefined, { view, isReconfigEnabled: false }));
    receive(2, vote(2));
    receive(3, vote(3, LEADING));
    election.tick(200);
    expect(election.isLooking).toBe(true);
  });

  test("follows the candidate if that one has a quorum too", () => {
    const { election, receive } = start(selfOf([1, 2, 3, 4, 5], { sid: 3, isReconfigEnabled: false }));
    for (const sid of [5, 4]) receive(sid, vote(5));
    for (const sid of [1, 2]) receive(sid, vote(3), 0, WITHOUT_4);
    election.tick(200);
    expect(election.take().decided).toMatchObject({ ...FOLLOWING, vote: { leader: 5 } });
  });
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
    expect([election.take().decided, election.isAbandoned, election.nextDeadline]).toEqual([
      undefined,
      false,
      3000,
    ]);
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

  test.each([
    [9, false, false],
    [11, false, true],
    [11, true, false],
  ])("whose backer then votes for zxid %i (oracle: %s) is abandoned: %s", (zxid, hasOracle, expected) => {
    const { election, receive } = start(selfOf(), hasOracle);
    receive(2, vote(1));
    election.tick(200);
    receive(2, vote(3, { zxid }), 200);
    expect(election.isAbandoned).toBe(expected);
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
