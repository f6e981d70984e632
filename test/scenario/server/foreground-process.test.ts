// What the process of `menagerie server` prints at its start and at its end.

import { join } from "node:path";
import { expect, test } from "vitest";
import { directoryWith } from "../../support/cli/directories.ts";
import { RunningProgram } from "../../support/processes/running-program.ts";

const PROGRAM = join(import.meta.dirname, "../../../dist/bin/menagerie.js");

test("a quickstart server names the port that it was given by the system", async () => {
  const server = new RunningProgram(
    [process.execPath, PROGRAM, "server", "--quickstart", "--port", "0", "--admin-port", "0"],
    { cwd: directoryWith() },
  );
  await server.prints(/MENAGERIE_SERVER=.*\n/, "stdout");
  expect(server.stdout).toMatch(/clients to (127\.0\.0\.1:[1-9]\d*),.*MENAGERIE_SERVER=\1\n/s);
  expect(await server.end("SIGTERM")).toBe(0);
});

test("a server logs ignored flags and settings, and ends at an unhandled rejection in any mode of Node.js", async () => {
  const cwd = directoryWith({
    "zoo.cfg":
      "dataDir=data\nclientPort=0\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\ntickTim=5\n",
    "fault.cjs": 'process.stdin.once("data", () => Promise.reject(new Error("nobody waits")));',
  });
  const server = new RunningProgram(
    [process.execPath, "--unhandled-rejections=none", "-r", "./fault.cjs", PROGRAM, "server", "zoo.cfg"],
    { cwd, env: { ...process.env, JAVA_OPTS: "-Dzookeeper.forceSync=no" } },
  );
  await server.prints(/serving clients/, "stdout");
  expect(server.stdout).toMatch(/JAVA_OPTS is not applied.*WARN[^\n]*tickTim\b/s);
  server.child.stdin.write("\n");
  expect([await server.exited, server.stdout]).toEqual([
    1,
    expect.stringMatching(/uncaught error.*nobody waits/s),
  ]);
});
