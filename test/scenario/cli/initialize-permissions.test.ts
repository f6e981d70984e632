import { execFileSync, spawnSync } from "node:child_process";
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { buildSync } from "esbuild";
import { expect, onTestFinished, test } from "vitest";

const NOBODY = 65_534;
const FILES = ["data/myid", "data/version-2/snapshot.1", "log/version-2/log.1", "log/version-2/old/log.0"];

/** Permissions do not stop root, so it becomes another user. That user may be unable to read `dist`, hence the bundle. */
const PROGRAM = buildSync({
  stdin: {
    resolveDir: import.meta.dirname,
    contents: `import { initialize } from "../../../src/cli/commands/files/initialize.ts";
      if (process.getuid() === 0) process.setuid(${NOBODY});
      const output = { out: console.log, err: console.error };
      process.exit(await initialize(["--force"], { ZOOCFGDIR: process.cwd() }, output));`,
  },
  bundle: true,
  platform: "node",
  format: "esm",
  write: false,
}).outputFiles[0]!.text;

function installation() {
  // Root's TMPDIR may be closed to other users.
  const root = mkdtempSync("/tmp/menagerie-initialize-");
  const path = (name: string): string => join(root, name);
  onTestFinished(() => {
    execFileSync("chmod", ["-R", "u+rwx", root]);
    rmSync(root, { recursive: true });
  });
  for (const file of FILES.map(path)) {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, "1");
  }
  writeFileSync(path("zoo.cfg"), `dataDir=${path("data")}\ndataLogDir=${path("log")}\n`);
  if (process.getuid!() === 0) execFileSync("chown", ["-R", `${NOBODY}`, root]);
  const initialize = () =>
    spawnSync(process.execPath, ["--input-type=module"], { cwd: root, input: PROGRAM, encoding: "utf8" });
  return { path, initialize };
}

test.each(["log", "log/version-2", "log/version-2/old", "data/version-2"])(
  "initialize --force deletes nothing if %s is read-only",
  (folder) => {
    const { path, initialize } = installation();
    chmodSync(path(folder), 0o555);
    expect(initialize()).toMatchObject({ status: 1, stderr: expect.stringContaining(path(folder)) });
    expect(FILES.filter((name) => existsSync(path(name)))).toEqual(FILES);
  },
);

test("initialize --force replaces a dangling link, and ignores folders that it does not delete", () => {
  const { path, initialize } = installation();
  rmSync(path("log/version-2"), { recursive: true });
  symlinkSync(path("lost-disk"), path("log/version-2"));
  mkdirSync(path("log/lost+found"), 0);
  expect(initialize()).toMatchObject({ status: 0, stderr: "" });
  expect(["data", "log"].flatMap((name) => readdirSync(path(`${name}/version-2`)))).toEqual([]);
});
