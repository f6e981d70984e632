import { execFileSync } from "node:child_process";
import { symlinkSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { importSubtree } from "../../../src/actions/import/import-subtree.ts";
import { formatAcl } from "../../../src/client/index.ts";
import { directoryWith, type Files, filesIn, replacePauses } from "../../support/cli/directories.ts";
import { testImportGuarantees } from "../../support/cli/import-guarantees.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { actionWorld, intercept, NEVER_ABORTED } from "../../support/clients/action-world.ts";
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

testImportGuarantees(() => ({ address: world.server.connectString, zk: world.zk, hasUndo: true }));

test.each([1, 600_000])(
  "one undo reverts an import of files with %i bytes, and nothing else",
  async (bytes) => {
    const root = await world.plant("/a", "/old", "/old/x");
    const data = "x".repeat(bytes);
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
  const root = await world.plant("/a", "/a/b");
  const dir = directoryWith({ new: "" });
  expect(await menagerie("import", dir, "/", ...SYNC)).toMatchObject(failure("pruning /"));
  expect(await menagerie("import", dir, root, "--prune")).toMatchObject(failure("--yes"));
  await world.protect(`${root}/a`, "r");
  expect(await menagerie("import", dir, root, ...SYNC)).toMatchObject(failure("does not let you delete"));
  await world.protect(`${root}/a`, "d");
  expect(await menagerie("import", dir, root, ...SYNC)).toMatchObject(failure("may not read"));
  expect(await world.size(root)).toBe(3);
});

test("a folder clears the data of its znode only when pruning, and .git is left out", async () => {
  const root = await world.plant("/a");
  const dir = directoryWith({ "a/x": "1", "a/.git": "", ".git/HEAD": "" });
  await menagerie("import", dir, root, "--overwrite");
  expect([await filesAt(root), await world.size(root)]).toEqual([{ "a/x": "1", "a/zknode.data": "/a" }, 3]);
  await menagerie("import", dir, root, ...SYNC);
  expect(await filesAt(root)).toEqual({ "a/x": "1" });
});

test("new files get the ACL of their folder", async () => {
  const root = await world.plant();
  const dir = directoryWith({ "a/x": "1" });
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
  ["large", 2 ** 21, "bytes, but jute.maxbuffer"],
  ["huge", 2 ** 30, "more than 256 MiB"],
])("the file %j of %i bytes stops the import", async (name, bytes, message) => {
  const root = await world.plant();
  const dir = directoryWith({ a: "1", [name]: "" });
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
  [exportOf({ counter: 9, acl: ["world:anyone:r"] }), 1, "could not be raised"],
  ['{"/a":{"content":""}}', 0, "records no sequence counters"],
])("the import of %j exits with %i, and says %j", async (text, code, message) => {
  const file = join(directoryWith({ file: text }), "file");
  expect(await menagerie("import", file, `${await world.plant()}/new`)).toMatchObject({
    code,
    err: expect.stringContaining(message),
  });
});

test.each(["/a", "/theirs"])(
  "an import fails if another client writes %s during its writes",
  async (name) => {
    const root = await world.plant("/a");
    const client = intercept(world.zk, "create", () => world.ann.put(root + name, "theirs"));
    const znodes = ["/a", "/b"].map((path) => ({ path, data: path }));
    const options = { root, prunes: true, dryRun: false, signal: NEVER_ABORTED, onWarning() {} };
    await expect(
      importSubtree(client, { root, znodes }, { ...options, existing: "overwrite" }),
    ).rejects.toMatchObject({
      cause: { paths: [root + name] },
    });
  },
);

test.each<Files>([{ sub: null }, { "sub/.git": "" }, { "sub/deep": null }, { "sub/x": null }])(
  "the empty folder %j prunes only after a confirmation at the terminal",
  async (files) => {
    const root = await world.plant("/sub", "/sub/x");
    const dir = directoryWith({ a: "1", ...files });
    await world.zk.set(`${root}/sub`, null);
    replacePauses();
    expect(await menagerie("import", dir, root, ...SYNC)).toMatchObject(failure("there is no file in"));
    expect(await filesAt(root)).toEqual({ "sub/x": "/sub/x" });
    const args = ["import", dir, root, "--overwrite", "--prune", "--server", world.server.connectString];
    for (const answer of "ny")
      await runMenagerie(args, { prompt: async () => async () => answer }).then(({ code }) =>
        expect(code).toBe(answer === "y" ? 0 : 1),
      );
    expect((await filesAt(root))["sub/x"]).toBeFalsy();
  },
);

test.each([0, 600_000])("a file of %i bytes replaces an exported folder", async (bytes) => {
  const root = await world.plant("/a", "/a/x");
  const dir = directoryWith();
  const data = "x".repeat(bytes);
  await world.zk.set(`${root}/a`, "");
  replacePauses();
  await menagerie("export", root, "--dir", dir);
  await menagerie("import", directoryWith({ a: data, b: data }), root, ...SYNC);
  await menagerie("export", root, "--dir", dir);
  expect(filesIn(dir)).toEqual({ a: data, b: data });
});

test("a mounted ConfigMap is imported once, and other names may begin with two dots", async () => {
  const root = await world.plant();
  const dir = directoryWith({ "map/..2026_01/key": "1", "..plain": "2" });
  symlinkSync("..2026_01", join(dir, "map/..data"));
  symlinkSync("..data/key", join(dir, "map/key"));
  await menagerie("import", dir, root);
  expect(await filesAt(root)).toEqual({ "map/key": "1", "..plain": "2" });
});

test("an import refuses files that Git ignores, unless they are tracked", async () => {
  const dir = directoryWith({
    ".gitignore": "*.env\n",
    "conf/.env": "",
    "conf/tracked.env": "",
    "conf/a": "",
  });
  for (const args of [["init"], ["add", "-f", "conf/tracked.env"]])
    execFileSync("git", args, { cwd: dir, stdio: "ignore" });
  expect(await menagerie("import", join(dir, "conf"), "/ignored")).toMatchObject({
    code: 1,
    err: expect.stringContaining(`Nothing was imported: Git ignores ${dir}/conf/.env, which`),
  });
  expect(await world.zk.exists("/ignored")).toBeNull();
});

test("a counter that is going to be raised is a difference", async () => {
  const root = await world.plant();
  const dir = directoryWith({ file: exportOf({ data: "", counter: 500 }) });
  const run = (...flags: string[]) => menagerie("import", join(dir, "file"), root, ...flags);
  const err = expect.stringContaining("raises the sequence counter");
  expect(await run("--dry-run", "--exit-code")).toMatchObject({ code: 3, err });
  expect(await run()).toMatchObject({ code: 0, err });
  expect(await run("--dry-run", "--exit-code")).toMatchObject({ code: 0, err: "" });
});

test.each([
  ["/secret", [], true],
  ["/secret", ["--acl", "auth::cdrwa"], false],
  ["", [], false],
])(
  "with a restricted ROOT%s and %j, renaming a file is refused: %s",
  async (restricted, flags, isRefused) => {
    const root = await world.plant("/secret");
    const login = ["--auth", "ann:s3cr3t"];
    await menagerie("acl", "set", "-R", root + restricted, "auth::cdrwa", ...login);
    const { code, err } = await menagerie(
      "import",
      directoryWith({ renamed: "x" }),
      root,
      "--prune",
      "--dry-run",
      ...flags,
      ...login,
    );
    expect(code).toBe(isRefused ? 1 : 0);
    const reason = `${root}/renamed would be open to more clients than the deleted ${root}/secret`;
    expect(err.includes(reason)).toBe(isRefused);
  },
);

test("renaming a file that a rule hides is refused", async () => {
  await using server = await startWithDashboard();
  const variables = { MENAGERIE_SERVER: server.address };
  await runMenagerie(["init-admin", "root"], { variables, readInput: async () => Buffer.from("s3cr3t\n") });
  const asAdmin = (...args: string[]) => runMenagerie([...args, "--auth", "root:s3cr3t"], { variables });
  await asAdmin("import", directoryWith({ secret: "x" }), "/site");
  await asAdmin("rule", "add", "subtree /site/secret block");
  const { err } = await asAdmin("import", directoryWith({ renamed: "x" }), "/site", ...SYNC);
  expect(err).toContain(
    "/site/renamed would be open to more clients than the deleted /site/secret, which rule 0 restricts",
  );
  expect((await asAdmin("ls", "-1", "/site")).out).toBe("secret\n");
});
