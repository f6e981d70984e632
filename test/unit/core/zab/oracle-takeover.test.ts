import { expect, test, vi } from "vitest";
import { FastLeaderElection } from "../../../../src/core/election/fast-leader-election.ts";
import { Oracle } from "../../../../src/core/zab/oracle.ts";
import { OracleTakeover } from "../../../../src/core/zab/oracle-takeover.ts";
import { override } from "../../../support/override.ts";
import { leaderParts } from "../../../support/zab/leader-parts.ts";
import { idleLeader, idleLearner } from "../../../support/zab/lone-learner.ts";

function granted(extra: object = {}) {
  const { context, state } = leaderParts({ mayVote: true, currentEpoch: 1, notice: vi.fn(), ...extra });
  const awaitPartner = vi.fn();
  const electSelf = vi.fn();
  const takeover = new OracleTakeover(
    context,
    override(new Oracle(context), { partner: 2, isSubstituting: true, awaitPartner }),
    override(
      new FastLeaderElection({ sid: 1, minIntervalMs: 200, maxIntervalMs: 60_000, finalizeWaitMs: 200 }),
      { lacksQuorum: true, electSelf, historyOf() {} },
    ),
  );
  return { takeover, awaitPartner, electSelf, notice: state.notice };
}

test.each([
  [{ mayVote: false }, "never been part"],
  [{ currentEpoch: 0 }, "never been part"],
  [{ isDamaged: true, mayVote: false }, "is damaged"],
])("a server with %j declines, and says so once per search", (extra, reason) => {
  const { electSelf, notice, takeover } = granted(extra);
  for (const count of [1, 2]) {
    takeover.searchBegan();
    takeover.attempt();
    takeover.attempt();
    expect(notice.mock.calls).toEqual(Array(count).fill(["warn", expect.stringContaining(reason)]));
  }
  expect(electSelf).not.toHaveBeenCalled();
});

test.each([
  ["following", "synchronization", 0],
  ["following", "discovery", 1],
  ["leading", "synchronization", 1],
] as const)("after %s in %s, it takes over %i times before it has served again", (state, zabPhase, count) => {
  const { electSelf, takeover } = granted();
  takeover.roleEnded(state === "leading" ? idleLeader({ zabPhase }) : idleLearner({ zabPhase }));
  takeover.roleEnded(null);
  takeover.attempt();
  expect(electSelf).toHaveBeenCalledTimes(count);
  takeover.established();
  takeover.attempt();
  expect(electSelf).toHaveBeenCalledTimes(count + 1);
});

test("only the role of a takeover skips the wait for the partner", () => {
  const { awaitPartner, takeover } = granted();
  takeover.attempt();
  for (const count of [0, 1]) {
    takeover.roleBegins();
    expect(awaitPartner).toHaveBeenCalledTimes(count);
  }
});
