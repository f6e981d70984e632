import { execFile } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it, onTestFinished } from "vitest";
import { REPOSITORY } from "../../support/repository/root.ts";

const PROGRAM = `const cluster = require("node:cluster");
async function work() {
  let collections = 0;
  globalThis.gc = () => collections++;
  const { startTestServer, startFaultProxy } = require(process.argv[2]);
  const server = await startTestServer({ storage: "disk" });
  const proxy = await startFaultProxy({ target: server.connectString });
  const zk = await server.connect();
  for (let n = 0; n < 10; n++) await zk.put("/a", Buffer.alloc(500_000));
  process.send({ collections, addresses: [server.connectString, proxy.connectString] });
  process.on("message", () => server.close().then(() => process.exit()));
}
async function lead() {
  const workers = [cluster.fork(), cluster.fork()];
  console.log(JSON.stringify(await Promise.all(workers.map((worker) => new Promise((got) => worker.on("message", got))))));
  for (const worker of workers) worker.send("end");
}
cluster.isPrimary ? lead() : work();`;

it("servers in cluster workers have their own ports, and force no garbage collection", async () => {
  const directory = await mkdtemp(join(tmpdir(), "menagerie-cluster-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const file = join(directory, "program.cjs");
  await writeFile(file, PROGRAM);
  const { stdout } = await promisify(execFile)(process.execPath, [
    file,
    join(REPOSITORY, "dist/testing.cjs"),
  ]);
  const reports: { collections: number; addresses: string[] }[] = JSON.parse(stdout);
  expect(new Set(reports.flatMap(({ addresses }) => addresses)).size).toBe(4);
  expect(reports.map(({ collections }) => collections)).toEqual([0, 0]);
}, 60_000);
