import { expect, it } from "vitest";
import { MemoryDisk } from "../../../src/testing/memory-disk.ts";
import { ObservedDisk } from "../../../src/testing/observed-disk.ts";
import { settle } from "../../../src/testing/settle.ts";
import { TestTime } from "../../../src/testing/test-time.ts";
import { override } from "../../support/override.ts";

it("settling runs a timer that delays a write, but not a later one", async () => {
  const time = new TestTime({ now: () => ({ elapsedMs: 0, wallMs: 0 }) });
  const syncDirectory = async (): Promise<void> => {
    for (let turn = 0; turn < 3; turn++) await time.turn();
  };
  const disk = new ObservedDisk(override(new MemoryDisk(), { syncDirectory }));
  const fired: string[] = [];
  const cancel = time.after(60_000, () => fired.push("later"));
  void disk.syncDirectory("/").then(() => time.after(20, () => fired.push("held")));

  await settle(time, [disk], 100, 20);
  cancel();
  expect(fired).toEqual(["held"]);
  expect(time.now().elapsedMs).toBe(20);
});
