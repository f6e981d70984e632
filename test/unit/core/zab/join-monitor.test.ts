import { expect, test, vi } from "vitest";
import { JoinMonitor } from "../../../../src/core/zab/failure-detection/join-monitor.ts";
import type { StatusMessage } from "../../../../src/core/zab/failure-detection/status-message.ts";
import { Learner } from "../../../../src/core/zab/learner/learner.ts";
import type { PeerContext } from "../../../../src/core/zab/peer-context.ts";

test.each([
  [3, "acknowledged", 1],
  [2, "acknowledged", 0],
  [3, "dialing", 0],
])("a status from %i to a learner of 3 in the phase %s renews the hold %i times", (from, phase, count) => {
  const renew = vi.fn();
  const monitor = new JoinMonitor({ hold: { renew } } as unknown as PeerContext, () => {});
  const learner = Object.setPrototypeOf({ leaderSid: 3, phase }, Learner.prototype);
  for (const role of [learner, null]) monitor.received(from, { kind: "establishing" } as StatusMessage, role);
  expect(renew).toHaveBeenCalledTimes(count);
});
