import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { VirtualClock } from "../../../sim/virtual/virtual-clock.ts";
import { nodeTimer, servingProcessorMs } from "../../../src/server/node-ports.ts";
import { repeat, sleep, within } from "../../../src/server/timers.ts";
import { ManualTimer } from "../../support/manual-timer.ts";
import { replace } from "../../support/replace.ts";

afterEach(() => void vi.restoreAllMocks());

test("work that ends within its limit leaves no timer", async () => {
  const timer = new ManualTimer();
  expect([await within(timer, 10, Promise.resolve()), timer.count]).toEqual([true, 0]);
});

test("a repeated action learns by how much each call is late, and can stop itself", async () => {
  const [clock, timer, delays] = [new VirtualClock(), new ManualTimer(), [] as number[]];
  const stop = repeat({ clock, timer }, 100, (lateMs) => delays.push(lateMs) === 3 && stop());
  for (const ms of [99, 350, 100, 100]) await clock.advance(ms).then(() => timer.fire());
  expect(delays).toEqual([0, 250, 0]);
});

test("a delay beyond the range of Node's timers does not end at once", async () => {
  const callback = vi.fn();
  onTestFinished(nodeTimer.after(2 ** 31, callback));
  await sleep(nodeTimer, 1);
  expect(callback).not.toHaveBeenCalled();
});

test.skipIf(!("threadCpuUsage" in process))(
  "once there are I/O threads, the processor time follows the main thread without a step",
  () => {
    const all = vi.spyOn(process, "cpuUsage");
    const main = replace(process, "threadCpuUsage", vi.fn<() => NodeJS.CpuUsage>());
    let step = 0;
    const read = servingProcessorMs(() => step === 2 || step === 3);
    for (const expected of [10, 20, 23, 26]) {
      step++;
      all.mockReturnValue({ user: 9000 * step, system: 1000 * step });
      main.mockReturnValue({ user: 2000 * step, system: 1000 * step });
      expect(read()).toBe(expected);
    }
  },
);
