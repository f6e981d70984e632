import { expect, test } from "vitest";
import { ElectionReplyLimit } from "../../../../src/core/election/reply-limit.ts";
import { ZXID_ZERO } from "../../../../src/protocol/zxid.ts";

const VOTE = {
  state: "looking",
  leader: 1,
  zxid: ZXID_ZERO,
  electionEpoch: 1,
  peerEpoch: 1,
  version: 0,
} as const;
const REPLY = { to: 2, query: VOTE, vote: VOTE };

test("each server gets a repeated reply once per interval, however often it asks", () => {
  const limit = new ElectionReplyLimit(200);
  const allowed = (ms: number) => [2, 3].filter((to) => limit.allows({ ...REPLY, to }, ms));
  expect([0, 199, 200, 399].map(allowed)).toEqual([[2, 3], [], [2, 3], []]);
  limit.reset();
  expect(allowed(399)).toEqual([2, 3]);
});

test.each([{ state: "leading" }, { leader: 2 }, { zxid: 1 }, { electionEpoch: 2 }, { peerEpoch: 2 }])(
  "a query or a vote that differs in %j is no repetition",
  (change) => {
    for (const side of ["query", "vote"]) {
      const limit = new ElectionReplyLimit(200);
      limit.allows(REPLY, 0);
      expect(limit.allows({ ...REPLY, [side]: { ...VOTE, ...change } }, 0)).toBe(true);
    }
  },
);
