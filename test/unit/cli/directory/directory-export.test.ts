import fs from "node:fs";
import { join } from "node:path";
import { beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { addRule, removeRules } from "../../../../src/actions/rules.ts";
import { performance } from "../../../../src/base/real-time.ts";
import { DirectoryExport } from "../../../../src/cli/directory/directory-export.ts";
import { StateFolder } from "../../../../src/cli/directory/state-folder.ts";
import { type Client, CREATOR_ACL, connect, OPEN_ACL, op } from "../../../../src/client/index.ts";
import { directoryWith, filesIn, replacePauses } from "../../../support/cli/directories.ts";
import {
  actionWorld,
  NEVER_ABORTED,
  once,
  withoutInspections,
} from "../../../support/clients/action-world.ts";
import { replace } from "../../../support/replace.ts";

const world = actionWorld();
const FULL_CHECK_MS = 300_000;

async function exported(root: string, client: Client = world.zk, directory = directoryWith()) {
  const state = new StateFolder(directory, root);
  await state.create();
  const warnings: string[] = [];
  const exporter = await DirectoryExport.open(client, root, state, {
    signal: NEVER_ABORTED,
    onWarning: (text) => warnings.push(text),
  });
  const update = () => client.sync("/").then(() => exporter.update());
  await update();
  const isPublic = (name: string) => (fs.statSync(join(directory, name)).mode & 0o004) !== 0;
  return { directory, state, exporter, warnings, update, isPublic, files: () => filesIn(directory) };
}

/** Makes the next update begin five minutes later. The server shares the clock, and must see no jump. */
async function later<T>(
  exporter: DirectoryExport,
  work: () => Promise<T>,
  sinceMs = performance.now(),
): Promise<T> {
  const update = exporter.update.bind(exporter);
  vi.spyOn(exporter, "update").mockImplementationOnce(() => {
    vi.mocked(performance.now).mockReturnValueOnce(sinceMs + FULL_CHECK_MS);
    return update();
  });
  return work();
}

// Time stands still, so that no held deletion is released on a slow machine.
beforeEach(() => {
  const nowMs = performance.now();
  replace(
    performance,
    "now",
    vi.fn(() => nowMs),
  );
  const umask = process.umask(0o022);
  return () => void process.umask(umask);
});

test("the periodic check repairs local edits and notices new ACLs", async () => {
  const root = await world.plant("/a", "/b", "/c");
  const { directory, exporter, update, files, isPublic } = await exported(root, world.ann);
  fs.writeFileSync(`${directory}/a`, "edited");
  fs.rmSync(`${directory}/b`);
  await world.ann.setAcl(`${root}/c`, CREATOR_ACL);
  expect(await update()).toBeUndefined();
  expect(await later(exporter, update)).toEqual({ written: 3, deleted: 0 });
  expect([files(), isPublic("c")]).toEqual([{ a: "/a", b: "/b", c: "/c" }, false]);
  expect(await later(exporter, update)).toBeUndefined();
  fs.chmodSync(`${directory}/c`, 0o644);
  await later(exporter, update);
  expect(isPublic("c")).toBe(false);
});

test("a deleted directory is written again without a change of the tree", async () => {
  const { directory, update, files } = await exported(await world.plant("/a"));
  fs.rmSync(directory, { recursive: true });
  expect([await update(), files()]).toEqual([{ written: 1, deleted: 0 }, { a: "/a" }]);
});

test.each([1, 2])("a change is still reported after write %i of the manifest has failed", async (failing) => {
  const root = await world.plant("/a");
  const { state, update, files } = await exported(root);
  const write = state.writeManifest.bind(state);
  let writes = 0;
  state.writeManifest = (manifest) =>
    ++writes === failing ? Promise.reject(new Error("full")) : write(manifest);
  await world.zk.set(`${root}/a`, "new");
  await expect(update()).rejects.toThrow("full");
  expect([await update(), files(), await update()]).toEqual([expect.any(Object), { a: "new" }, undefined]);
});

test("an omission is reported when it begins, and again when it returns", async () => {
  const root = await world.plant("/.git");
  const { update, warnings, exporter } = await exported(root);
  await world.zk.create(`${root}/a`).then(update);
  await world.zk.delete(`${root}/.git`).then(update);
  expect([warnings.length, exporter.omissions.size]).toEqual([1, 0]);
  await world.zk.create(`${root}/.git`).then(update);
  expect(warnings).toEqual(Array(2).fill(`${root}/.git is not exported, because its name is reserved.`));
});

test("a new rule on reads makes files private, also below a chroot and on an Apache server", async () => {
  const root = await world.plant("/read", "/write");
  await world.protect("/", "cdrw");
  await using client = await connect(world.server.connectString + root);
  const { update, isPublic } = await exported("/", client);
  const ids: string[] = [];
  onTestFinished(async () => {
    await removeRules(world.ann, ids);
    await world.ann.setAcl("/", OPEN_ACL);
  });
  for (const name of ["read", "write"])
    ids.push(await addRule(world.ann, { rule: `subtree ${root}/${name} ${name}=ip:127.0.0.1` }));
  await update();
  expect(["read", "write"].map(isPublic)).toEqual([false, true]);
  expect(["read", "write"].map((await exported(root, withoutInspections(world.zk))).isPublic)).toEqual([
    false,
    false,
  ]);
});

describe("a deletion", () => {
  test.each([
    ["persistent", ["b"]],
    ["ephemeral", ["a", "b"]],
  ] as const)("beside a new %s znode leaves %j", async (mode, names) => {
    const root = await world.plant("/a");
    const { update, files } = await exported(root);
    await world.zk.delete(`${root}/a`).then(update);
    await world.zk.create(`${root}/b`, { mode }).then(update);
    expect(Object.keys(files())).toEqual(names);
  });

  test("is held back in a folder that existed before the export", async () => {
    const root = await world.plant("/f", "/f/a", "/f/b");
    const { update, files, exporter } = await exported(root, world.zk, directoryWith({ f: null }));
    await world.zk.delete(`${root}/f/a`).then(update);
    expect([files()["f/a"], exporter.watch.dueAtMs]).toEqual(["/f/a", performance.now() + 2000]);
  });

  test("is not held back if a file must replace its folder", async () => {
    const root = await world.plant("/f", "/f/a");
    const { update, files } = await exported(root);
    await world.zk.delete(`${root}/f/a`);
    await world.zk.set(`${root}/f`, "file").then(update);
    expect(files()).toEqual({ f: "file" });
  });

  test.each([
    [false, {}],
    [true, { a: "/a" }],
  ])("in one txn with an ephemeral waits to see whether the root follows: %s", async (follows, expected) => {
    const root = await world.plant("/a");
    await world.zk.create(`${root}/e`, { mode: "ephemeral" });
    const { update, files } = await exported(root);
    replacePauses(once(() => follows && world.zk.delete(root)));
    await world.zk.multi([op.delete(`${root}/a`), op.delete(`${root}/e`)]).then(update);
    expect(files()).toEqual(expected);
  });

  test("counts together with the earlier writes of a complete update", async () => {
    const root = await world.plant("/a", "/b");
    const { exporter, warnings } = await exported(root);
    replacePauses();
    await world.zk.delete(`${root}/a`);
    await world.zk.set(`${root}/b`, "new");
    expect([await exporter.updateCompletely(), warnings]).toEqual([{ written: 1, deleted: 1 }, []]);
  });
});

describe("the files of a lost tree", () => {
  async function rebuilt() {
    const root = await world.plant("/a");
    const result = await exported(root);
    replacePauses();
    await world.zk.multi([op.delete(`${root}/a`), op.delete(root), op.create(root)]).then(result.update);
    return { root, ...result };
  }

  test("outlast a placeholder, but not a write of empty data", async () => {
    const { root, update, files, state, exporter } = await rebuilt();
    await world.zk.create(`${root}/a`).then(update);
    expect([files(), exporter.lost]).toEqual([{ a: "/a" }, ["/a"]]);
    await world.zk.set(`${root}/a`, "").then(update);
    expect([files(), exporter.lost, fs.existsSync(state.lostList)]).toEqual([{ a: "" }, [], false]);
  });

  test("are reported at each periodic check, until their list is deleted", async () => {
    const { root, update, files, state, exporter, warnings } = await rebuilt();
    await world.zk.create(`${root}/b`).then(update);
    await later(exporter, update);
    expect(warnings).toEqual(Array(2).fill(expect.stringContaining("is a new tree")));
    fs.rmSync(state.lostList);
    await exporter.updateCompletely();
    expect(files()).toEqual({ b: "" });
  });

  test.each(["", "{}", "null", '["/x", 1]'])("stay if their list is damaged: %j", async (text) => {
    const { files, state, exporter } = await rebuilt();
    fs.writeFileSync(state.lostList, text);
    await exporter.updateCompletely();
    expect([files(), await state.readLost()]).toEqual([{ a: "/a" }, ["/a"]]);
  });
});

test("frequent changes do not postpone the periodic check", async () => {
  const root = await world.plant("/a", "/b");
  const { directory, exporter, update, files } = await exported(root);
  const startMs = performance.now();
  fs.rmSync(`${directory}/a`);
  vi.mocked(performance.now).mockReturnValue(startMs + 1);
  await world.zk.set(`${root}/b`, "new").then(update);
  await later(exporter, update, startMs);
  expect(files()).toEqual({ a: "/a", b: "new" });
});

test("a deleted root takes its ephemerals along, is reported at once, and is then not polled in a loop", async () => {
  const root = await world.plant("/a");
  await world.zk.create(`${root}/e`, { mode: "ephemeral" });
  const { exporter, update, files } = await exported(root);
  await world.zk.deleteAll(root).then(update);
  expect([files(), exporter.watch.dueAtMs]).toEqual([{ a: "/a" }, 0]);
  await expect(update()).rejects.toMatchObject({ code: "NONODE" });
  expect(exporter.watch.dueAtMs).toBe(Infinity);
});

test("an emptied parent loses its counter, unless it has become a file", async () => {
  const root = await world.plant("/f", "/f/a", "/q", "/q/a");
  await world.zk.multi([op.delete(`${root}/f/a`), op.delete(`${root}/q/a`), op.set(`${root}/f`, "x")]);
  expect((await exported(root)).exporter.lostCounters).toEqual([`${root}/q`]);
});

test("where case is ignored, a held file gives way to one with the same name", async () => {
  const { prepare } = StateFolder.prototype;
  replace(StateFolder.prototype, "prepare", async function (this: StateFolder) {
    return { ...(await prepare.call(this)), ignoresCase: true };
  });
  const root = await world.plant("/a", "/b", "/c");
  const { update, files } = await exported(root);
  for (const name of "abc") await world.zk.delete(`${root}/${name}`);
  await world.zk.create(`${root}/A`).then(update);
  expect(files()).toEqual({ A: "" });
});
