import { execFile } from "node:child_process";
import {
  chmodSync,
  existsSync,
  lstatSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
} from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { directoryWith, filesIn } from "../../support/cli/directories.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { actionWorld } from "../../support/clients/action-world.ts";

const world = actionWorld();
const PROGRAM = join(import.meta.dirname, "../../../dist/bin/menagerie.js");
const menagerie = (...args: string[]) => runMenagerie([...args, "--server", world.server.connectString]);
const modeOf = (path: string): number => statSync(path).mode & 0o777;

test("a new file and a new directory are private, and existing ones keep their modes", async () => {
  const root = await world.plant("/a");
  for (const [flags, created, chosen] of [
    [[], 0o600, 0o640],
    [["--dir"], 0o700, 0o755],
  ] as const) {
    const path = join(directoryWith(), "export");
    await menagerie("export", root, ...flags, path);
    expect(modeOf(path)).toBe(created);
    chmodSync(path, chosen);
    expect(await menagerie("export", root, ...flags, path)).toMatchObject({ code: 0 });
    expect(modeOf(path)).toBe(chosen);
  }
});

test("a symbolic link stays, and its target gets the export", async () => {
  const directory = directoryWith({ target: "old" });
  symlinkSync("target", join(directory, "link"));
  await menagerie("export", await world.plant(), join(directory, "link"));
  expect(lstatSync(join(directory, "link")).isSymbolicLink()).toBe(true);
  expect(readFileSync(join(directory, "target"), "utf8")).toContain("znodes");
});

test("an export that cannot be written leaves the previous file", async () => {
  const root = await world.plant();
  await world.zk.set(root, "x".repeat(200_000));
  const directory = directoryWith({ nightly: "yesterday" });
  const args = ["export", root, join(directory, "nightly"), "--server", world.server.connectString];
  const limited = promisify(execFile)("sh", [
    "-c",
    'ulimit -f 64; exec "$@"',
    "sh",
    process.execPath,
    PROGRAM,
    ...args,
  ]);
  await expect(limited).rejects.toMatchObject({ code: 1, stderr: expect.stringContaining("EFBIG") });
  expect(readdirSync(directory)).toEqual(["nightly"]);
  expect(readFileSync(join(directory, "nightly"), "utf8")).toBe("yesterday");
});

test("an export with hidden password hashes writes nothing", async () => {
  const root = await world.plant();
  await world.protect(root, "r");
  const file = join(directoryWith(), "export");
  expect(await menagerie("export", root, file)).toMatchObject({ code: 1 });
  expect(existsSync(file)).toBe(false);
});

test("a directory export replaces no foreign content, but takes over an empty or equal file", async () => {
  const root = await world.plant("/empty", "/equal", "/other");
  const directory = directoryWith({ empty: "", equal: "/equal", other: "by hand" });
  const exported = () => menagerie("export", root, "--dir", directory);
  expect(await exported()).toMatchObject({ code: 1, err: expect.stringMatching(/other .*Move it away/) });
  expect(filesIn(directory)).toEqual({ empty: "", equal: "/equal", other: "by hand" });
  rmSync(join(directory, "other"));
  expect(await exported()).toMatchObject({ code: 0, err: "" });
  expect(filesIn(directory)).toEqual({ empty: "/empty", equal: "/equal", other: "/other" });
});

test("what is exported with credentials is not world-readable, unless the file was so before", async () => {
  const umask = process.umask(0o022);
  onTestFinished(() => void process.umask(umask));
  const root = await world.plant("/old");
  const directory = directoryWith();
  await menagerie("export", root, "--dir", directory);
  await world.zk.set(`${root}/old`, "changed");
  await world.zk.createAll(`${root}/folder/new`, { data: "new" });
  expect(await menagerie("export", root, "--dir", directory, "--auth", "ann:s3cr3t")).toMatchObject({
    code: 0,
  });
  const modes = ["old", "folder", "folder/new"].map((path) => modeOf(join(directory, path)));
  expect(modes).toEqual([0o644, 0o750, 0o640]);
});
