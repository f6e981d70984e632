import { expect, test, vi } from "vitest";
import type { Disk, DiskReader } from "../../../src/base/ports.ts";
import { writeAtomically } from "../../../src/storage/directory/atomic-file.ts";
import { gatedDisk } from "../../../src/storage/gated-disk.ts";
import { digestOf } from "../../../src/storage/set-aside/set-aside.ts";
import { GzipEncoder, gunzip } from "../../../src/storage/snapshot/gzip-stream.ts";
import { newDisk, recoverZxids } from "../../support/data/storage.ts";
import { writeHistory } from "../../support/data/storage-history.ts";
import { HeldCalls, hasSettled, nextTurn } from "../../support/held-calls.ts";
import { override } from "../../support/override.ts";

const DIR = "/data/version-2";

/** Makes reads short and slow, and returns the files that are open or were closed during a read. */
function trackReaders(disk: Disk): Set<DiskReader> {
  const open = new Set<DiskReader>();
  const openRead = disk.openRead.bind(disk);
  disk.openRead = async (path) => {
    const reader = await openRead(path);
    let reads = 0;
    open.add(reader);
    return {
      size: reader.size,
      async read(into, position) {
        reads++;
        await nextTurn();
        return reader.read(into.subarray(0, 200), position).finally(() => reads--);
      },
      async close() {
        if (reads === 0) open.delete(reader);
      },
    };
  };
  return open;
}

test("recovery and copies cope with short reads, and close every file", async () => {
  const { disk, directory } = await writeHistory([20]);
  for (const name of ["snapshot.30", "snapshot.31.snappy"]) disk.put(`${DIR}/${name}`, Buffer.alloc(999, 1));
  const digest = await digestOf(disk, `${DIR}/log.1`);
  const open = trackReaders(disk);
  expect(await recoverZxids(disk, { directory })).toMatchObject({ lastZxid: 60, snapshotZxid: 20 });
  expect(await digestOf(disk, `${DIR}/log.1`)).toBe(digest);
  expect(open.size).toBe(0);
});

test.each(["write", "sync", "rename"])(
  "an atomic write reports a failed %s, although its cleanup fails too",
  async (step) => {
    const fails = (name: string) => async () => {
      if (name === step || name === "remove" || (name === "close" && step !== "rename"))
        throw new Error(name);
    };
    const file = { write: fails("write"), sync: fails("sync"), close: fails("close") };
    const disk = override(newDisk(), {
      create: async () => file,
      rename: fails("rename"),
      remove: fails("remove"),
    });
    await expect(writeAtomically(disk, DIR, "a", Buffer.of(1))).rejects.toThrow(step);
  },
);

test.each([
  ["create", ["/a", 0o600]],
  ["createDurable", ["/a"]],
  ["openWrite", ["/a"]],
  ["link", ["/a", "/b"]],
  ["rename", ["/a", "/b"]],
  ["syncDirectory", ["/"]],
] as const)("a gated disk passes %s on", async (name, args) => {
  const call = vi.fn(async () => ({}));
  await Reflect.apply(
    gatedDisk(override(newDisk(), { [name]: call }), () => undefined)[name]!,
    undefined,
    args,
  );
  expect(call.mock.calls).toEqual([args]);
});

test("a reader that leaves a gzip stream early waits until its source is closed", async () => {
  const held = new HeldCalls();
  async function* source() {
    try {
      yield await new GzipEncoder().encode(Buffer.of(1));
    } finally {
      await held.call();
    }
  }
  const chunks = gunzip(source());
  await chunks.next();
  const left = chunks.return();
  expect(await hasSettled(left)).toBe(false);
  await held.resolve(0);
  await left;
});
