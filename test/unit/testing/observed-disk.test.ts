import { expect, onTestFinished, test, vi } from "vitest";
import { VirtualClock } from "../../../sim/virtual/virtual-clock.ts";
import { MemoryDisk } from "../../../src/testing/memory-disk.ts";
import { ObservedDisk } from "../../../src/testing/observed-disk.ts";
import { settle } from "../../../src/testing/settle.ts";
import { TestTime } from "../../../src/testing/test-time.ts";
import { HeldCalls, hasSettled } from "../../support/held-calls.ts";
import { override } from "../../support/override.ts";

test.each([
  "list",
  "makeDirectory",
  "size",
  "readFile",
  "rename",
  "link",
  "remove",
  "syncDirectory",
  "lock",
  "create",
  "createDurable",
  "openWrite",
] as const)("a disk is busy during %s, and tells everybody when that has failed", async (name) => {
  const held = new HeldCalls();
  const disk = new ObservedDisk(override(new MemoryDisk(), { [name]: held.call }));
  const work = disk[name]("/a", "/b").catch(() => {});
  const answered = Promise.all([work, disk.answered(), disk.answered()]);
  expect(disk.isIdle).toBe(false);
  await held.reject(0, new Error("failed"));
  expect([await hasSettled(answered), disk.isIdle]).toEqual([true, true]);
});

test.each(["create", "createDurable", "openWrite"] as const)(
  "a disk is busy during each call on a file from %s",
  async (name) => {
    const disk = new ObservedDisk(new MemoryDisk());
    await disk.create("/a");
    const reader = await disk.openRead("/a");
    const file = await disk[name]("/a");
    const read = Buffer.alloc(1);
    for (const call of [
      () => file.write(Buffer.of(7), 0),
      file.sync,
      () => file.truncate(1),
      file.close,
      () => reader.read(read, 0),
      reader.close,
    ]) {
      const work = call();
      expect(disk.isIdle).toBe(false);
      await work;
    }
    (await disk.readFile("/a")).fill(0);
    expect([read[0], (await disk.readFile("/a"))[0], await disk.list("/")]).toEqual([7, 7, ["a"]]);
  },
);

test("settling waits for every disk, and moves the clock only after a write", async () => {
  const time = new TestTime(new VirtualClock());
  const held = new HeldCalls();
  const disks = [0, 1].map(() => new ObservedDisk(override(new MemoryDisk(), { remove: held.call })));
  const fired = vi.fn();
  onTestFinished(time.after(10, fired));
  await settle(time, disks, 9, 20);
  expect(fired).not.toHaveBeenCalled();
  void disks[1]!.remove("/a");
  const settled = settle(time, disks, 9, 20);
  expect(await hasSettled(settled)).toBe(false);
  await held.resolve(0);
  await settled;
  expect(fired).toHaveBeenCalledOnce();
});
