import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import { startTestServer } from "../../src/testing/index.ts";
import { directoryWith } from "../support/cli/directories.ts";
import { runMenagerie } from "../support/cli/run-menagerie.ts";
import { bundle } from "../support/repository/bundle.ts";
import { extract } from "./support/released-tests.ts";

it("find and du print a tree of several pages in the order of 91945877", async () => {
  const release = directoryWith();
  extract("91945877", ["src"], release);
  await bundle([join(release, "src/cli/main.ts")], release);
  await using server = await startTestServer();
  const zk = await server.connect();
  const parents = Array.from({ length: 900 }, (_, at) => `/t/${at}`);
  const paths = parents.flatMap((parent) => [parent, `${parent}/a`, `${parent}/a/b`]);
  await Promise.all(["/t", ...paths].map((path) => zk.create(path)));
  for (const command of ["find", "du"]) {
    const args = [command, "/t", "--server", server.connectString];
    const { stdout } = await promisify(execFile)(process.execPath, [join(release, "main.mjs"), ...args]);
    expect(stdout).toContain("/t/");
    expect((await runMenagerie(args)).out).toBe(stdout);
  }
});
