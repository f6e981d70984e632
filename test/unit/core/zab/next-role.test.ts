import { expect, test } from "vitest";
import type { ElectionVote } from "../../../../src/core/election/vote.ts";
import { afterReconfig } from "../../../../src/core/zab/next-role.ts";
import { SearchDelay } from "../../../../src/core/zab/search-delay.ts";
import { makeZxid, ZXID_ZERO } from "../../../../src/protocol/zxid.ts";
import { zx } from "../../../support/data/storage.ts";
import { ENSEMBLE_OPTIONS, membershipOf } from "../../../support/zab/ensemble-defaults.ts";
import { lonePeerOptions } from "../../../support/zab/lone-peer.ts";

const VOTE: ElectionVote = {
  leader: 3,
  zxid: zx(0),
  electionEpoch: 1,
  peerEpoch: 1,
  version: 2,
  state: "following",
};

test.each([
  [1, "following"],
  [2, "leading"],
  [3, "observing"],
])("when a reconfig demotes leader 3 and names server 2, server %i is %s", (sid, state) => {
  const outcome = afterReconfig(sid, VOTE, membershipOf(3), membershipOf(2, 1), 2);
  expect(outcome).toMatchObject({ kind: "change", next: { state, vote: { leader: 2 } } });
});

test("observers that lose their leader wait for different times, and voters do not wait", () => {
  const options = lonePeerOptions(1, { committed: membershipOf(3), lastSeen: null });
  const delays = Array.from({ length: 10 }, () => new SearchDelay(options).next(true));
  expect(new Set(delays).size).toBeGreaterThan(5);
  expect(Math.max(...delays)).toBeLessThan(ENSEMBLE_OPTIONS.observerElectionDelayMs);
  expect(new SearchDelay(options).next(false)).toBe(0);
});

test("a configuration from NEWLEADER needs an election only if the leader has left or moved", () => {
  const before = membershipOf(3);
  const addresses = [{ host: "elsewhere", quorumPort: 2888, electionPort: 3888 }];
  const moved = { ...before, servers: before.servers.with(2, { ...before.servers[2]!, addresses }) };
  const outcomes = [membershipOf(4), membershipOf(2), moved].map(
    (now) => afterReconfig(1, VOTE, before, now, undefined).kind,
  );
  expect(outcomes).toEqual(["continue", "elect", "elect"]);
});

test("a reconfig can name server 0, and a leader that is new to the configuration is kept", () => {
  const elected = {
    version: 2,
    state: "following",
    leader: 4,
    zxid: ZXID_ZERO,
    electionEpoch: 1,
    peerEpoch: 1,
  } as const;
  const now = { ...membershipOf(4), version: makeZxid(1, 5) };
  expect(afterReconfig(1, elected, membershipOf(3), now, undefined)).toEqual({ kind: "continue" });
  expect(afterReconfig(1, elected, membershipOf(4), now, 0)).toEqual({
    kind: "change",
    next: { state: "following", vote: { ...elected, leader: 0, zxid: now.version } },
  });
});
