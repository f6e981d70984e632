import { expect, test } from "vitest";
import { GroupCommit } from "../../../../src/storage/log/group-commit.ts";
import { ManualPorts } from "../../../support/core/manual-ports.ts";
import { range } from "../../../support/data/storage.ts";

function start() {
  const ports = new ManualPorts();
  const group = new GroupCommit(ports.clock, ports.timer);
  /** A write of two records, whose clients may write again. Returns whether the next batch has waited for them. */
  function round(durationMs: number, returning = 2): boolean {
    group.wrote(2, ports.nowMs - durationMs, ports.nowMs);
    const hasWaited = group.wait() !== undefined;
    for (const _ of range(1, returning)) group.appended();
    if (hasWaited && returning < 2) ports.tick();
    expect(ports.timers.size, "timers that could end a later wait").toBe(0);
    return hasWaited;
  }
  return round;
}

test("a stall causes no wait, and a disk that is fast again ends them", () => {
  const round = start();
  const waited = [1, 900, 1, 10, 11, 12, 13, 14, 1, 15].filter((durationMs) => round(durationMs));
  expect(waited).toEqual([13, 14]);
});

test("useless waits become rare, and are forgotten once waiting pays off again", () => {
  const round = start();
  for (const _ of [1, 2]) {
    expect(
      range(1, 30)
        .map(() => round(10))
        .at(-1),
    ).toBe(true);
    expect(range(1, 16).filter(() => round(10, 0))).toEqual([1, 3, 7, 15]);
  }
});
