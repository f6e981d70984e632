// Power failures are tested on the virtual disk. This file shows that the real one asks the system to sync.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";

/** The real disk as it is on macOS, where every sync fails. */
async function diskWithFailingSyncs() {
  const fail = (_fd: number, done: (error: Error) => void) =>
    done(Object.assign(new Error("i/o error"), { code: "EIO" }));
  vi.doMock("node:fs", async (original) => ({ ...(await original()), fdatasync: fail, fsync: fail }));
  const platform = vi.spyOn(process, "platform", "get").mockReturnValue("darwin");
  try {
    // The query gives this test a copy of the module of its own.
    const path = "../../src/storage/node-disk.ts?macOS";
    const module: typeof import("../../src/storage/node-disk.ts") = await import(path);
    return module.createNodeDisk();
  } finally {
    platform.mockRestore();
    vi.doUnmock("node:fs");
  }
}

test("without O_DSYNC, a durable write is not done before its sync has succeeded", async () => {
  const directory = mkdtempSync(join(tmpdir(), "sync-errors-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = await (await diskWithFailingSyncs()).createDurable(join(directory, "log.1"));
  onTestFinished(() => file.close());
  await expect(file.write(Buffer.from("txn"), 0)).rejects.toMatchObject({ code: "EIO" });
});
