import { existsSync, mkdirSync, mkdtempSync, rmSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { loadConfig } from "../../../src/config/load.ts";
import { ExitCode } from "../../../src/server/startup/exit-code.ts";
import { makeDirectory } from "../../../src/storage/node-directory.ts";
import { startTestServer } from "../../../src/testing/index.ts";

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), "menagerie-directory-"));
});
afterEach(() => rmSync(dir, { recursive: true, force: true }));

describe("makeDirectory", () => {
  it("creates missing parents with the same mode, and leaves existing ones unchanged", () => {
    makeDirectory(join(dir, "a/b/c"), 0o700);
    makeDirectory(join(dir, "a/b/c"));
    makeDirectory(`${dir}/a/b/d/`);
    for (const path of ["a", "a/b", "a/b/c"]) expect(statSync(join(dir, path)).mode & 0o777).toBe(0o700);
    expect(existsSync(join(dir, "a/b/d"))).toBe(true);
  });

  it("creates them through a symbolic link", () => {
    mkdirSync(join(dir, "disk"));
    symlinkSync(join(dir, "disk"), join(dir, "link"));
    makeDirectory(join(dir, "link/a/b"));
    expect(existsSync(join(dir, "disk/a/b"))).toBe(true);
  });

  it.each([
    ["file", "EEXIST"],
    ["file/a/b", "ENOTDIR"],
  ])("rejects %s", (path, code) => {
    writeFileSync(join(dir, "file"), "");
    expect(() => makeDirectory(join(dir, path))).toThrow(expect.objectContaining({ code }));
  });

  it.each(["link", "link/a/b"])("names the link whose target is gone: %s", (path) => {
    symlinkSync("unmounted/disk", join(dir, "link"));
    const message = `${dir}/link is a link to ${dir}/unmounted/disk, which is not there`;
    expect(() => makeDirectory(join(dir, path))).toThrow(
      expect.objectContaining({ code: "ENOLINK", message }),
    );
  });
});

describe("a server", () => {
  const start = (dataDir: string) => startTestServer({ storage: "disk", dataDir });

  it.runIf(existsSync("/proc/self"))("exits if its directory cannot be created", async () => {
    await expect(start("/proc/foo")).rejects.toMatchObject({
      exitCode: ExitCode.dataDirInaccessible,
      message:
        "dataDir /proc/foo/version-2 cannot be used: cannot create directory /proc/foo/version-2: /proc takes no new directories. " +
        "Name a directory on a disk, by dataDir.",
    });
  });

  it("reports that the disk that a link points to is not mounted", async () => {
    symlinkSync(join(dir, "disk"), join(dir, "data"));
    const reason = `${dir}/data is a link to ${dir}/disk, which is not there. Mount the disk that belongs there, or correct dataDir`;
    await expect(start(join(dir, "data"))).rejects.toMatchObject({
      exitCode: ExitCode.dataDirInaccessible,
      message: expect.stringContaining(reason),
    });
    const members = "server.1=a:1:2\nserver.2=b:1:2\ninitLimit=5\nsyncLimit=2\n";
    writeFileSync(join(dir, "zoo.cfg"), `dataDir=${dir}/data\n${members}`);
    expect(() => loadConfig(join(dir, "zoo.cfg"))).toThrow(`myid file is missing: ${reason}`);
  });
});
