import { afterEach, expect, test, vi } from "vitest";
import { ChangeWatch } from "../../../../../src/actions/follow/change-watch.ts";
import { directoryWith, filesIn } from "../../../../support/cli/directories.ts";
import { runMenagerie } from "../../../../support/cli/run-menagerie.ts";
import { runShell } from "../../../../support/cli/run-shell.ts";
import { actionWorld } from "../../../../support/clients/action-world.ts";

const world = actionWorld();
const menagerie = (...args: string[]) =>
  runMenagerie(args, { variables: { MENAGERIE_SERVER: world.server.connectString } });
afterEach(() => void vi.restoreAllMocks());

test("find --json describes each znode", async () => {
  const root = await world.plant("/a", "/a/b");
  const { ctime, mtime } = (await world.zk.exists(`${root}/a`))!;
  const { out } = await menagerie("find", root, "--name", "a", "--json");
  expect(JSON.parse(out.split("\n")[0]!)).toMatchObject({
    path: `${root}/a`,
    kind: "persistent",
    owner: null,
    bytes: 2,
    children: 1,
    ctime,
    mtime,
  });
});

test("a new, empty root can be exported to a directory", async () => {
  const directory = directoryWith();
  expect((await menagerie("export", await world.plant(), "--dir", directory)).code).toBe(0);
  expect(filesIn(directory)).toEqual({});
});

test("export --watch ends with an unexpected error, and does not retry it", async () => {
  vi.spyOn(ChangeWatch.prototype, "start").mockRejectedValue(new RangeError("a bug"));
  const run = menagerie("export", await world.plant("/a"), "--dir", directoryWith(), "--watch");
  expect(await run.then(({ err }) => err, String)).toContain("a bug");
});

test("import --prune needs a confirmation, but its dry run does not", async () => {
  const root = await world.plant("/old");
  const args = ["import", directoryWith({ new: "1" }), root, "--prune"];
  expect((await menagerie(...args)).err).toContain("Nothing was imported");
  expect((await menagerie(...args, "--dry-run")).code).toBe(0);
  expect((await world.zk.children(root)).children).toEqual(["old"]);
});

test("tree sums up what it leaves out, and its JSON returns from several levels at once", async () => {
  const root = await world.plant("/a", "/a/b", "/a/b/c", "/a/b/c/d", "/e", "/e/f", "/e/g");
  const tree = async (...args: string[]) =>
    (await runShell(world.server.connectString, ["tree", root, ...args])).out;
  expect(await tree("-L", "1")).toContain("Left out: 3 znodes");
  expect(JSON.parse((await menagerie("tree", root, "--json")).out).children).toMatchObject([
    { name: "a", children: [{ name: "b" }] },
    { name: "e", children: [{ name: "f" }, { name: "g" }] },
  ]);
});

test("import --prune --yes deletes nothing below a folder that has only empty folders", async () => {
  const root = await world.plant("/mount", "/mount/old");
  const directory = directoryWith({ a: "1", "mount/empty": null });
  expect((await menagerie("import", directory, root, "--prune", "--yes", "--keep-existing")).err).toContain(
    "there is no file in",
  );
  expect(await world.size(root)).toBe(3);
});

test("tree --stat marks a znode that may not be read", async () => {
  const root = await world.plant("/a", "/b");
  await world.protect(`${root}/a`, "c");
  const { out, err } = await menagerie("tree", root, "--stat");
  expect(out + err).toContain("a [not readable]");
});
