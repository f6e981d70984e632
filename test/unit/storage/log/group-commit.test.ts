import { setImmediate as turn } from "node:timers/promises";
import { expect, it } from "vitest";
import { GroupCommit } from "../../../../src/storage/log/group-commit.ts";
import { TxnLog } from "../../../../src/storage/log/txn-log.ts";
import { ManualPorts } from "../../../support/core/manual-ports.ts";
import { cleanTail, newDisk, payloadOf, range, zx } from "../../../support/data/storage.ts";

const RUN_MS = 2000;

type Pause = (ms: number) => Promise<void>;
type Load = (write: () => Promise<void>, pause: Pause) => void;

/** Runs a load in virtual time, and returns the mean latency of its writes in ms. */
async function meanLatency(diskMs: number, load: Load, isAdaptive: boolean): Promise<number> {
  const ports = new ManualPorts();
  const { clock, timer } = ports;
  const pause: Pause = (ms) => new Promise((resolve) => timer.after(ms, resolve));
  const disk = newDisk(1, {
    delay: (operation) => (operation === "write" ? pause(diskMs) : Promise.resolve()),
  });
  await disk.makeDirectory("/log");
  const groupCommit = isAdaptive ? new GroupCommit(clock, timer) : undefined;
  const log = new TxnLog({
    disk,
    clock,
    groupCommit,
    directory: "/log",
    after: cleanTail(),
    preAllocBytes: 0,
  });
  const latencies: number[] = [];
  let last = 0;
  load(async () => {
    const beganMs = ports.nowMs;
    const zxid = ++last;
    log.append(zx(zxid), payloadOf(zxid));
    expect(await log.commit()).toBeGreaterThanOrEqual(zxid);
    latencies.push(ports.nowMs - beganMs);
  }, pause);
  for (await turn(); ports.nowMs < RUN_MS; await turn()) ports.tick();
  return latencies.reduce((sum, ms) => sum + ms) / latencies.length;
}

/** Each client writes again one millisecond after its reply. */
function clients(count: number): Load {
  return (write, pause) => {
    const run = (): Promise<void> =>
      write()
        .then(() => pause(1))
        .then(run);
    for (let client = 0; client < count; client++) void run();
  };
}

const steadyStream: Load = async (write, pause) => {
  for (;;) {
    void write();
    await pause(1);
  }
};

it("lets returning clients share one flush of a slow disk", async () => {
  expect(await meanLatency(10, clients(8), false)).toBeGreaterThan(18);
  expect(await meanLatency(10, clients(8), true)).toBeLessThan(10.5);
});

it("never delays a single client", async () => {
  expect(await meanLatency(10, clients(1), true)).toBe(10);
});

it("never waits on a fast disk", async () => {
  expect(await meanLatency(1, clients(2), true)).toBe(await meanLatency(1, clients(2), false));
});

it("stops waiting if writes do not depend on replies", async () => {
  const without = await meanLatency(10, steadyStream, false);
  expect(await meanLatency(10, steadyStream, true)).toBeLessThan(without * 1.02);
});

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

it("a stall causes no wait, and a disk that is fast again ends them", () => {
  const round = start();
  const waited = [1, 900, 1, 10, 11, 12, 13, 14, 1, 15].filter((durationMs) => round(durationMs));
  expect(waited).toEqual([13, 14]);
});

it("useless waits become rare, and are forgotten once waiting pays off again", () => {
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
