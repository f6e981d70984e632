import { expect, test, vi } from "vitest";
import { FactWindow } from "../../../../src/monitor/health/fact-window.ts";
import type { MemberRole } from "../../../../src/monitor/types.ts";
import { scriptedMonitor } from "../../../support/monitor/scripted-member.ts";
import { override } from "../../../support/override.ts";

const SETUP_READ = new Error("the setup was read");

function polled() {
  const monitor = scriptedMonitor({}, "zk1", { facts: {}, async refresh() {} });
  vi.spyOn(monitor, "status", "get").mockImplementation(() => {
    throw SETUP_READ;
  });
  const window = new FactWindow(monitor);
  return (seconds: number, role: MemberRole = "follower", uptime = seconds): FactWindow => {
    override(monitor, { facts: { time: 1e6 + 1000 * seconds, role, numbers: { uptime } } });
    return window;
  };
}

test("a reading is compared with the latest one that is 10 s older, in the same role and process", () => {
  const at = polled();
  expect([0, 5, 10, 15, 16, 36].map((seconds) => at(seconds).facts().seconds)).toEqual([0, 5, 10, 10, 11, 0]);
  expect(at(37, "leader").facts().seconds).toBe(0);
  expect(at(38, "leader", 1).facts().seconds).toBe(0);
});

test("the setup of a serving member is read every 10 s, and after an election", async () => {
  const at = polled();
  const reads = [] as number[];
  for (const [seconds, role] of [[0, "looking"], [1], [10], [11], [12, "leader"]] as [number, MemberRole?][])
    await at(seconds, role)
      .refresh()
      .catch((error) => (error === SETUP_READ ? reads.push(seconds) : Promise.reject(error)));
  expect(reads).toEqual([1, 11, 12]);
});
