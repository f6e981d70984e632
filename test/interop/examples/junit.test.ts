import { execFile } from "node:child_process";
import { rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it, onTestFinished } from "vitest";
import { REPOSITORY } from "../../support/repository/root.ts";
import { classPath } from "../../support/servers/apache.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";

it("the JUnit example of the testing guide passes with Apache's 3.10 client", async () => {
  const cwd = temporaryDirectory("junit");
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  symlinkSync(join(REPOSITORY, "dist/bin/menagerie.js"), join(cwd, "menagerie"));
  const env = { ...process.env, PATH: `${cwd}:${process.env.PATH}` };
  const run = (command: string, ...args: string[]) =>
    promisify(execFile)(command, ["-cp", `.:${classPath("apache-3.10")}`, ...args], { cwd, env });
  await run("javac", "-d", ".", join(REPOSITORY, "test/docs/testing-guide/MenagerieTest.java"));
  const { stdout } = await run(
    "java",
    "org.junit.platform.console.ConsoleLauncher",
    "execute",
    "-c",
    "MenagerieTest",
  );
  expect(stdout).toContain(" 1 tests successful");
});
