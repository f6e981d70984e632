import { expect, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { GroupCommit, WAIT_MS_MAX } from "../../../../src/storage/log/group-commit.ts";
import { TxnLog, type TxnLogOptions } from "../../../../src/storage/log/txn-log.ts";
import { codeOf } from "../../../../src/storage/node-errors.ts";
import { cleanTail, newDisk, payloadOf, range, traced, zx } from "../../../support/data/storage.ts";
import { HeldCalls, hasSettled } from "../../../support/held-calls.ts";
import { ManualTimer } from "../../../support/manual-timer.ts";

async function open(options: Partial<TxnLogOptions> = {}, base = newDisk()) {
  await base.makeDirectory("/d");
  const { disk, calls } = traced(base);
  const log = new TxnLog({
    disk,
    clock: new VirtualClock(),
    directory: "/d",
    after: cleanTail(),
    preAllocBytes: 8192,
    ...options,
  });
  const add = (zxid: number) => log.append(zx(zxid), payloadOf(zxid));
  return { log, calls, add };
}

function slowDisk() {
  const clock = new VirtualClock({ elapsedMs: 0 });
  const timer = new ManualTimer();
  const after = vi.spyOn(timer, "after");
  const groupCommit = new GroupCommit(clock, timer);
  const wrote = () => groupCommit.wrote(10, -1000, 0);
  range(1, 4).forEach(wrote);
  return { groupCommit, timer, after, wrote };
}

test("waits are limited, back off to 256 writes, and return gradually", async () => {
  const { groupCommit, timer, after, wrote } = slowDisk();
  const skipped: number[] = [];
  void groupCommit.wait();
  for (const round of range(1, 13)) {
    if (round === 11 || round === 12) for (let i = 0; i < 10; i++) groupCommit.appended();
    await timer.fire();
    let count = 0;
    for (wrote(); groupCommit.wait() === undefined; wrote()) count++;
    skipped.push(count);
  }
  expect(skipped).toEqual([1, 3, 7, 15, 31, 63, 127, 255, 256, 256, 0, 0, 129]);
  expect(after).toHaveBeenLastCalledWith(WAIT_MS_MAX, expect.anything());
});

test("closing ends the wait for more records", async () => {
  const { log, add } = await open({ groupCommit: slowDisk().groupCommit });
  add(1);
  expect(await hasSettled(log.commit())).toBe(false);
  expect(await hasSettled(log.close())).toBe(true);
});

test("a batch that cannot grow does not wait", async () => {
  const { groupCommit } = slowDisk();
  const wait = vi.spyOn(groupCommit, "wait");
  const { log, add } = await open({ groupCommit });
  add(1);
  log.roll();
  add(2);
  await Promise.all([log.commit(), log.close()]);
  expect(wait).not.toHaveBeenCalled();
});

test("a roll closes the old file, and does not repair the tail again", async () => {
  const disk = newDisk();
  const { log, add, calls } = await open({ after: { ...cleanTail(), empty: ["log.1"] } }, disk);
  add(1);
  log.roll();
  add(2);
  await log.close();
  expect(disk.paths()).toEqual(["/d/log.1", "/d/log.2"]);
  expect(calls.filter((call) => call.startsWith("close"))).toEqual(["close /d/log.1", "close /d/log.2"]);
});

test.each([true, false])("with forceSync=%s, a commit ends only after its write", async (isSynced) => {
  const held = new HeldCalls();
  const disk = newDisk(1, { delay: async (operation) => (operation === "write" ? held.call() : undefined) });
  const onSync = vi.fn();
  const { log, add } = await open({ isSynced, onSync }, disk);
  disk.inject({ operation: "syncDirectory", code: "EIO" });
  add(1);
  const commit = log.commit().catch(codeOf);
  expect(await hasSettled(commit)).toBe(false);
  await held.resolve(0);
  expect(await commit).toBe(isSynced ? "EIO" : 1);
  expect(onSync).not.toHaveBeenCalled();
});

test("reaching the limits of size and time causes neither a roll nor a warning", async () => {
  const disk = newDisk();
  const onSlowSync = vi.fn();
  const { log, add } = await open({ fileBytesMax: 8192 + 16, syncWarningMs: 0, onSlowSync }, disk);
  for (const zxid of [1, 2]) {
    add(zxid);
    await log.commit();
  }
  expect([disk.paths(), onSlowSync.mock.calls]).toEqual([["/d/log.1"], []]);
});
