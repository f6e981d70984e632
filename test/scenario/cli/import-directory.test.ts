import { symlinkSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { formatAcl } from "../../../src/client/index.ts";
import { directoryWith, type Files, filesIn, replacePauses } from "../../support/cli/directories.ts";
import { testImportGuarantees } from "../../support/cli/import-guarantees.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { actionWorld } from "../../support/clients/action-world.ts";
import { startWithDashboard } from "../../support/dashboard/in-process.ts";

const world = actionWorld();
const SYNC = ["--overwrite", "--prune", "--yes"];
const menagerie = (...args: string[]) =>
  runMenagerie(args, { variables: { MENAGERIE_SERVER: world.server.connectString } });
const failure = (text: string) => ({ code: 1, err: expect.stringContaining(text) });

async function filesAt(root: string): Promise<Files> {
  const dir = directoryWith();
  await menagerie("export", root, "--dir", dir);
  return filesIn(dir);
}

testImportGuarantees(() => ({ address: world.server.connectString, zk: world.zk }));

test.each([1, 600_000])(
  "one undo reverts an import of files with %i bytes, and nothing else",
  async (bytes) => {
    const [root, data] = [await world.plant("/a", "/old", "/old/x"), "x".repeat(bytes)];
    const before = await filesAt(root);
    replacePauses();
    const { out } = await menagerie(
      "import",
      directoryWith({ a: data, "new/n-0000000009": data }),
      root,
      ...SYNC,
    );
    await world.zk.create(`${root}/later`, { data: "theirs" });
    expect((await menagerie(...out.match(/undo .*/)![0].split(" "), "--yes")).code).toBe(0);
    expect(await filesAt(root)).toEqual({ ...before, later: "theirs" });
  },
);

test("that undo also deletes the ancestors that the import has created", async () => {
  const root = await world.plant();
  const { undo } = JSON.parse(
    (await menagerie("import", directoryWith({ a: "" }), `${root}/x/y`, "--json")).out,
  );
  await menagerie(...undo.split(" ").slice(1), "--yes");
  expect(await world.size(root)).toBe(1);
});

test("an import that exceeds only the server's limit for one multi still succeeds", async () => {
  await using server = await startWithDashboard({ "jute.maxbuffer": "200000" });
  const dir = directoryWith({ a: "x".repeat(120_000), b: "x".repeat(120_000) });
  expect((await menagerie("import", dir, "/app", "--server", server.address)).out).toMatch(
    /not atomic.*3 created/s,
  );
});

test.each<Files>([{}, { ".git/HEAD": "x" }, { folder: null }])(
  "pruning rejects the empty source %j",
  async (files) => {
    const root = await world.plant("/a");
    expect(await menagerie("import", directoryWith(files), root, ...SYNC)).toMatchObject(
      failure("source is empty"),
    );
    expect(await filesAt(root)).toEqual({ a: "/a" });
  },
);

test("pruning writes nothing at /, without a confirmation, or without a permission", async () => {
  const [root, dir] = [await world.plant("/a", "/a/b"), directoryWith({ new: "" })];
  expect(await menagerie("import", dir, "/", ...SYNC)).toMatchObject(failure("pruning /"));
  expect(await menagerie("import", dir, root, "--prune")).toMatchObject(failure("--yes"));
  await world.protect(`${root}/a`, "r");
  expect(await menagerie("import", dir, root, ...SYNC)).toMatchObject(failure("does not let you delete"));
  await world.protect(`${root}/a`, "d");
  expect(await menagerie("import", dir, root, ...SYNC)).toMatchObject(failure("may not read"));
  expect(await world.size(root)).toBe(3);
});

test("a folder clears the data of its znode only when pruning, and .git is left out", async () => {
  const [root, dir] = [await world.plant("/a"), directoryWith({ "a/x": "1", "a/.git": "", ".git/HEAD": "" })];
  await menagerie("import", dir, root, "--overwrite");
  expect([await filesAt(root), await world.size(root)]).toEqual([{ "a/x": "1", "a/zknode.data": "/a" }, 3]);
  await menagerie("import", dir, root, ...SYNC);
  expect(await filesAt(root)).toEqual({ "a/x": "1" });
});

test("new files get the ACL of their folder", async () => {
  const [root, dir] = [await world.plant(), directoryWith({ "a/x": "1" })];
  await world.protect(root, "cr");
  expect(await menagerie("import", dir, root)).toMatchObject(failure("Specify an ACL"));
  await menagerie("import", dir, root, "--auth", "ann:s3cr3t");
  expect(formatAcl((await world.ann.getAcl(`${root}/a/x`)).acl)).toBe(
    formatAcl((await world.ann.getAcl(root)).acl),
  );
});

test.each([
  ["a", undefined],
  ["../outside", "which is not imported"],
  [".git/config", "which is not imported"],
  [".", "a folder that contains it"],
  ["missing", "cannot be read"],
])("a symbolic link to %s", async (target, message) => {
  const root = await world.plant();
  const dir = join(directoryWith({ "in/a": "1", "in/.git/config": "", outside: "" }), "in");
  symlinkSync(target, join(dir, "link"));
  expect(await menagerie("import", dir, root)).toMatchObject(message ? failure(message) : { code: 0 });
  expect(await filesAt(root)).toEqual(message ? {} : { a: "1", link: "1" });
});

test.each([
  ["a\nb", 0, "no znode can have"],
  ["\u{1f600}", 0, "no znode can have"],
  ["large", 2 ** 21, "jute.maxbuffer"],
  ["huge", 2 ** 30, "more than 256 MiB"],
])("the file %j of %i bytes stops the import", async (name, bytes, message) => {
  const [root, dir] = [await world.plant(), directoryWith({ a: "1", [name]: "" })];
  truncateSync(join(dir, name), bytes);
  expect([await menagerie("import", dir, root), await world.size(root)]).toMatchObject([failure(message), 1]);
});

const exportOf = (znode: object) =>
  JSON.stringify({ format: "menagerie-znodes/1", root: "/", znodes: [{ path: "", data: null, ...znode }] });

test.each([
  ["/path=key=value", 1, "accepted formats"],
  ["[section]\nkey=value", 1, "accepted formats"],
  ["ZKSN\0\0\0\x02\xff", 1, "accepted formats"],
  ['{"/a":"text"}', 1, "accepted formats"],
  [exportOf({ counter: -1 }), 1, "counter must be"],
  [exportOf({ counter: 9, acl: ["world:anyone:r"] }), 0, "could not be raised"],
  ['{"/a":{"content":""}}', 0, "records no sequence counters"],
])("the import of %j exits with %i, and says %j", async (text, code, message) => {
  const file = join(directoryWith({ file: text }), "file");
  expect(await menagerie("import", file, `${await world.plant()}/new`)).toMatchObject({
    code,
    err: expect.stringContaining(message),
  });
});
