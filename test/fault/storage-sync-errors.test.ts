// Power failures are tested on the virtual disk. This file checks that the real disk issues the sync calls, and how it
// handles errors that Linux does not return here.

import { fstatSync, mkdtempSync, readFileSync, rmSync, statSync, write } from "node:fs";
import { mkdir, readdir } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { createNodeLockSystem } from "../../src/storage/node-lock-system.ts";

let copies = 0;

/** A replacement for a sync function of `node:fs`. */
const failWith = (code: string) => (_fd: number, done: (error: Error) => void) =>
  done(Object.assign(new Error("the sync has failed"), { code }));

function pretendPlatform(name: NodeJS.Platform): void {
  const platform = vi.spyOn(process, "platform", "get").mockReturnValue(name);
  onTestFinished(() => platform.mockRestore());
}

function newDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "sync-errors-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

/** The real disk, with some functions of `node:fs` replaced. */
async function diskWith(replacements: object) {
  vi.doMock("node:fs", async (original) => ({ ...(await original()), ...replacements }));
  try {
    // The query string gives this test its own copy of the module.
    const path = `../../src/storage/node-disk.ts?copy${copies++}`;
    const module: typeof import("../../src/storage/node-disk.ts") = await import(path);
    return module.createNodeDisk();
  } finally {
    vi.doUnmock("node:fs");
  }
}

test("a short write is continued at the right position", async () => {
  const disk = await diskWith({
    write: (fd: number, bytes: Buffer, offset: number, length: number, position: number, done: () => void) =>
      write(fd, bytes, offset, Math.min(length, 3), position, done),
  });
  const path = join(newDirectory(), "log.1");
  const file = await disk.createDurable(path);
  onTestFinished(() => file.close());
  await file.write(Buffer.from("a whole txn"), 1);
  expect(readFileSync(path, "utf8")).toBe("\0a whole txn");
});

test("without O_DSYNC, a durable write completes only after its sync has succeeded", async () => {
  pretendPlatform("darwin");
  const disk = await diskWith({ fdatasync: failWith("EIO"), fsync: failWith("EIO") });
  const file = await disk.createDurable(join(newDirectory(), "log.1"));
  onTestFinished(() => file.close());
  await expect(file.write(Buffer.from("txn"), 0)).rejects.toMatchObject({ code: "EIO" });
});

test.each([
  ["win32", "EACCES", "fulfilled"],
  ["win32", "EIO", "rejected"],
  ["linux", "EACCES", "rejected"],
] as const)("on %s, a directory sync that fails with %s is %s", async (platform, code, status) => {
  const directory = newDirectory();
  const disk = await diskWith({ fsync: failWith(code) });
  pretendPlatform(platform);
  expect(await Promise.allSettled([disk.syncDirectory(directory)])).toMatchObject([{ status }]);
});

test("the parent of each new directory is synced, and no other", async () => {
  const synced: number[] = [];
  const disk = await diskWith({
    fsync(fd: number, done: (error: null) => void) {
      synced.push(fstatSync(fd).ino);
      done(null);
    },
  });
  const top = newDirectory();
  await disk.makeDirectory(join(top, "data", "version-2"));
  await disk.makeDirectory(join(top, "data"));
  expect(synced).toEqual([join(top, "data"), top].map((path) => statSync(path).ino));
});

test.each([
  ["EACCES", "fulfilled"],
  ["EIO", "rejected"],
])("a new directory whose parent's sync fails with %s is %s", async (code, status) => {
  const disk = await diskWith({ fsync: failWith(code) });
  expect(await Promise.allSettled([disk.makeDirectory(join(newDirectory(), "data"))])).toMatchObject([
    { status },
  ]);
});

test("a write for which the system accepts no bytes fails, unless it is empty", async () => {
  const disk = await diskWith({
    write: (...provided: unknown[]) =>
      setImmediate(provided.at(-1) as (error: null, count: number) => void, null, 0),
  });
  const file = await disk.create(join(newDirectory(), "log.1"));
  onTestFinished(() => file.close());
  await file.write(Buffer.alloc(0), 0);
  await expect(file.write(Buffer.from("txn"), 0)).rejects.toThrow("the system wrote 0 bytes");
});

test("on macOS, a lock's socket keeps its whole name although the system would truncate its path", async () => {
  const directory = `${newDirectory()}/${"d".repeat(100)}`;
  await mkdir(directory);
  pretendPlatform("darwin");
  const stop = await createNodeLockSystem().listen(directory, "socket");
  const names = await readdir(directory);
  await stop?.();
  expect(names).toEqual(["socket"]);
});
