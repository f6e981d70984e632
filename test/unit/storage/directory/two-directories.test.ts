import { expect, test, vi } from "vitest";
import { DiskError } from "../../../../src/base/ports.ts";
import { inspectDataDirectory, openDataDirectory } from "../../../../src/storage/directory/data-directory.ts";
import { MemoryDisk } from "../../../../src/testing/memory-disk.ts";
import { newDisk, recoverZxids } from "../../../support/data/storage.ts";
import { HeldCalls, hasSettled } from "../../../support/held-calls.ts";

const BOTH = { dataDir: "/data", dataLogDir: "/logs" };

test.each(["/data", "/logs"])(
  "if only %s exists, the inspection depends on autocreation",
  async (present) => {
    const disk = newDisk();
    await disk.makeDirectory(`${present}/version-2`);
    await inspectDataDirectory({ ...BOTH, disk });
    await expect(inspectDataDirectory({ ...BOTH, disk, isAutocreated: false })).rejects.toMatchObject({
      reason: "directory-missing",
    });
  },
);

test("a second release does not unlock the next owner", async () => {
  const disk = new MemoryDisk();
  const first = await openDataDirectory({ ...BOTH, disk });
  await first.release();
  await openDataDirectory({ ...BOTH, disk });
  await first.release();
  await expect(openDataDirectory({ ...BOTH, disk })).rejects.toMatchObject({ reason: "directory-in-use" });
});

test.each(["EACCES", "EPERM"])(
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

test.each([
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
