import { expect, test, vi } from "vitest";
import {
  decodeNotification,
  encodeAbstention,
  encodeNotification,
} from "../../../../../src/core/election/notification.ts";
import { beats, type Candidate } from "../../../../../src/core/election/vote.ts";
import type { History } from "../../../../../src/core/zab/lineage/lineage.ts";
import { writeHistory } from "../../../../../src/core/zab/lineage/lineage-codec.ts";
import type { PeerInput } from "../../../../../src/core/zab/peer-io.ts";
import { JuteWriter } from "../../../../../src/protocol/jute-writer.ts";
import { makeZxid, ZXID_NONE, ZXID_ZERO } from "../../../../../src/protocol/zxid.ts";
import { Claim, type RepairMessage } from "../../../../../src/server/ensemble/repair/repair-wire.ts";
import { VoteScreen } from "../../../../../src/server/ensemble/safety/vote-screen.ts";
import { combinations } from "../../../../support/combinations.ts";
import { membershipOf } from "../../../../support/core/membership.ts";
import { newMachine } from "../../../../support/core/pipeline-parts.ts";
import { zx } from "../../../../support/data/storage.ts";
import { override } from "../../../../support/override.ts";
import { memberContext, newPeer } from "../../../../support/servers/server-parts.ts";
import { ENSEMBLE_OPTIONS } from "../../../../support/zab/ensemble-defaults.ts";

const ZXIDS = [1, 2, 3].map((counter) => makeZxid(1, counter));
const STATES = combinations([1, 2], ZXIDS).map(([peerEpoch, zxid]) => ({ peerEpoch, zxid }));
const EMPTY = { peerEpoch: 0, zxid: ZXID_ZERO };

// Hundreds of combinations are screened, so they share the context.
const CONTEXT = memberContext({
  machine: { view: { committed: membershipOf([1, 2, 3, 4, 5]) } },
  config: { ensemble: ENSEMBLE_OPTIONS },
});

function screening(own: Candidate) {
  const senders: unknown[] = [];
  override(CONTEXT.machine, { lastZxid: own.zxid, currentEpoch: own.peerEpoch });
  const step = (input: PeerInput) => senders.push("from" in input ? input.from : undefined);
  const screen = new VoteScreen({ ...CONTEXT, step }, () => undefined);
  const receive = (vote: Candidate, message?: RepairMessage) =>
    screen.admits(
      { kind: "notification", from: vote.leader, payload: new Uint8Array(0) },
      { ...vote, state: "looking", electionEpoch: 1, version: 2 },
      message,
    );
  return { screen, receive, senders };
}

/** Whether a vote reaches the election of server 1, once servers 3 and 4 have reported their damage. */
function passes(
  own: Candidate,
  candidate: Candidate,
  kind: RepairMessage["kind"],
  claims: readonly Uint8Array[],
): boolean {
  const { screen, receive, senders } = screening(own);
  for (const [at, bytes] of claims.entries())
    receive({ leader: 3 + at, zxid: ZXID_NONE, peerEpoch: 0 }, { kind, after: ZXID_NONE, skip: 0, bytes });
  receive(candidate);
  screen.tick();
  return senders.includes(candidate.leader);
}

test.each(["damaged", "doubtful"] as const)(
  "a vote that lacks a txn of a %s voter waits, unless this member has that txn and wins",
  (kind) => {
    const wrong = combinations([EMPTY, ...STATES], STATES, ZXIDS, ZXIDS).filter(
      ([ours, theirs, ...zxids]) => {
        const own = { ...ours, leader: 1 };
        const candidate = { ...theirs, leader: 2 };
        const claims = zxids.map((readable) => Claim.encode({ readable, committed: readable - 1 }));
        // A member without data may have acknowledged any txn.
        const required = Math.max(...zxids) - (ours === EMPTY ? 0 : 1);
        const winner = beats(candidate, own, () => 1) ? candidate : own;
        return passes(own, candidate, kind, claims) !== Math.max(winner.zxid, candidate.zxid) >= required;
      },
    );
    expect(wrong).toEqual([]);
  },
);

test.each([true, false])(
  "a vote waits until the damaged voter falls silent, and counts once if its sender is reachable (%s)",
  (isReachable) => {
    const { screen, receive, senders } = screening({ ...EMPTY, leader: 1 });
    const bytes = Claim.encode({ readable: ZXIDS[2]!, committed: 0 });
    const counted = () => senders.filter((sender) => sender === 2).length;
    receive({ leader: 2, peerEpoch: 1, zxid: ZXIDS[0]! });
    for (let tick = 0; tick < 20; tick++) {
      if (tick % 2 === 0)
        receive(
          { leader: 3, zxid: ZXID_NONE, peerEpoch: 0 },
          { kind: "damaged", after: ZXID_NONE, skip: 0, bytes },
        );
      screen.tick();
    }
    expect(counted()).toBe(0);
    expect(senders).toContain(3);
    if (!isReachable) screen.unreachable(2);
    for (let tick = 0; tick < 20; tick++) screen.tick();
    expect(counted()).toBe(Number(isReachable));
  },
);

test.each([
  [2, [{ kind: "candidateRequired", zxid: 5 }]],
  [4, []],
])("only the first claim of a voter restricts the candidates (server %i)", (from, expected) => {
  const step = vi.fn();
  const machine = newPeer({ view: { committed: membershipOf([1, 2, 3, -4]) } });
  const screen = new VoteScreen(
    memberContext({ machine, step, config: { ensemble: ENSEMBLE_OPTIONS } }),
    () => undefined,
  );
  const claim: RepairMessage = {
    after: ZXID_NONE,
    skip: 0,
    kind: "damaged",
    bytes: Claim.encode({ readable: 6, committed: 5 }),
  };
  for (const message of [undefined, claim, claim])
    screen.admits(
      { kind: "notification", from, payload: new Uint8Array(0) },
      { ...EMPTY, leader: from, state: "looking", electionEpoch: 1, version: 2 },
      message,
    );
  expect(step.mock.calls.flat()).toEqual(expected);
});

/** A history that began with the election `id`, and has that many committed txns. */
function founded(id: number, txns: number): History {
  const zxid = makeZxid(1, txns);
  return {
    sid: 1,
    currentEpoch: 1,
    lastZxid: zxid,
    committed: zxid,
    lastChange: zxid,
    committedChange: zxid,
    provenance: "member",
    lineage: { epochs: [{ epoch: 1, base: zx(0), id, isUnverified: true }], joined: [] },
    root: { zxid, oldest: [], hasDeleted: false },
  };
}
const OURS = founded(1, 9);
const FOREIGN = founded(2, 9);
const UNUSED = { ...founded(3, 1), lastChange: zx(0), committedChange: zx(0) };
/** It has begun epoch 2 without the last four txns. */
const BEHIND: History = {
  ...founded(1, 5),
  currentEpoch: 2,
  lineage: {
    epochs: [...OURS.lineage.epochs, { epoch: 2, base: makeZxid(1, 5), id: 4, isUnverified: true }],
    joined: [],
  },
};

/** Server 1 of three voters, with the observer 4. */
function electing(history: History, role: object | null = null) {
  const view = { committed: membershipOf([1, 2, 3, -4]), lastSeen: null };
  const machine = newPeer({ history, view, role, state: role ? "leading" : "looking" });
  const lineage = machine.lineage!;
  const step = vi.fn();
  const screen = new VoteScreen(memberContext({ machine, step }), () => undefined);
  const vote = {
    state: "looking",
    leader: 1,
    zxid: OURS.lastZxid,
    peerEpoch: 1,
    electionEpoch: 1,
    version: 2,
  } as const;
  const payload = encodeNotification(vote, new Uint8Array(0));
  return {
    screen,
    machine,
    payload,
    lineage,
    step,
    votesTo: (to: number) => decodeNotification(screen.outgoing(to, payload, undefined)).zxid > 0,
    admits(from: number, theirs: History, fields = {}) {
      const writer = new JuteWriter();
      writeHistory(writer, theirs);
      return screen.admits(
        { kind: "notification", from, payload },
        { ...vote, leader: from, ...fields },
        { after: ZXID_NONE, skip: 0, kind: "lineage", bytes: writer.bytes() },
      );
    },
  };
}

test("no vote goes to, comes from or supports a server with foreign data, until that is replaced", () => {
  const { admits, votesTo, step } = electing(OURS);
  for (const history of [OURS, FOREIGN, OURS]) {
    const isOurs = history === OURS;
    expect(admits(2, history)).toBe(isOurs);
    expect(admits(3, OURS, { leader: 2 })).toBe(isOurs);
    expect(votesTo(2)).toBe(isOurs);
    expect(admits(3, OURS)).toBe(true);
    expect(votesTo(3)).toBe(true);
  }
  expect(step).toHaveBeenCalledWith({ kind: "revote", ifSupporting: 2 });
});

test.each([
  [[2], "looking", false],
  [[4, 2], "looking", false],
  [[2, 3], "looking", true],
  [[2], "leading", true],
  [[4], "observing", false],
])("if the foreign servers %j are %s, this one stays out: %s", (ids, state, staysOut) => {
  const { admits, lineage, votesTo } = electing(OURS);
  for (const id of ids) admits(id, FOREIGN, { state });
  expect(lineage.rejection !== undefined).toEqual(staysOut);
  expect(votesTo(3)).toEqual(!staysOut);
});

test("a later epoch that lacks committed txns gets no support, and yields to a voter that has them", () => {
  expect(electing(OURS).admits(2, BEHIND)).toBe(false);
  const { admits, lineage, step } = electing(BEHIND);
  admits(4, OURS);
  expect(lineage.yieldedEpoch).toBeUndefined();
  expect(admits(3, BEHIND)).toBe(true);
  expect(admits(2, OURS)).toBe(true);
  expect(lineage.yieldedEpoch).toBe(0);
  expect(step.mock.calls.flat()).toEqual([{ kind: "revote" }, { kind: "revote", ifSupporting: 3 }]);
  expect(admits(3, BEHIND)).toBe(false);
});

test.each([
  ["an emptied member", 0, 0, 8, 1, false],
  ["an emptied member", 0, 0, 9, 1, true],
  ["an emptied member", 0, 0, 8, 2, true],
  ["an emptied member", 0, 0, 9, 0, false],
  ["a restored member", 1, 2, 6, 1, false],
  ["a restored member", 1, 2, 7, 1, true],
])(
  "%s (epoch %i, txn %i) hears a voter abstain that has 9 txns and 7 commits, and backs txn %i in epoch %i: %s",
  (_, currentEpoch, ownTxns, txns, peerEpoch, isBacked) => {
    const { admits, machine, screen, step } = electing(founded(1, ownTxns));
    override(machine, { currentEpoch, lastZxid: makeZxid(currentEpoch, ownTxns) });
    admits(3, { ...OURS, committed: makeZxid(1, 7) }, { leader: 3, zxid: ZXID_NONE });
    admits(2, founded(1, txns), { leader: 2, zxid: makeZxid(1, txns), peerEpoch });
    screen.release();
    expect(step.mock.calls.flat().some(({ from }) => from === 2)).toBe(isBacked);
  },
);

test("an emptied member withdraws its support when it hears of a voter with more, and only then", () => {
  const { admits, machine, screen, step } = electing(founded(1, 0));
  override(machine, { currentEpoch: 0, lastZxid: ZXID_ZERO });
  admits(2, founded(1, 5), { leader: 2, zxid: makeZxid(1, 5) });
  screen.release();
  step.mockClear();
  for (const _ of [1, 2]) admits(3, OURS, { leader: 3, zxid: ZXID_NONE });
  expect(step.mock.calls.flat()).toEqual([{ kind: "revote", ifSupporting: 2 }]);
});

test.each([
  ["looks", null, true],
  ["joins a leader", { isServing: false }, false],
  ["serves", { isServing: true }, true],
])("an emptied member that %s (%j) forgets a silent voter's txns: %s", (_, role, forgets) => {
  const { admits, machine, screen, step } = electing(founded(1, 0), role);
  override(machine, { currentEpoch: 0, lastZxid: ZXID_ZERO });
  admits(3, OURS, { leader: 3 });
  admits(2, founded(1, 5), { leader: 2, zxid: makeZxid(1, 5) });
  for (let tick = 0; tick < 20; tick++) screen.tick();
  expect(step.mock.calls.flat().some(({ from }) => from === 2)).toBe(forgets);
});

test("an emptied member does not lead for a voter that follows it, while another has txns", () => {
  const { admits, machine, screen, step } = electing(founded(1, 0));
  override(machine, { currentEpoch: 0, lastZxid: ZXID_ZERO });
  admits(3, OURS, { leader: 3, state: "leading" });
  admits(2, founded(1, 0), { state: "following", leader: 1, zxid: ZXID_ZERO, peerEpoch: 0 });
  screen.release();
  expect(step.mock.calls.flat().flatMap(({ from }) => from ?? [])).toEqual([3]);
});

test("an empty leader steps down three times for a voter with data, however many others abstain", () => {
  const { admits, step } = electing(UNUSED, {});
  for (let round = 0; round < 5; round++) {
    admits(3, UNUSED, { zxid: -1 });
    admits(2, OURS, { zxid: -1 });
  }
  expect(step.mock.calls.filter(([{ kind }]) => kind === "halt")).toHaveLength(3);
});

test("a held vote is a copy, and is dropped if its sender turns out to be behind", () => {
  const { admits, screen, step, payload } = electing(BEHIND);
  const sent = Buffer.from(payload);
  admits(3, BEHIND);
  admits(2, OURS);
  payload.fill(0);
  step.mockClear();
  screen.release();
  expect(step.mock.calls).toEqual([[{ kind: "notification", from: 2, payload: sent }]]);
});

test.each(["unreachable", "silent"])(
  "a member stops yielding to a voter that is %s, whatever observers have",
  (how) => {
    const { admits, screen } = electing(BEHIND);
    admits(2, OURS);
    screen.tick();
    expect(admits(3, BEHIND)).toBe(false);
    if (how === "silent") screen.tick();
    else screen.unreachable(2);
    admits(4, OURS);
    expect(admits(3, BEHIND)).toBe(true);
  },
);

test("a damaged member expects nobody to yield, and requests no records of foreign data", () => {
  const { admits, screen, machine, payload } = electing(OURS);
  override(machine, { isDamaged: true });
  expect([admits(2, BEHIND), admits(3, FOREIGN)]).toEqual([true, false]);
  const request = Buffer.of(1);
  expect([2, 3].map((to) => screen.outgoing(to, payload, request) === request)).toEqual([true, false]);
});

test("a member that stays out stops serving read-only", () => {
  const { admits, machine, step } = electing(OURS);
  override(machine, { server: newMachine() });
  admits(2, FOREIGN, { state: "leading" });
  expect(step).toHaveBeenCalledWith({ kind: "revote" });
});

test.each([
  [1, []],
  [2, [{ kind: "revote", ifSupporting: 1, ifBeforeRound: 2 }]],
])("an empty supporter that changes its vote in round %i causes %j", (electionEpoch, expected) => {
  const { admits, step } = electing(OURS);
  admits(2, UNUSED, { leader: 1 });
  admits(2, UNUSED, { electionEpoch });
  expect(step.mock.calls.flat().filter(({ ifSupporting }) => ifSupporting === 1)).toEqual(expected);
});

test("an empty notification does not make its sender pass for Apache", () => {
  const { screen, admits, lineage } = electing(OURS);
  admits(2, OURS);
  const payload = encodeAbstention(2);
  screen.admits({ kind: "notification", from: 2, payload }, decodeNotification(payload), undefined);
  expect(lineage.announced.get(2)).toMatchObject({ lineage: OURS.lineage });
  expect(lineage.announced.get(2)!.isGuessed).not.toBe(true);
});

test("an old vote that a growing claim excludes restarts the search only once", () => {
  const { screen, admits, step } = electing(OURS);
  admits(2, OURS, { leader: 1 });
  screen.release();
  for (const txns of [20, 30, 40]) admits(3, founded(1, txns), { state: "leading" });
  expect(step.mock.calls.flat().filter(({ kind }) => kind === "revote")).toHaveLength(1);
});
