import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { changedAtMs, createNodeDisk, diskSpace, isSameDisk } from "../../../src/storage/node-disk.ts";
import { codeOf } from "../../../src/storage/node-errors.ts";
import { createNodeLockSystem } from "../../../src/storage/node-lock-system.ts";
import { range } from "../../support/data/storage.ts";
import { override } from "../../support/override.ts";
import { replace } from "../../support/replace.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";

const disk = createNodeDisk();
const failure = (code: string) => Object.assign(new Error(code), { code });
let directory: string;
let path: string;

beforeEach(() => {
  directory = temporaryDirectory("calls");
  path = join(directory, "file");
});

afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
  fs.rmSync(directory, { recursive: true });
});

test.each([
  [3, "\0\0abcdefgh"],
  [0, "EIO"],
])("a system that writes %i bytes at a time gives %j", async (most, expected) => {
  const file = await disk.create(path);
  const bytes = Buffer.from("abcdefgh");
  const real = fs.write;
  replace(fs, "write", (...args: unknown[]) =>
    Reflect.apply(real, fs, args[1] === bytes ? args.with(3, Math.min(most, args[3] as number)) : args),
  );
  const result = await file.write(bytes, 2).then(() => fs.readFileSync(path, "utf8"), codeOf);
  await file.close();
  expect(result).toBe(expected);
});

test.each([() => disk.create(path), () => disk.createDurable(path), () => disk.create(path, { like: path })])(
  "creating a file discards the old content (%#)",
  async (create) => {
    fs.writeFileSync(path, "old");
    await (await create()).close();
    expect(await disk.size(path)).toBe(0);
  },
);

test("a leftover copy of a read-only file is replaced, not opened", async () => {
  fs.writeFileSync(path, "old", { mode: 0o400 });
  fs.linkSync(path, `${path}.tmp`);
  await (await disk.create(`${path}.tmp`, { like: path })).close();
  expect(await disk.size(path)).toBe(3);
});

test("only a missing file has no size", async () => {
  fs.writeFileSync(path, "");
  await expect(disk.size(join(path, "below"))).rejects.toMatchObject({ code: "ENOTDIR" });
  expect(codeOf(new Error("no code"))).toBe("EUNKNOWN");
});

test("the parent of every new directory is synced, unless it is unreadable", async () => {
  const sync = vi.spyOn(disk, "syncDirectory").mockRejectedValue(failure("EACCES"));
  await disk.makeDirectory(join(path, "a"));
  expect(sync.mock.calls.flat().sort()).toEqual([directory, path]);
  sync.mockRejectedValue(failure("EIO"));
  await expect(disk.makeDirectory(join(path, "b"))).rejects.toThrow("EIO");
});

test("a dangling link is found several levels up", async () => {
  fs.symlinkSync(join(directory, "unmounted"), path);
  await expect(disk.list(join(path, "a", "b"))).rejects.toMatchObject({ code: "ENOLINK" });
});

test.each([
  [{}, true],
  [{ bavail: 3 }, false],
  [{ blocks: 11 }, false],
])("devices whose space differs by %j are one disk: %s", async (difference, expected) => {
  expect(await isSameDisk(directory, path)).toBe(false);
  vi.spyOn(fs.promises, "stat").mockImplementation(async (at) =>
    override(fs.statSync(directory), { dev: at === path ? 1 : 2 }),
  );
  vi.spyOn(fs.promises, "statfs").mockImplementation(async (at) =>
    override(fs.statfsSync(directory), {
      bsize: 1000,
      // Only newer versions of Node.js report it.
      ...{ frsize: 1000 },
      blocks: 10,
      bfree: 4,
      bavail: 2,
      ...(at === path && difference),
    }),
  );
  expect(await diskSpace(directory)).toEqual({ freeBytes: 2000, totalBytes: 10_000 });
  expect(await isSameDisk(directory, path)).toBe(expected);
});

test("the time of a change ignores the fixed mtime that npm sets", () => {
  expect(changedAtMs(pathToFileURL(path))).toBeUndefined();
  fs.writeFileSync(path, "");
  fs.utimesSync(path, 1, 1);
  expect(changedAtMs(pathToFileURL(path))).toBe(fs.statSync(path).ctimeMs);
});

test("a lock file may vanish, and one that cannot be published leaves nothing", async () => {
  const system = createNodeLockSystem();
  for (const call of ["read", "modifiedAt", "remove"] as const)
    expect(await system[call](path)).toBeUndefined();
  fs.mkdirSync(path);
  await expect(system.publish(path, "{}")).rejects.toMatchObject({ operation: "rename" });
  expect(fs.readdirSync(directory)).toEqual(["file"]);
});

test.each([
  ["S", "22"],
  ["T", "22"],
  ["Z", undefined],
  ["X", undefined],
])("a process in state %s has the start time %s", async (state, expected) => {
  const system = createNodeLockSystem();
  vi.spyOn(fs, "readFileSync").mockReturnValueOnce(`7 (zk (a) b) ${state} ${range(4, 30).join(" ")}\n`);
  syncBuiltinESMExports();
  expect(await system.startTicksOf(7)).toBe(expected);
});

test("on macOS, the short link to a socket in a long path is removed", async () => {
  const system = createNodeLockSystem();
  const long = join(directory, "x".repeat(100));
  fs.mkdirSync(long);
  const symlink = vi.spyOn(fs.promises, "symlink");
  vi.spyOn(process, "platform", "get").mockReturnValue("darwin");
  await system.isListening(long, "missing");
  expect(symlink.mock.calls.map(([, link]) => fs.existsSync(link))).toEqual([false]);
});
