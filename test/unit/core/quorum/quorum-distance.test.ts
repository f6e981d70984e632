import { expect, test } from "vitest";
import { quorumRoundTripMs } from "../../../../src/core/quorum/quorum-distance.ts";
import { quorumSystemOf } from "../../../../src/core/quorum/quorum-system.ts";
import { membershipOf } from "../../../support/zab/ensemble-defaults.ts";

test.each([
  [[100, 9, 20, 300], 20],
  [[undefined, 0, undefined, 300], 300],
  [[undefined, 9, undefined, undefined], undefined],
])("with the other voters at %j ms, the nearest quorum is at %s ms", (times, ms) => {
  expect(quorumRoundTripMs(quorumSystemOf(membershipOf(5)), 1, (sid) => times[sid - 2])).toBe(ms);
});
