import childProcess from "node:child_process";
import fs from "node:fs";
import { expect, test } from "vitest";
import { rejectIgnoredFiles } from "../../../../src/cli/directory/git-ignored.ts";
import { listDirectory, readDirectory } from "../../../../src/cli/directory/read-directory.ts";
import { directoryWith } from "../../../support/cli/directories.ts";
import { replace } from "../../../support/replace.ts";

test("only a link named ..data marks a Kubernetes volume", async () => {
  const directory = directoryWith({ "plain/..data": "1", "plain/..b": "2", "volume/..2030/.key": "3" });
  fs.symlinkSync("..2030", `${directory}/volume/..data`);
  fs.symlinkSync("..data/.key", `${directory}/volume/.key`);
  expect((await listDirectory(directory)).files.map(({ znode }) => znode).sort()).toEqual([
    "/plain/..b",
    "/plain/..data",
    "/volume/.key",
  ]);
});

test.each([".", "..", "../.."])("a link to %s is rejected where it is", async (target) => {
  const directory = directoryWith({ "a/b": null });
  fs.symlinkSync(target, `${directory}/a/b/link`);
  await expect(listDirectory(directory)).rejects.toThrow(
    `${directory}/a/b/link is a symbolic link to a folder that contains it`,
  );
});

test("a folder cannot be the data of its parent", async () => {
  await expect(listDirectory(directoryWith({ "zknode.data/a": "" }))).rejects.toThrow(
    "is not a regular file",
  );
});

test.each([
  [false, { dataLength: 3 }, ["empty", "full"]],
  [true, { dataLength: 3 }, []],
  [true, { dataLength: 0 }, ["full"]],
  [true, { dataLength: 0, isEmptyParent: true }, ["empty", "full"]],
] as const)("with pruning %s, a znode with %j already matches %j", async (prunes, stored, expected) => {
  const listing = await listDirectory(
    directoryWith({ "empty/inner": null, "full/a": "", "own/zknode.data": "x", file: "" }),
  );
  const { settings } = await readDirectory(listing, "/r", prunes);
  expect(
    ["empty", "full", "own", "file"].filter((name) =>
      settings!.acceptsData!(`/r/${name}`, { version: 0, hasSameData: false, acl: [], ...stored }),
    ),
  ).toEqual(expected);
  expect([listing.emptyFolders, settings!.files]).toEqual([
    new Set(["/empty", "/empty/inner"]),
    new Set(["/r/full/a", "/r/file"]),
  ]);
});

test("each nested repository is asked for its ignored files, and must answer if it has a .gitignore", async () => {
  const directory = directoryWith({
    ".gitignore": "",
    key: "",
    "a/.git": "",
    "a/.gitignore": "",
    "b/.git": null,
    "b/key": "",
    "c/.git": null,
  });
  replace(
    childProcess,
    "execFile",
    (_git: string, args: string[], _options: object, done: (...result: unknown[]) => void) =>
      args.includes(`${directory}/b`) ? done(null, { stdout: "gone\0key\0" }) : done(new Error("failed")),
  );
  const check = async () => rejectIgnoredFiles(await listDirectory(directory), {});
  await expect(check()).rejects.toThrow(`ignored files of ${directory}/a,`);
  fs.rmSync(`${directory}/a/.gitignore`);
  await expect(check()).rejects.toThrow(`Git ignores ${directory}/b/key,`);
});
