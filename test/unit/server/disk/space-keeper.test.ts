// When writes and installs wait for a purge, and what ends that wait.

import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { VirtualDisk } from "../../../../sim/virtual/virtual-disk.ts";
import { createPrng } from "../../../../src/base/prng.ts";
import { DirectoryOwner } from "../../../../src/server/disk/directory-owner.ts";
import { SpaceKeeper } from "../../../../src/server/disk/space-keeper.ts";
import type { DiskSize } from "../../../../src/storage/disk-room.ts";
import { dataDirectory, newPorts, storageConfig } from "../../../support/servers/server-parts.ts";

const MB = 1_000_000;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A keeper that has measured its disks once. Its second check has begun, and never ends. */
async function stuck(snapshots: DiskSize, logs: DiskSize) {
  const disk = new VirtualDisk({ rng: createPrng(1) });
  for (const folder of ["/snapshots", "/logs"]) await disk.makeDirectory(folder);
  const warnings: string[] = [];
  let hangs = false;
  const ports = newPorts({
    disk,
    measureDisk: async (folder: string) =>
      hangs ? new Promise(() => {}) : folder === "/logs" ? logs : snapshots,
    clock: { now: () => ({ elapsedMs: Date.now(), wallMs: Date.now() }) },
    timer: {
      after(delayMs: number, action: () => void) {
        const timeout = setTimeout(action, delayMs);
        return () => clearTimeout(timeout);
      },
    },
    log: { warn: (_: object, text: string) => warnings.push(text) },
  });
  const config = storageConfig({ purgeIntervalMs: 1, purgeRetainCount: 3, historyKeep: null });
  const directory = dataDirectory("/snapshots", "/logs");
  const keeper = new SpaceKeeper(config, ports, directory, new DirectoryOwner());
  await keeper.makeRoom();
  hangs = true;
  void keeper.makeRoom();
  const file = await keeper.logDisk.create("/logs/log.1");
  return { keeper, warnings, write: (bytes: number) => file.write(new Uint8Array(bytes), 0) };
}

async function endsWithin(ms: number, work: Promise<unknown>): Promise<boolean> {
  let hasEnded = false;
  void work.then(() => {
    hasEnded = true;
  });
  await vi.advanceTimersByTimeAsync(ms);
  return hasEnded;
}

test("on a disk that others have almost filled, the log waits only after half of the rest", async () => {
  const size = { freeBytes: 4 * MB, totalBytes: 100 * MB };
  const { write } = await stuck(size, size);
  expect(await endsWithin(0, write(MB))).toBe(true);
  expect(await endsWithin(0, write(1.5 * MB))).toBe(false);
});

test("the log does not wait for room on the separate disk of the snapshots", async () => {
  const { write } = await stuck(
    { freeBytes: 0, totalBytes: 10 * MB },
    { freeBytes: 90 * MB, totalBytes: 100 * MB },
  );
  expect(await endsWithin(0, write(MB))).toBe(true);
});

test("a check that hangs delays neither writes nor an install for ever", async () => {
  const size = { freeBytes: MB, totalBytes: 100 * MB };
  const { keeper, warnings, write } = await stuck(size, size);
  const waiting = write(0.6 * MB);
  expect(await endsWithin(29_000, waiting)).toBe(false);
  expect(await endsWithin(1000, waiting)).toBe(true);
  expect(await endsWithin(0, write(1))).toBe(true);
  expect(warnings).toEqual([expect.stringContaining("no longer wait")]);
  const install = keeper.replacing(1, async () => {});
  expect(await endsWithin(30_000, install)).toBe(true);
});

test.each([
  [0, 9, false],
  [9, 0, true],
])(
  "with %i MB free on its disk and %i on the log's, a snapshot continues: %s",
  async (own, other, continues) => {
    const { keeper } = await stuck(
      { freeBytes: own * MB, totalBytes: 10 * MB },
      { freeBytes: other * MB, totalBytes: 11 * MB },
    );
    const file = await keeper.snapshotDisk.create("/snapshots/snapshot.1");
    expect(await endsWithin(0, file.write(new Uint8Array(10), 0))).toBe(continues);
  },
);
