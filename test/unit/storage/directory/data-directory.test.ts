import { describe, expect, it, vi } from "vitest";
import type { DiskOperation } from "../../../../sim/virtual/virtual-disk.ts";
import { DiskError } from "../../../../src/base/ports.ts";
import { inspectDataDirectory, openDataDirectory } from "../../../../src/storage/directory/data-directory.ts";
import { StartRejectedError } from "../../../../src/storage/start-rejected-error.ts";
import { MemoryDisk } from "../../../../src/testing/memory-disk.ts";
import { newDisk, recoverZxids } from "../../../support/data/storage.ts";
import { HeldCalls, hasSettled } from "../../../support/held-calls.ts";

async function rejection(promise: Promise<unknown>): Promise<StartRejectedError> {
  const error = await promise.catch((reason: unknown) => reason);
  expect(error).toBeInstanceOf(StartRejectedError);
  return error as StartRejectedError;
}

describe("openDataDirectory", () => {
  it("creates what is missing", async () => {
    const disk = newDisk();
    const directory = await openDataDirectory({ disk, dataDir: "/a/data", dataLogDir: "/b/log" });
    expect(directory).toMatchObject({
      dataDir: "/a/data",
      dataLogDir: "/b/log",
      snapDir: "/a/data/version-2",
      logDir: "/b/log/version-2",
    });
    expect(await disk.list("/a/data")).toEqual(["version-2"]);
    expect(await disk.list("/b/log")).toEqual(["version-2"]);
  });

  it("waits for both locks at once, and releases the later one if the other fails", async () => {
    const disk = newDisk();
    const lock = disk.lock.bind(disk);
    const events: string[] = [];
    await disk.makeDirectory("/data");
    await lock("/data");
    disk.lock = (directory) => {
      events.push(directory);
      return lock(directory).finally(() => events.push("settled"));
    };
    const { reason } = await rejection(openDataDirectory({ disk, dataDir: "/data", dataLogDir: "/log" }));
    expect(reason).toBe("directory-in-use");
    expect(events).toEqual(["/data", "/log", "settled", "settled"]);
    await lock("/log");
  });

  it("uses one directory for data and logs when dataLogDir is not set", async () => {
    const directory = await openDataDirectory({ disk: newDisk(), dataDir: "/data" });
    expect(directory.logDir).toBe(directory.snapDir);
    expect(directory.dataLogDir).toBe("/data");
  });

  it.each(["dataDir", "dataLogDir"])("does not create %s with datadir.autocreate=false", async (key) => {
    const disk = newDisk();
    if (key === "dataLogDir") await disk.makeDirectory("/data/version-2");
    const refused = await rejection(
      openDataDirectory({ disk, dataDir: "/data", dataLogDir: "/log", isAutocreated: false }),
    );
    expect(refused.reason).toBe("directory-missing");
    expect(refused.message).toContain("automatic data directory creation is disabled");
    expect(refused.message).toContain(key);
  });

  it.each([
    ["EROFS", "mounted read-only"],
    ["EACCES", "The user of this process may not"],
    ["ENOSPC", "The disk is full"],
    ["EIO", "EIO"],
  ])("explains %s", async (code, hint) => {
    const operations: DiskOperation[] = ["makeDirectory", "lock"];
    for (const operation of operations) {
      const disk = newDisk();
      disk.inject({ operation, code });
      const refused = await rejection(openDataDirectory({ disk, dataDir: "/data" }));
      expect(refused.reason).toBe("directory-inaccessible");
      expect(refused.message).toContain("dataDir /data");
      expect(refused.message).toContain(hint);
    }
  });

  it("rejects a directory that another server has locked, until it is released", async () => {
    const disk = newDisk();
    const first = await openDataDirectory({ disk, dataDir: "/data" });
    const refused = await rejection(openDataDirectory({ disk, dataDir: "/data" }));
    expect(refused.reason).toBe("directory-in-use");
    expect(refused.message).toContain("/data is in use by another virtual server");
    expect(refused.message).toContain("a dataDir of its own");
    await first.release();
    await (await openDataDirectory({ disk, dataDir: "/data" })).release();
  });

  it("rejects a log directory that another server has locked, and releases its own locks", async () => {
    const disk = newDisk();
    const first = await openDataDirectory({ disk, dataDir: "/one", dataLogDir: "/log" });
    expect((await rejection(openDataDirectory({ disk, dataDir: "/two", dataLogDir: "/log" }))).reason).toBe(
      "directory-in-use",
    );
    await (await openDataDirectory({ disk, dataDir: "/two" })).release();
    await first.release();
  });

  it.each([
    ["/data/version-2/log.1", "misplaced-log", "dataLogDir"],
    ["/log/version-2/snapshot.0", "misplaced-snapshot", "dataDir"],
  ])("rejects %s in the wrong directory", async (path, reason, key) => {
    const disk = newDisk();
    disk.put(path, Buffer.of(1));
    const refused = await rejection(openDataDirectory({ disk, dataDir: "/data", dataLogDir: "/log" }));
    expect(refused).toMatchObject({ reason, file: path });
    expect(refused.message).toContain(`where ${key} expects it`);
    const same = await openDataDirectory({ disk, dataDir: "/data", dataLogDir: "/data" });
    await same.release();
  });
});

const BOTH = { dataDir: "/data", dataLogDir: "/logs" };

it.each(["/data", "/logs"])("if only %s exists, the inspection depends on autocreation", async (present) => {
  const disk = newDisk();
  await disk.makeDirectory(`${present}/version-2`);
  await inspectDataDirectory({ ...BOTH, disk });
  await expect(inspectDataDirectory({ ...BOTH, disk, isAutocreated: false })).rejects.toMatchObject({
    reason: "directory-missing",
  });
});

it("a second release does not unlock the next owner", async () => {
  const disk = new MemoryDisk();
  const first = await openDataDirectory({ ...BOTH, disk });
  await first.release();
  await openDataDirectory({ ...BOTH, disk });
  await first.release();
  await expect(openDataDirectory({ ...BOTH, disk })).rejects.toMatchObject({ reason: "directory-in-use" });
});

it.each(["EACCES", "EPERM"])(
  "a lock that is granted after the other has failed with %s is released",
  async (code) => {
    const disk = new MemoryDisk();
    const held = new HeldCalls();
    const release = vi.fn(async () => {});
    disk.lock = () => held.call().then(() => ({ release }));
    const opening = openDataDirectory({ ...BOTH, disk });
    await hasSettled(opening);
    await held.reject(0, new DiskError(code, "read", "/data/menagerie.lock.1.x"));
    await held.resolve(1);
    await expect(opening).rejects.toThrow("A server of another user");
    expect(release).toHaveBeenCalledOnce();
  },
);

it.each([
  ["/logs", "new"],
  ["/data", "untrusted-empty"],
])("an initialize marker in %s makes the database %s", async (folder, origin) => {
  const disk = newDisk();
  for (const path of [
    `${folder}/initialize`,
    "/data/version-2/catalog.txt",
    "/logs/version-2/no-snapshot.txt",
  ])
    disk.put(path, Buffer.alloc(0));
  const directory = await openDataDirectory({ ...BOTH, disk });
  expect(await recoverZxids(disk, { directory, isDbAutocreated: false })).toMatchObject({ origin });
});
