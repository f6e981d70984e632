import { execFile } from "node:child_process";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { REPOSITORY } from "../support/repository/root.ts";
import { temporaryDirectory } from "../support/servers/test-server.ts";

const node = (cwd: string, ...args: string[]) => promisify(execFile)(process.execPath, args, { cwd });

/** The line of code at each frame of a stack trace that is in dist/. */
function sourceLines(stack: string): string[] {
  return [...stack.matchAll(/(dist[\\/]lib[\\/][\w-]+\.cjs):(\d+)/g)].map(
    ([, file, line]) => readFileSync(join(REPOSITORY, file!), "utf8").split("\n")[Number(line) - 1]!,
  );
}

test("the built server, client and CLI pass the smoke test", async () => {
  expect((await node(REPOSITORY, "scripts/smoke-test.mjs")).stdout).toContain("passed");
});

test("the built server logs an uncaught error with readable lines", async () => {
  const directory = temporaryDirectory("stack");
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(
    join(directory, "fault.cjs"),
    `process.on("newListener", (event) => {
      const error = new Error("planted");
      if (event === "SIGQUIT") setImmediate(() => { throw error; });
    });`,
  );
  const server = [
    join(REPOSITORY, "dist/bin/menagerie.js"),
    "server",
    "--quickstart",
    "--port",
    "0",
    "--admin-port",
    "0",
  ];
  const { stdout } = await node(directory, "-r", "./fault.cjs", ...server).catch((error) => error);
  expect(sourceLines(stdout)[0], stdout).toMatch(/^\s*process\.on\("SIGQUIT".{0,120}$/);
});

test("a frame in a rewritten class names its method, its layer and a readable line", async () => {
  const program = `try { new (require("./dist/protocol.cjs").JuteReader)(Buffer.alloc(0)).readInt() }
    catch (error) { console.log(error.stack) }`;
  const stack = (await node(REPOSITORY, "-e", program)).stdout;
  expect(stack).toMatch(/JuteReader\.readInt \(.*lib[\\/]protocol/);
  expect(sourceLines(stack)[0]).toMatch(/new \w+Error\(/);
});
