import { expect, test } from "vitest";
import { Leadership } from "../../../../../src/core/zab/leader/leadership.ts";
import { leaderParts, newProposals } from "../../../../support/zab/leader-parts.ts";

const INIT_LIMIT_MS = 1000;

function synchronizing(): Leadership {
  const { context } = leaderParts({ nowMs: 0, initLimitMs: INIT_LIMIT_MS });
  const leadership = new Leadership(context);
  leadership.startSynchronization();
  return leadership;
}

test("the longest running transfer extends the wait for a quorum, and none shortens it", () => {
  const leadership = synchronizing();
  for (const [link, deadlineMs] of [3000, 2000, 500].entries())
    leadership.awaitTransfer({ link, sid: link, deadlineMs });
  for (const [link, deadlineMs] of [3000, 2000, INIT_LIMIT_MS].entries()) {
    expect(leadership.deadlineMs).toBe(deadlineMs);
    leadership.linkEnded(link);
  }
  expect(leadership.deadlineMs).toBe(INIT_LIMIT_MS);
});

test("neither an earlier nor a later transfer gives the broadcast a deadline", () => {
  const leadership = synchronizing();
  leadership.awaitTransfer({ link: 1, sid: 1, deadlineMs: 2000 });
  leadership.startBroadcast(newProposals(leaderParts({}).context));
  leadership.awaitTransfer({ link: 2, sid: 2, deadlineMs: 3000 });
  expect(leadership.deadlineMs).toBe(Number.POSITIVE_INFINITY);
});
