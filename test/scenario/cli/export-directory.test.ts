import fs, {
  chmodSync,
  chownSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { addRule } from "../../../src/actions/rules.ts";
import { performance } from "../../../src/base/real-time.ts";
import { DirectoryExport } from "../../../src/cli/directory/directory-export.ts";
import { StateFolder } from "../../../src/cli/directory/state-folder.ts";
import { CREATOR_ACL, op } from "../../../src/client/index.ts";
import { PendingCalls } from "../../../src/client/machine/pending-calls.ts";
import { startTestServer } from "../../../src/testing/index.ts";
import { directoryWith, filesIn, replacePauses } from "../../support/cli/directories.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { actionWorld, LOST, NEVER_ABORTED } from "../../support/clients/action-world.ts";
import { RunningProgram } from "../../support/processes/running-program.ts";
import { inFullTier } from "../../support/suites/tiers.ts";

const world = actionWorld();
const menagerie = (...args: string[]) =>
  runMenagerie(args, { variables: { MENAGERIE_SERVER: world.server.connectString } });
const start = (args: string[], address = world.server.connectString) =>
  new RunningProgram([process.execPath, "dist/bin/menagerie.js", ...args], {
    env: { PATH: process.env.PATH, MENAGERIE_SERVER: address },
  });
const modeOf = (dir: string, path: string): string => (statSync(join(dir, path)).mode & 0o777).toString(8);

/** Opens an export, and makes its first update. */
async function exported(root: string, { dir = directoryWith(), client = world.zk } = {}) {
  replacePauses();
  const umask = process.umask(0o022);
  onTestFinished(() => void process.umask(umask));
  const state = new StateFolder(dir, root);
  const warnings = [] as string[];
  await state.create();
  const exporter = await DirectoryExport.open(client, root, state, {
    signal: NEVER_ABORTED,
    onWarning: (text) => warnings.push(text),
  });
  return {
    dir,
    state,
    warnings,
    exporter,
    first: await exporter.updateCompletely(),
    update: () => exporter.updateCompletely(),
  };
}

test("a directory comes back byte for byte", async () => {
  const bytes = String.fromCharCode(...Array(256).keys());
  const files = {
    binary: bytes,
    bom: "\xef\xbb\xbfa\r\n",
    empty: "",
    folder: null,
    "zknode.data": "root",
    "a/zknode.data": "parent",
    "a/$(x) `y`;\\é": "z",
    ".hidden": "h",
  };
  const root = await world.plant();
  const dir = join(directoryWith(), "new");
  await menagerie("import", directoryWith(files), root, "--overwrite");
  expect(await menagerie("export", root, "--dir", dir)).toMatchObject({ code: 0, err: "" });
  expect(filesIn(dir)).toEqual(files);
  expect((await menagerie("export", root, "--dir", dir)).out).toContain("0 written, 0 deleted");
  expect((await menagerie("import", dir, root, "--prune", "--dry-run", "--exit-code")).code).toBe(0);
});

test("an export names what it leaves out, and fails", async () => {
  const root = await world.plant("/a", "/.git", "/secret", "/gone", "/n-0000000000");
  const dir = directoryWith();
  await world.protect(`${root}/secret`, "c");
  await world.zk.delete(`${root}/gone`);
  const { code, err } = await menagerie("export", root, "--dir", dir);
  expect([code, filesIn(dir)]).toEqual([1, { a: "/a", "n-0000000000": "/n-0000000000" }]);
  expect(err).toMatch(/\.git is not exported.*secret is not exported.*sequence counter/s);
});

test("an open file keeps its old content, and an equal value is no change", async () => {
  const root = await world.plant("/a");
  const { dir, update } = await exported(root);
  const reader = await open(join(dir, "a"));
  onTestFinished(() => reader.close());
  await world.ann.set(`${root}/a`, "new");
  expect(await update()).toEqual({ written: 1, deleted: 0 });
  expect([await reader.readFile("utf8"), filesIn(dir)]).toEqual(["/a", { a: "new" }]);
  await world.ann.set(`${root}/a`, "new");
  expect(await update()).toBeUndefined();
});

test("only what the export has written is deleted, also after a restart", async () => {
  const root = await world.plant("/own", "/edited", "/d", "/d/own", "/old", "/old/own");
  const { dir } = await exported(root, { dir: directoryWith({ foreign: "f", old: null }) });
  for (const path of ["edited", "d/foreign"]) writeFileSync(join(dir, path), "f");
  for (const name of ["own", "edited", "d", "old"]) await world.zk.deleteAll(`${root}/${name}`);
  const { warnings } = await exported(root, { dir });
  expect(filesIn(dir)).toEqual({ foreign: "f", edited: "f", "d/foreign": "f", old: null });
  expect(warnings).toEqual(
    ["edited is not deleted", "d is not deleted"].map((text) => expect.stringContaining(text)),
  );
});

test.each([1, 2, 3, 4])(
  "an update that stops at step %i of its manifest leaves nothing behind",
  async (step) => {
    const root = await world.plant("/a", "/b", "/b/x");
    const { dir, state, update } = await exported(root);
    await world.zk.multi([
      op.create(`${root}/a/x`, { data: "" }),
      op.delete(`${root}/b/x`),
      op.set(`${root}/b`, "file"),
      op.create(`${root}/c`, { data: "" }),
    ]);
    const write = state.writeManifest.bind(state);
    let steps = 0;
    state.writeManifest = async (manifest) => {
      if (++steps === step) throw LOST;
      await write(manifest);
      if (++steps === step) throw LOST;
    };
    await expect(update()).rejects.toBe(LOST);
    await world.zk.multi(["a/x", "b", "c"].map((name) => op.delete(`${root}/${name}`)));
    await world.zk.set(`${root}/a`, "/a");
    writeFileSync(join(dir, `.menagerie-export-${crypto.randomUUID()}`), "of a killed process");
    const { warnings } = await exported(root, { dir });
    expect(warnings).toEqual([]);
    expect([filesIn(dir), readdirSync(state.path)]).toEqual([{ a: "/a" }, ["manifest.json"]]);
  },
);

test.each(["d", "d/x"])(
  "a symbolic link at %s stops the whole update, and is never followed",
  async (link) => {
    const root = await world.plant("/a", "/d", "/d/x");
    const outside = directoryWith({ "d/x": "/d/x" });
    const { dir, update } = await exported(root);
    rmSync(join(dir, link), { recursive: true });
    symlinkSync(join(outside, link), join(dir, link));
    await world.zk.multi([op.set(`${root}/a`, "new"), op.set(`${root}/d/x`, "new")]);
    await expect(update()).rejects.toThrow(`${link} is a symbolic link`);
    expect(readFileSync(join(dir, "a"), "utf8")).toBe("/a");
    await world.zk.deleteAll(`${root}/d`);
    await update();
    expect([readFileSync(join(dir, "a"), "utf8"), filesIn(outside)]).toEqual(["new", { "d/x": "/d/x" }]);
  },
);

describe("the last files stay", () => {
  const FILES = { a: "/a", b: "/b", c: "/c" };

  test("if the root is deleted step by step, and until the operator accepts a new one", async () => {
    const root = await world.plant("/a", "/b", "/c");
    const { dir, state, update } = await exported(root);
    const rest = ["/b", "/c", ""];
    await world.zk.delete(`${root}/a`);
    replacePauses(() => rest.length > 0 && world.zk.delete(root + rest.shift()));
    await expect(update()).rejects.toThrow("does not exist");
    await world.zk.create(root);
    await world.zk.put(`${root}/a/lock`, "", { parents: true });
    await world.zk.create(`${root}/b`, { data: "" });
    await update();
    await world.zk.multi(["a/lock", "a", "b"].map((name) => op.delete(`${root}/${name}`)));
    expect(filesIn(dir)).toEqual(FILES);
    await world.zk.create(`${root}/new`, { data: "new" });
    await update();
    expect(await menagerie("export", root, "--dir", dir)).toMatchObject({
      code: 1,
      err: expect.stringContaining(state.lostList),
    });
    writeFileSync(state.lostList, "{");
    expect((await exported(root, { dir })).warnings[0]).toContain("is damaged");
    expect(filesIn(dir)).toEqual({ ...FILES, new: "new" });
    rmSync(state.lostList);
    await update();
    expect(filesIn(dir)).toEqual({ new: "new" });
  });

  test("during a recursive delete, while other changes and those of ephemerals arrive", async () => {
    const root = await world.plant("/a", "/b", "/c");
    for (const name of "xy") await world.zk.create(`${root}/${name}`, { data: "", mode: "ephemeral" });
    const { dir, exporter, update } = await exported(root);
    replacePauses(() => expect.unreachable());
    for (const name of "ax") await world.zk.delete(`${root}/${name}`);
    await world.zk.set(`${root}/b`, "new");
    await exporter.update();
    expect(filesIn(dir)).toEqual({ ...FILES, b: "new", y: "" });
    await world.zk.deleteAll(root);
    await expect(update()).rejects.toThrow("does not exist");
    expect(filesIn(dir)).toEqual({ ...FILES, b: "new" });
  });

  test.each(["/locks/job", "/status"])("during a recursive delete, while %s is created", async (path) => {
    const root = await world.plant("/a", "/b", "/c", "/d", "/e", "/locks", "/locks/job");
    const { dir, exporter } = await exported(root);
    for (const name of ["locks", ..."abcd"]) await world.zk.deleteAll(`${root}/${name}`);
    await exporter.update();
    await world.zk.put(root + path, "new", { parents: true });
    await world.zk.delete(`${root}/e`);
    await exporter.update();
    expect(filesIn(dir)).toMatchObject({ ...FILES, [path.slice(1)]: "new" });
  });

  test("if the export of / meets a rebuilt ensemble", async () => {
    const dir = directoryWith();
    for (const name of ["old", "new"]) {
      await using server = await startTestServer();
      const client = await server.connect();
      // The two znodes differ in their zxids, even if the clock has not advanced.
      if (name === "new") await client.set("/", "");
      await client.put(`/app/${name}`, name, { parents: true });
      await exported("/", { dir, client });
    }
    expect(filesIn(dir)).toEqual({ "app/old": "old", "app/new": "new" });
  });

  test("while the root may not be read", async () => {
    const root = await world.plant("/a", "/b", "/c");
    const { dir, update } = await exported(root);
    for (const path of [root, `${root}/a`]) await world.protect(path, "c");
    await world.ann.set(`${root}/a`, "without an event");
    await expect(update()).rejects.toMatchObject({ code: "NOAUTH" });
    expect(filesIn(dir)).toEqual(FILES);
    for (const path of [root, `${root}/a`]) await world.protect(path, "r");
    await update();
    expect(filesIn(dir)).toEqual({ ...FILES, a: "without an event" });
  });

  test("for a descendant that may not be read", async () => {
    const root = await world.plant("/a", "/b", "/c");
    const { dir } = await exported(root);
    await world.protect(`${root}/a`, "c");
    expect([(await exported(root, { dir })).warnings.length, filesIn(dir)]).toEqual([1, FILES]);
  });
});

test.each([null, "", "address"])(
  "replaced persistent znodes with the data %j do not pile up",
  async (data) => {
    const root = await world.plant("/0");
    const { dir, exporter } = await exported(root);
    for (const at of [1, 2]) {
      await world.zk.create(`${root}/${at}`, { data });
      await world.zk.delete(`${root}/${at - 1}`);
      await exporter.update();
      expect(filesIn(dir)).toEqual({ [at]: data });
    }
  },
);

test("files are private if their ACLs are, and the full check finds new ACLs and local edits", async () => {
  const root = await world.plant("/open", "/later", "/d", "/d/x");
  await world.ann.create(`${root}/secret`, { data: "x", acl: CREATOR_ACL });
  const { dir, update } = await exported(root, { client: world.ann });
  const modes = () =>
    ["open", "secret", "later", "d", "d/zknode.data"].map((path) => modeOf(dir, path)).join(" ");
  expect(modes()).toBe("644 600 644 755 644");
  for (const name of ["later", "d"]) await world.protect(`${root}/${name}`, "c");
  writeFileSync(join(dir, "open"), "edited");
  vi.spyOn(performance, "now").mockReturnValueOnce(performance.now() + 300_000);
  onTestFinished(() => void vi.restoreAllMocks());
  await update();
  expect([modes(), filesIn(dir).open]).toEqual(["644 600 600 700 600", "/open"]);
});

test("a value that follows a restriction of its ACL is never world-readable", async () => {
  const root = await world.plant("/a", "/d", "/d/x", "/replaced");
  const { dir, update } = await exported(root, { client: world.ann });
  const opens = vi.spyOn(fs, "open");
  const chmods = vi.spyOn(fs, "fchmodSync");
  onTestFinished(() => void vi.restoreAllMocks());
  for (const path of [`${root}/a`, `${root}/d`]) {
    await world.protect(path, "c");
    await world.ann.set(path, "secret");
  }
  const replaced = `${root}/replaced`;
  await world.ann.multi([op.delete(replaced), op.create(replaced, { data: "secret", acl: CREATOR_ACL })]);
  await update();
  for (const path of ["a", "d/zknode.data", "replaced"])
    expect([filesIn(dir)[path], modeOf(dir, path)]).toEqual(["secret", "600"]);
  const created = (opens.mock.calls as unknown[][]).flatMap(([, flags, mode]) =>
    flags === "wx" ? mode : [],
  );
  expect(new Set([...created, ...chmods.mock.calls.map(([, mode]) => mode)])).toEqual(new Set([0o600]));
});

test("a file is private if a rule restricts its readers", async () => {
  await using server = await startTestServer();
  const client = await server.connect({ auth: [{ scheme: "digest", auth: "ann:s3cr3t" }] });
  await client.setAcl("/", CREATOR_ACL);
  for (const name of ["open", "hidden"]) await client.put(`/app/${name}`, "x", { parents: true });
  const { dir, update } = await exported("/app", { client });
  await addRule(client, { rule: "subtree /app/hidden read=ip:127.0.0.1" });
  await update();
  expect([modeOf(dir, "open"), modeOf(dir, "hidden")]).toEqual(["644", "600"]);
});

test.each([300, ...inFullTier(10_000)])(
  "among %i files, a change takes a few requests",
  async (count) => {
    const root = await world.plant(...Array.from({ length: count }, (_, at) => `/n${at}`));
    const { first, update } = await exported(root);
    expect(first).toEqual({ written: count, deleted: 0 });
    const replies = vi.spyOn(PendingCalls.prototype, "replyReceived");
    onTestFinished(() => replies.mockRestore());
    const requests: number[] = [];
    for (const write of [op.set(`${root}/n1`, "x"), op.create(`${root}/new`), op.delete(`${root}/n2`)]) {
      await world.zk.multi([write]);
      replies.mockClear();
      expect(await update()).toBeDefined();
      requests.push(replies.mock.calls.length);
    }
    expect(requests).toEqual([3, 4, 5]);
  },
  120_000,
);

test.each([
  ["{", "is damaged"],
  ['{"format":"menagerie-directory/1","root":"/a","entries":[["/../x",["folder"]]]}', "is damaged"],
  ['{"format":"menagerie-directory/1","root":"/b","entries":[]}', "is an export of /b"],
])("the manifest %s is rejected", async (text, message) => {
  const dir = directoryWith({ ".menagerie-export/manifest.json": text });
  expect(await menagerie("export", "/a", "--dir", dir)).toMatchObject({
    code: 1,
    err: expect.stringContaining(message),
  });
});

test("an export as JSON rejects a command after --", async () => {
  const { code, out, err } = await menagerie("export", await world.plant(), "--", "out.json");
  expect([code, out, err]).toEqual([1, "", expect.stringContaining("needs --dir and --watch")]);
});

test("export --watch outlasts an outage and a failing command, and excludes a second export", async () => {
  await using server = await startTestServer();
  const zk = await server.connect();
  const dir = directoryWith({ local: "x" });
  await zk.put("/app/a", "first", { parents: true });
  await server.stop();
  const exporter = start(
    ["export", "/app", "--dir", dir, "--watch", "--", "sh", "-c", 'cd "$0/ready" && cat ../a', dir],
    server.connectString,
  );
  await exporter.prints(/No connection/);
  expect((await menagerie("export", "/app", "--dir", dir)).err).toContain(
    `in use by process ${exporter.child.pid}`,
  );
  await server.start();
  await exporter.prints(/sh failed with exit code/);
  mkdirSync(join(dir, "ready"));
  await exporter.prints(/first/);
  await server.stop();
  expect([await exporter.end("SIGTERM"), filesIn(dir)]).toEqual([0, { a: "first", local: "x", ready: null }]);
});

test("watch runs its command at the start and after a change, without a shell, and outlasts a hangup", async () => {
  const root = await world.plant();
  const watcher = start(["watch", root, "--", "echo", "$PATH;"]);
  await watcher.prints(/PATH/);
  watcher.child.kill("SIGHUP");
  await world.zk.create(`${root}/web1`, { mode: "ephemeral" });
  await watcher.prints(/PATH;\n.*\n/);
  expect([await watcher.end("SIGINT"), watcher.output]).toEqual([0, "$PATH;\n$PATH;\n"]);
});

test("a folder outlasts its last child, without drift and without a warning about its parent's counter", async () => {
  const root = await world.plant("/data", "/empty", "/pruned");
  await world.zk.multi([op.set(`${root}/empty`, ""), op.delete(`${root}/pruned`)]);
  const { dir, exporter, update } = await exported(root);
  for (const write of [op.create, op.delete]) {
    await world.zk.multi(["data", "empty"].map((name) => write(`${root}/${name}/x`)));
    await update();
  }
  expect(filesIn(dir)).toEqual({ "data/zknode.data": "/data", empty: null });
  expect(exporter.lostCounters).not.toContain(root);
  expect((await menagerie("import", dir, root, "--prune", "--dry-run", "--exit-code")).code).toBe(0);
});

test.runIf(process.getuid?.() === 0)(
  "a replaced file keeps its owner, and a new one gets its folder's group",
  async () => {
    const root = await world.plant("/a", "/d", "/d/x");
    const { dir, update } = await exported(root);
    for (const name of "ad") chownSync(join(dir, name), 4241, 4242);
    chmodSync(join(dir, "d"), 0o2750);
    const names = ["a", "d/new", "d/deep/new"];
    for (const name of names) await world.zk.put(`${root}/${name}`, "new", { parents: true });
    await update();
    expect(names.map((name) => statSync(join(dir, name)))).toMatchObject(
      [4241, 0, 0].map((uid) => ({ uid, gid: 4242 })),
    );
  },
);

test("a command that keeps changes from the directory is reported", async () => {
  const root = await world.plant("/a");
  const exporter = start(["export", root, "--dir", directoryWith(), "--watch", "--", "sleep", "600"]);
  await exporter.prints(/Exported/);
  await world.zk.set(`${root}/a`, "new");
  await exporter.prints(/changes are waiting, because sleep is still running/);
  expect(await exporter.end("SIGTERM")).toBe(0);
});
