// The names, modes and counts of the files that stand for znodes.

import fs from "node:fs";
import { expect, test } from "vitest";
import { DirectoryWriter } from "../../../../src/cli/directory/directory-writer.ts";
import { nameIssue } from "../../../../src/cli/directory/file-names.ts";
import { StateFolder } from "../../../../src/cli/directory/state-folder.ts";
import { directoryWith, replacePauses } from "../../../support/cli/directories.ts";
import { fakeChildren } from "../../../support/cli/fake-system.ts";
import { runMenagerie } from "../../../support/cli/run-menagerie.ts";
import { actionWorld } from "../../../support/clients/action-world.ts";
import { replace } from "../../../support/replace.ts";

const world = actionWorld();
const run = (...args: string[]) => runMenagerie([...args, "--server", world.server.connectString]);
const RULES = { isWindows: false, ignoresCase: true, ignoresNormalization: true, pathBytesMax: 1000 };

test("a name may have 255 bytes, and only the exact form of a temporary one is reserved", () => {
  const staged = `.menagerie-export-${"0".repeat(36)}`;
  expect(
    ["a".repeat(255), `${staged}.txt`, staged.slice(0, -1)].filter((name) => nameIssue(name, RULES)),
  ).toEqual([]);
  expect(["é".repeat(128), staged, ".G\u200ci\u200ct"].filter((name) => !nameIssue(name, RULES))).toEqual([]);
});

test("one unreadable znode fails an export, which keeps its parent a folder and releases the directory", async () => {
  const root = await world.plant("/a", "/a/b");
  await world.zk.set(`${root}/a`, "x");
  await world.protect(`${root}/a/b`, "c");
  const dir = directoryWith();
  expect(await run("export", root, "--dir", dir)).toMatchObject({
    code: 1,
    err: expect.stringContaining("descendants: 1 znode."),
  });
  expect([fs.readdirSync(`${dir}/a`), fs.readdirSync(`${dir}/.menagerie-export`)]).toEqual([
    ["zknode.data"],
    ["manifest.json"],
  ]);
});

test("files that were edited or removed do not count as deleted", async () => {
  replacePauses();
  const root = await world.plant(...[..."abcdefghijkl"].map((name) => `/${name}`));
  const dir = directoryWith();
  await run("export", root, "--dir", dir);
  fs.writeFileSync(`${dir}/a`, "edited");
  fs.rmSync(`${dir}/b`);
  for (const name of "abc") await world.zk.delete(`${root}/${name}`);
  expect((await run("export", root, "--dir", dir)).out).toContain("0 written, 1 deleted");
});

test("the state and a restricted folder are private from their creation", async () => {
  const state = new StateFolder(directoryWith(), "/");
  await state.create();
  const writer = new DirectoryWriter(state, RULES, await state.readManifest(RULES), { onWarning() {} });
  replace(fs.promises, "chmod", async () => {});
  await writer.update(
    {
      entries: new Map([["/a", { data: null, isPublic: false, isEphemeral: false, isPlaceholder: true }]]),
      retained: [],
      kept: new Set(),
      omissions: [],
    },
    true,
  );
  expect([state.path, `${state.directory}/a`].map((path) => fs.statSync(path).mode & 0o777)).toEqual([
    0o700, 0o700,
  ]);
});

test("a manifest is dated by its last write", async () => {
  const state = new StateFolder(directoryWith(), "/");
  await state.create();
  await state.writeManifest(await state.readManifest(RULES));
  fs.utimesSync(`${state.path}/manifest.json`, 5, 7);
  expect((await state.readManifest(RULES)).writtenAtMs).toBe(7000);
});

test("a directory without files can be imported, but prunes nothing", async () => {
  const args = ["import", directoryWith({ a: null }), await world.plant()];
  expect([(await run(...args)).code, (await run(...args, "--prune", "--yes")).code]).toEqual([0, 1]);
});

test.each([
  ["", 0],
  ["x", 1],
])("an empty folder that replaces the data %j exits with %i", async (data, code) => {
  const root = await world.plant("/a");
  await world.zk.set(`${root}/a`, data);
  expect(
    (await run("import", directoryWith({ a: null, b: "1" }), root, "--prune", "--overwrite", "--yes")).code,
  ).toBe(code);
});

test("the editor's file keeps the extension of a long name", async () => {
  const name = `/${"a".repeat(300)}.json`;
  const { child } = fakeChildren();
  const result = run("edit", (await world.plant(name)) + name);
  const editor = await child();
  editor.exit(0);
  expect([(await result).code, editor.command.at(-1)]).toEqual([0, expect.stringMatching(/a\.json$/)]);
});
