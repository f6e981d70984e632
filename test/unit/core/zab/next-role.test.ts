import { expect, test } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import type { ElectionVote } from "../../../../src/core/election/vote.ts";
import { afterReconfig } from "../../../../src/core/zab/next-role.ts";
import type { PeerOptions } from "../../../../src/core/zab/peer-options.ts";
import { SearchDelay } from "../../../../src/core/zab/search-delay.ts";
import { ENSEMBLE_OPTIONS, membershipOf } from "../../../support/zab/ensemble-defaults.ts";

test.each([
  [1, "following"],
  [2, "leading"],
  [3, "observing"],
])("when a reconfig demotes leader 3 and names server 2, server %i is %s", (sid, state) => {
  const outcome = afterReconfig(sid, { leader: 3 } as ElectionVote, membershipOf(3), membershipOf(2, 1), 2);
  expect(outcome).toMatchObject({ kind: "change", next: { state, vote: { leader: 2 } } });
});

test("observers that lose their leader wait for different times, and voters do not wait", () => {
  const options = { ensemble: ENSEMBLE_OPTIONS, rng: createPrng(1) } as PeerOptions;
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
    (now) => afterReconfig(1, { leader: 3 } as ElectionVote, before, now, undefined).kind,
  );
  expect(outcomes).toEqual(["continue", "elect", "elect"]);
});
