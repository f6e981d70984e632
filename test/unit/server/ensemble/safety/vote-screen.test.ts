import { expect, test, vi } from "vitest";
import { beats, type Candidate } from "../../../../../src/core/election/vote.ts";
import type { PeerInput } from "../../../../../src/core/zab/peer-io.ts";
import { makeZxid, ZXID_NONE, ZXID_ZERO } from "../../../../../src/protocol/zxid.ts";
import { Claim, type RepairMessage } from "../../../../../src/server/ensemble/repair/repair-wire.ts";
import { VoteScreen } from "../../../../../src/server/ensemble/safety/vote-screen.ts";
import { combinations } from "../../../../support/combinations.ts";
import { override } from "../../../../support/override.ts";
import { memberContext, newPeer } from "../../../../support/servers/server-parts.ts";
import { ENSEMBLE_OPTIONS, membershipOf } from "../../../../support/zab/ensemble-defaults.ts";

const ZXIDS = [1, 2, 3].map((counter) => makeZxid(1, counter));
const STATES = combinations([1, 2], ZXIDS).map(([peerEpoch, zxid]) => ({ peerEpoch, zxid }));
const EMPTY = { peerEpoch: 0, zxid: ZXID_ZERO };

// Hundreds of combinations are screened, so they share the context.
const CONTEXT = memberContext({
  machine: { view: { committed: membershipOf(5) } },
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
  const machine = newPeer({ view: { committed: membershipOf(3, 1) } });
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
