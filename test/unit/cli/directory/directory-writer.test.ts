import { chmodSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { DirectoryWriter } from "../../../../src/cli/directory/directory-writer.ts";
import { type FileLayout, fileLayout } from "../../../../src/cli/directory/file-layout.ts";
import { isNewTree, treeIdentity, withLostFiles } from "../../../../src/cli/directory/lost-tree.ts";
import type { Manifest } from "../../../../src/cli/directory/manifest.ts";
import { StateFolder } from "../../../../src/cli/directory/state-folder.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { directoryWith, type Files, filesIn } from "../../../support/cli/directories.ts";
import { statWith } from "../../../support/clients/replies.ts";

function layoutOf(files: Files, isEphemeral = false): FileLayout {
  const entries = Object.entries(files).map(
    ([path, text]) =>
      [
        `/${path}`,
        { data: text === null ? null : Buffer.from(text), isPublic: true, isEphemeral, isPlaceholder: !text },
      ] as const,
  );
  return { entries: new Map(entries), retained: [], kept: new Set(), omissions: [] };
}

async function exported(files: Files) {
  const directory = directoryWith();
  const state = new StateFolder(directory, "/app");
  await state.create();
  const rules = await state.prepare();
  const manifest = () => state.readManifest(rules);
  const restart = async () => new DirectoryWriter(state, rules, await manifest(), { onWarning() {} });
  const writer = await restart();
  await writer.update(layoutOf(files), true);
  return { directory, state, writer, manifest, restart };
}

test.each<[number, string, Files]>([
  [1, "the same update", { a: "2", b: "2" }],
  [1, "a deletion", {}],
  [2, "a return to the old value", { a: "1" }],
  [2, "a deletion", {}],
])("a failure at write %i of the manifest can be followed by %s", async (failing, _, files) => {
  for (const restarts of [false, true]) {
    const { directory, state, writer, restart } = await exported({ a: "1" });
    const write = state.writeManifest.bind(state);
    let writes = 0;
    vi.spyOn(state, "writeManifest").mockImplementation((manifest) =>
      ++writes === failing ? Promise.reject(new Error("full")) : write(manifest),
    );
    await expect(writer.update(layoutOf({ a: "2", b: "2" }), false)).rejects.toThrow("full");
    expect(filesIn(directory)).toEqual(failing === 1 ? { a: "1" } : { a: "2", b: "2" });
    await (restarts ? await restart() : writer).update(layoutOf(files), true);
    expect(filesIn(directory)).toEqual(files);
  }
});

test("a user's file stays with all its ancestors, even if the export once wrote the same content there", async () => {
  const folders = { a: null, "a/b": null, "a/own": "1" };
  const { directory, writer } = await exported({ ...folders, "a/b/deleted": "1", changed: "1" });
  await writer.update(layoutOf({ ...folders, changed: "2" }), false);
  for (const path of ["a/b/deleted", "changed"]) writeFileSync(join(directory, path), "1");
  await writer.update(layoutOf({}), false);
  expect(filesIn(directory)).toEqual({ "a/b/deleted": "1", changed: "1" });
});

test("each unreadable subtree keeps its files at any depth, but not those of a similar name", async () => {
  const { directory, writer } = await exported({ a: null, "a/b": null, "a/b/c": "1", ab: "2", z: "3" });
  await writer.update({ ...layoutOf({}), retained: ["/a", "/z"] }, false);
  expect(filesIn(directory)).toEqual({ "a/b/c": "1", z: "3" });
});

test("the manifest follows a znode that changes between persistent and ephemeral with the same data", async () => {
  const { writer, manifest } = await exported({ a: "1" });
  for (const isEphemeral of [true, false]) {
    await writer.update(layoutOf({ a: "1" }, isEphemeral), false);
    expect((await manifest()).ephemerals.has("/a")).toBe(isEphemeral);
  }
});

test("a lost file keeps all its ancestors, and a placeholder replaces only an empty one", async () => {
  const { directory, writer } = await exported({
    a: null,
    "a/b": null,
    "a/b/c": "1",
    back: "1",
    empty: "",
    file: "1",
    full: "1",
  });
  const rebuilt = layoutOf({
    a: "",
    back: "2",
    empty: "",
    file: null,
    "file/x": null,
    "file/x/y": "2",
    full: "",
  });
  const layout = withLostFiles(rebuilt, ["/back", "/a/b/c", "/empty", "/file", "/full"], writer);
  expect([...layout.kept].sort()).toEqual(["/a", "/a/b", "/a/b/c", "/file", "/full"]);
  await writer.update(layout, false);
  expect(filesIn(directory)).toEqual({ "a/b/c": "1", back: "2", empty: "", file: "1", full: "1" });
});

test("a tree is new only if none of its znodes has a recorded zxid and time", () => {
  const old = [2, 100] as const;
  const recreated = [2, 900] as const;
  const empty: Manifest = { root: "/", entries: new Map(), ephemerals: new Set(), writtenAtMs: 500 };
  for (const tree of [[[1, 50], old], undefined] as const) {
    const manifest = { ...empty, tree };
    expect([isNewTree(manifest, [recreated, old]), isNewTree(manifest, [recreated])]).toEqual([false, true]);
  }
  expect(isNewTree({ ...empty, tree: [] }, [old])).toBe(false);
});

test("an ephemeral that replaces a folder is recorded as one", async () => {
  const { writer, manifest } = await exported({ a: null, "a/b": "1" });
  await writer.update(layoutOf({ a: "2" }, true), false);
  expect((await manifest()).ephemerals).toEqual(new Set(["/a"]));
});

test("a folder whose creation was interrupted is not obsolete", async () => {
  const { writer, state, restart } = await exported({});
  const write = state.writeManifest.bind(state);
  vi.spyOn(state, "writeManifest").mockImplementationOnce(write).mockRejectedValueOnce(new Error("full"));
  const layout = layoutOf({ a: null, "a/b": "1" });
  await expect(writer.update(layout, false)).rejects.toThrow("full");
  expect((await restart()).obsoletePaths(layout)).toEqual([]);
});

test("a folder is filled after its change into a file was interrupted", async () => {
  const { writer, state, directory } = await exported({ a: null });
  vi.spyOn(state, "writeManifest").mockRejectedValueOnce(new Error("full"));
  await expect(writer.update(layoutOf({ a: "1" }), false)).rejects.toThrow("full");
  await writer.update(layoutOf({ a: null, "a/b": "2" }), true);
  expect(filesIn(directory)).toEqual({ "a/b": "2" });
});

test.each([
  [0o1755, 0o1700],
  [0o750, 0o750],
])("a folder that becomes private goes from mode %i to %i", async (before, after) => {
  const { writer, directory } = await exported({ a: null });
  chmodSync(join(directory, "a"), before);
  const layout = layoutOf({ a: null });
  await writer.update(
    { ...layout, entries: new Map([["/a", { ...layout.entries.get("/a")!, isPublic: false }]]) },
    false,
  );
  expect(statSync(join(directory, "a")).mode & 0o7777).toBe(after);
});

test("the state folder drops only temporary files, and counts its path in bytes", async () => {
  const root = directoryWith({
    "e/.menagerie-export/tmp-a\u00e9": null,
    "e/.menagerie-export/lock": "",
    "€/.menagerie-export": null,
  });
  const [plain, wide] = await Promise.all(
    ["e", "€"].map((name) => new StateFolder(join(root, name), "/").prepare()),
  );
  expect([plain!.pathBytesMax - wide!.pathBytesMax, readdirSync(`${root}/e/.menagerie-export`)]).toEqual([
    2,
    ["lock"],
  ]);
});

/** The first znode is the server's root, and `/e` is ephemeral. */
const mirrored = (...paths: string[]) =>
  new Map(
    paths.map((path, at) => [
      path,
      {
        data: Buffer.from("x"),
        isPublic: false,
        stat: statWith({ czxid: at, ctime: at, ephemeralOwner: new Int64(0, Number(path === "/e")) }),
      },
    ]),
  );

test("only persistent children identify the server's root", () => {
  expect(treeIdentity("/", mirrored("/", "/a", "/a/b", "/e", "/f"))).toEqual([
    [1, 1],
    [4, 4],
  ]);
});

test.each([
  [13, []],
  [14, ["/a", "/a/zknode.data", "/a/b"]],
])("with paths of %i bytes, a parent needs room for its data file", (pathBytesMax, paths) => {
  const { entries } = fileLayout(
    "/",
    { znodes: mirrored("/", "/a", "/a/b"), unreadable: new Set() },
    { isWindows: false, ignoresCase: false, ignoresNormalization: false, pathBytesMax },
    () => false,
    () => undefined,
  );
  expect([...entries.keys()]).toEqual(["/zknode.data", ...paths]);
});

test("a file's mode follows its data into a folder and back", async () => {
  const { writer, directory } = await exported({ a: "1" });
  chmodSync(join(directory, "a"), 0o750);
  for (const files of [{ a: null, "a/zknode.data": "1" }, { a: "2" }] as Files[]) {
    await writer.update(layoutOf(files), false);
    expect(statSync(join(directory, Object.keys(files).at(-1)!)).mode & 0o777).toBe(0o750);
  }
});

test("the temporary file of a killed process does not keep an obsolete folder", async () => {
  const { writer, directory } = await exported({ a: null });
  writeFileSync(join(directory, "a", `.menagerie-export-${"0".repeat(36)}`), "");
  await writer.update(layoutOf({}), true);
  expect(filesIn(directory)).toEqual({});
});
