import { expect, test, vi } from "vitest";
import { createPrng } from "../../../../../src/base/prng.ts";
import { LeaderProbes } from "../../../../../src/core/zab/failure-detection/leader-probes.ts";
import { RoundTrips } from "../../../../../src/core/zab/failure-detection/round-trips.ts";
import { LeaderLink } from "../../../../../src/core/zab/learner/leader-link.ts";
import { encodeProbe, tokenOfProbe } from "../../../../../src/core/zab/session-probe.ts";
import { QuorumPacket } from "../../../../../src/protocol/records/quorum.ts";
import { override } from "../../../../support/override.ts";
import { leaderParts } from "../../../../support/zab/leader-parts.ts";
import { loneContext } from "../../../../support/zab/lone-learner.ts";

test.each([0, 0x7ffffffd, 0xfffffffd])(
  "replies and query results confirm each probe once and in order, from token %i",
  (first) => {
    const { probes, tokens } = probing(first);
    const rng = createPrng(1);
    const confirmed: number[] = [];
    let replies = 0;
    let count = 0;
    const send = (at = tokens.length) => probes.send(() => confirmed.push(at));
    for (let at = 0; at < 6; at++) send();
    for (let step = 0; step < 300; step++) {
      const choice = step === 0 ? 2 : rng.below(3);
      if (choice === 0) send();
      else if (choice === 1) {
        probes.replied();
        replies = Math.min(replies + 1, tokens.length);
        count = Math.max(count, replies);
      } else {
        const at = tokens.length - 1 - rng.below(3);
        probes.confirmedUpTo(tokens[at]!);
        count = Math.max(count, at + 1);
      }
      probes.confirmedUpTo((tokens.at(-1)! + 1) | 0);
      expect(confirmed).toEqual([...tokens.keys()].slice(0, count));
    }
  },
);

test("queries back off, and only a confirmation restarts the wait", () => {
  const { probes, state } = probing();
  probes.send(() => {});
  for (const atMs of [1100, 1300, 1700, 2500, 3300]) {
    expect([probes.takeQuery(), probes.nextDeadline]).toEqual([false, atMs]);
    state.nowMs = atMs;
    expect(probes.takeQuery()).toBe(true);
    probes.send(() => {});
  }
  expect(probes.unconfirmedMs).toBe(2300);
  probes.replied();
  expect([probes.unconfirmedMs, probes.nextDeadline]).toEqual([0, 3400]);
});

test("one pause that delays several probes does not raise the typical round trip", () => {
  const { probes, state } = probing();
  const typical = [10, 5000, 30, 40].map((ms) => {
    probes.send(() => {});
    probes.send(() => {});
    state.nowMs += ms;
    probes.replied();
    probes.replied();
    return state.roundTrips.typicalMs;
  });
  expect([typical, probes.nextDeadline]).toEqual([[0, 10, 30, 30], Number.POSITIVE_INFINITY]);
});

function probing(firstToken = 0) {
  const { context, state } = leaderParts({
    options: { rng: { uint32: () => firstToken } },
    roundTrips: new RoundTrips(),
  });
  const tokens: number[] = [];
  const send = (bytes: Uint8Array) => tokens.push(tokenOfProbe(QuorumPacket.decode(bytes).data!)!);
  return {
    state,
    tokens,
    probes: new LeaderProbes(
      context,
      override(new LeaderLink(context, 2), { send, hasStatusMessages: true }),
    ),
  };
}

test("a leader without status messages gets neither tokens nor queries", () => {
  const { context } = loneContext();
  const send = vi.fn();
  const probes = new LeaderProbes(
    context,
    override(new LeaderLink(context, 2), { send, hasStatusMessages: false }),
  );
  probes.send(() => {});
  expect([send.mock.calls, probes.nextDeadline]).toEqual([[[encodeProbe(1)]], Infinity]);
});
