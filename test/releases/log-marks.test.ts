// A standalone server goes back and forth between 0.11.0, which has another mark for its log, and today's code.
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, it, onTestFinished } from "vitest";
import { connect } from "../../src/client/index.ts";
import * as today from "../../src/server/index.ts";
import { SILENT_LOG } from "../../src/server/start-server.ts";
import { directoryWith } from "../support/cli/directories.ts";
import { releasedModules } from "../support/release/released-code.ts";
import { InProcessEnsemble } from "../support/servers/in-process-ensemble.ts";

type Code = Pick<typeof today, "configFromEntries" | "startServer">;
let release: Code;

beforeAll(async () => {
  release = await releasedModules("b19d27691", "server/index");
});

/** Runs a server, creates a znode, and returns the names of all. */
async function run(code: Code, directories: Record<string, string>, path: string): Promise<string[]> {
  const ports = { clientPort: "0", clientPortAddress: "127.0.0.1", "admin.enableServer": "false" };
  const config = code.configFromEntries({ ...ports, ...directories, preAllocSize: "64" });
  const server = await code.startServer(config, { log: SILENT_LOG });
  try {
    await using zk = await connect(`127.0.0.1:${server.clientPort}`);
    await zk.create(path);
    return (await zk.children("/")).children.filter((name) => name !== "zookeeper").sort();
  } finally {
    await server.close();
  }
}

it("a rollback and a return keep all writes, and one step confirms a lost log", async () => {
  const directories = { dataDir: directoryWith(), dataLogDir: directoryWith() };
  const marks = () =>
    readdirSync(join(directories.dataDir, "version-2")).filter((name) => /^safety/.test(name));
  await run(release, directories, "/a");
  await run(today, directories, "/b");
  expect(marks()).toEqual(["safety.newest"]);
  await run(release, directories, "/c");
  expect(await run(today, directories, "/d")).toEqual(["a", "b", "c", "d"]);
  await run(release, directories, "/e");
  rmSync(join(directories.dataLogDir, "version-2"), { recursive: true });
  const message = String(await run(today, directories, "/f").catch((error: Error) => error.message));
  for (const path of /delete (\S+) and (\S+)\.$/.exec(message)!.slice(1)) rmSync(path);
  expect(await run(today, directories, "/f")).toContain("f");
});

it("a former member that 0.11.0 already runs alone starts without a confirmation", async () => {
  const ensemble = await InProcessEnsemble.create(3);
  onTestFinished(() => ensemble.end());
  const { dataDir, clientPort } = ensemble.member(1);
  await ensemble.start();
  await ensemble.untilServing();
  await (await connect(`127.0.0.1:${clientPort}`)).close();
  await ensemble.stop(1);
  await expect(run(today, { dataDir }, "/a")).rejects.toThrow("belongs to a member");
  await run(release, { dataDir }, "/a");
  expect(await run(today, { dataDir }, "/b")).toEqual(["a", "b"]);
});
