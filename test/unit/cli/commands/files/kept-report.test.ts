import { expect, test, vi } from "vitest";
import { DiskError } from "../../../../../src/base/ports.ts";
import { keptReport } from "../../../../../src/cli/commands/files/kept-report.ts";
import { nothingReclaimed } from "../../../../../src/storage/reclaim.ts";
import { newDisk } from "../../../../support/data/storage.ts";
import { dataDirectory } from "../../../../support/servers/server-parts.ts";

test("a log that cannot be read does not fail the report of a purge", async () => {
  const disk = newDisk();
  for (const name of ["snapshot.0", "log.1"]) disk.put(`/data/${name}`, Buffer.alloc(100));
  const read = vi.spyOn(disk, "openRead").mockRejectedValue(new DiskError("EACCES", "read", "/data/log.1"));
  const directory = dataDirectory();
  const outcome = { damaged: [], forSpace: nothingReclaimed(), isScript: false };
  expect(await keptReport({ disk, directory, snapRetainCount: 3 }, outcome)).toEqual([
    expect.stringContaining("Kept 1 snapshot and 1 log for recovery"),
  ]);
  expect(read).toHaveBeenCalled();
});
