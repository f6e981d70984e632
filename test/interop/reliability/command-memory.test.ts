// These tests need root on Linux, as the other interop tests do. They limit only the commands that they start.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { startTestServer, type TestServer } from "../../../src/testing/index.ts";
import { directoryWith } from "../../support/cli/directories.ts";
import { REPOSITORY } from "../../support/repository/root.ts";
import { MemoryCgroup } from "../../support/servers/memory-cgroup.ts";

const MENAGERIE = join(REPOSITORY, "dist/bin/menagerie.js");
const REPORT_THREADS = `--import=data:text/javascript,process.on("worker",()=>console.error("thread"))`;

let server: TestServer;

beforeAll(async () => {
  server = await startTestServer();
  const zk = await server.connect();
  await zk.create("/large");
  for (let at = 0; at < 80; at++) await zk.create(`/large/${at}`, { data: Buffer.alloc(1_000_000, "a") });
});
afterAll(() => server.close());

async function runWithin(limitMib: number, args: readonly string[], prelude = "true") {
  const cgroup = new MemoryCgroup("command", limitMib * 2 ** 20);
  const script = `${cgroup.prelude}; ${prelude}; exec "$@"`;
  const command = [process.execPath, REPORT_THREADS, MENAGERIE, ...args, "--server", server.connectString];
  return new Promise((resolve) =>
    execFile("sh", ["-c", script, "sh", ...command], (error, _out, err) =>
      resolve({ hasSucceeded: error === null, err }),
    ),
  ).finally(() => cgroup.remove());
}

// Without `--json`, a slow machine would add lines of progress to standard error.
const largeExport = (): string[] => ["export", "/large", join(directoryWith(), "export.json"), "--json"];

it("a small command spends no memory on a thread", async () => {
  expect(await runWithin(256, ["stat", "/large"])).toEqual({ hasSucceeded: true, err: "" });
});

it("a large command gets a thread, and finishes if it fits", async () => {
  expect(await runWithin(1024, largeExport())).toEqual({ hasSucceeded: true, err: "thread\n" });
});

it("no thread starts under ulimit -v, where that could abort the process", async () => {
  expect(await runWithin(1024, largeExport(), "ulimit -v 64000000")).toEqual({ hasSucceeded: true, err: "" });
});
