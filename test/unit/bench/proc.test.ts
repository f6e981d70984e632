import { describe, expect, it } from "vitest";
import { lacks } from "../../support/machine.ts";
import {
  otherProgramsSeconds,
  ownBusySeconds,
  processCpuSeconds,
  processMemory,
} from "../../support/processes/proc.ts";

describe.skipIf(lacks("/proc"))("process statistics from /proc", () => {
  it("counts the CPU time that this process has used", () => {
    const before = processCpuSeconds(process.pid);
    const busy = ownBusySeconds();
    const { user, system } = process.cpuUsage();
    expect(Math.abs(before - (user + system) / 1e6)).toBeLessThan(0.5);
    for (let x = 0; process.cpuUsage().user + process.cpuUsage().system < user + system + 100_000; x++)
      Math.sqrt(x);
    expect(processCpuSeconds(process.pid)).toBeGreaterThan(before + 0.05);
    expect(ownBusySeconds()).toBeGreaterThan(busy);
  });

  it("excludes kernel threads and our descendants from other programs", () => {
    const stat = (pid: number, parent: number, flags: number, ticks: string): [number, string] => [
      pid,
      `${pid} (a (b) c) S ${parent} 0 0 0 -1 ${flags} 0 0 0 0 ${ticks} 20 0`,
    ];
    const stats = new Map([
      stat(1, 0, 0, "100 200 400 800"),
      stat(3, 2, 0x20_0040, "0 7 0 0"),
      stat(10, 1, 0, "7 7 7 7"),
      stat(11, 10, 0, "7 7 0 0"),
      stat(12, 11, 0, "7 7 0 0"),
      stat(20, 1, 0, "1600 0 0 0"),
    ]);
    expect(otherProgramsSeconds(10, stats)).toBe(31);
  });

  it("reads the current and the peak resident set size", () => {
    const { rssBytes, peakRssBytes } = processMemory(process.pid);
    expect(rssBytes).toBeGreaterThan(10_000_000);
    expect(peakRssBytes).toBeGreaterThanOrEqual(rssBytes);
  });

  it("reports that a process does not exist", () => {
    expect(() => processMemory(0)).toThrow(/ENOENT/);
  });
});
