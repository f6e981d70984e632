import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { namesOtherConfiguration } from "../../../../src/cli/installation/other-configuration.ts";
import { isServerOf } from "../../../../src/cli/installation/pid-file.ts";
import { temporaryDirectory } from "../../../support/servers/test-server.ts";

const MAIN = "org.apache.zookeeper.server.quorum.QuorumPeerMain";
const root = temporaryDirectory("configurations");
afterAll(() => rmSync(root, { recursive: true }));
for (const name of ["own", "other", "copy", "relative"]) mkdirSync(join(root, name));
for (const [name, dataDir] of Object.entries({
  own: `${root}/own`,
  other: `${root}/other`,
  copy: `${root}/own/`,
  relative: "own",
}))
  writeFileSync(join(root, name, "zoo.cfg"), `dataDir=${dataDir}\n`);
symlinkSync(join(root, "own"), join(root, "link"));
const own = join(root, "own/zoo.cfg");

test.each([
  [`java ${MAIN} ROOT/other/zoo.cfg`, true],
  [`java ${MAIN} other/zoo.cfg`, true],
  ["java my.Main ROOT/other/zoo.cfg", true],
  ["node zkServer start-foreground ROOT/other/zoo.cfg", true],
  ["node zkServer --config ROOT/other start-foreground", true],
  ["node menagerie server other/zoo.cfg --verbose", true],
  ["node menagerie server --config other", true],
  [`java ${MAIN} ROOT/own/zoo.cfg`, false],
  [`java ${MAIN} link/zoo.cfg`, false],
  [`java ${MAIN} copy/zoo.cfg`, false],
  [`java ${MAIN} relative/zoo.cfg`, false],
  [`java ${MAIN} deleted/zoo.cfg`, false],
  ["node zkServer --config other start-foreground own/zoo.cfg", false],
  ["node zkServer start-foreground", false],
])("%s names another configuration: %s", (line, isOther) => {
  const args = line.split(" ").map((arg) => arg.replace("ROOT", root));
  expect(namesOtherConfiguration(args, root, own)).toBe(isOther);
  expect(namesOtherConfiguration(args, root, join(root, "missing.cfg"))).toBe(false);
});

test.runIf(process.platform === "linux")(
  "a process counts for its own configuration, and its threads for none",
  async () => {
    const child = spawn(
      process.execPath,
      ["-e", "console.log(); process.stdin.resume()", MAIN, "own/zoo.cfg"],
      { cwd: root, env: { ZOOPIDFILE: "/run/own.pid" } },
    );
    onTestFinished(() => void child.kill());
    await once(child.stdout, "data");
    const ids = readdirSync(`/proc/${child.pid}/task`).map(Number);
    expect(ids.length).toBeGreaterThan(1);
    expect(ids.filter((id) => isServerOf(own, id))).toEqual([child.pid]);
    expect(isServerOf(join(root, "other/zoo.cfg"), child.pid!)).toBe(false);
    const isNamedBy = (pidFile: string) => isServerOf(join(root, "other/zoo.cfg"), child.pid!, pidFile);
    expect(["/run/own.pid", "/run/other.pid"].map(isNamedBy)).toEqual([true, false]);
  },
);
