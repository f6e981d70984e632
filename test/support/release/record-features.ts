// Adds set-aside files, rules and a worker queue to the recording that record.ts made.
import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import type { Zxid } from "../../../src/protocol/zxid.ts";
import { WorkerQueue } from "../../../src/recipes/index.ts";
import { openDataDirectory } from "../../../src/storage/directory/data-directory.ts";
import { truncateLog } from "../../../src/storage/log/log-truncate.ts";
import { createNodeDisk } from "../../../src/storage/node-disk.ts";
import { startTestServer } from "../../../src/testing/index.ts";
import { menagerie, PASSWORD, rule } from "./stored-data.ts";

const recording = resolve(process.argv[2]!);
const tool = (name: string): string => join(recording, "tools", name);
const ON_DISK = { storage: "disk", settings: { preAllocSize: "1" } } as const;

/** Truncates the log as a leader would, which sets the last txns aside as doubtful. */
async function recordSetAside(): Promise<void> {
  const disk = createNodeDisk();
  const dataDir = mkdtempSync(join(tmpdir(), "menagerie-release-"));
  cpSync(join(recording, "plain"), join(dataDir, "version-2"), { recursive: true });
  const directory = await openDataDirectory({ disk, dataDir });
  const drop = { state: "doubtful", after: 19 as Zxid, last: 28 as Zxid } as const;
  await truncateLog({ disk, directory, zxid: drop.after, drop });
  await directory.release();
  writeFileSync(tool("set-aside.jsonl"), await menagerie(["log", dataDir, "--set-aside", "--json"]));
  cpSync(join(dataDir, "version-2"), tool("set-aside"), { recursive: true });
  rmSync(dataDir, { recursive: true });
}

async function recordRules(): Promise<void> {
  await using server = await startTestServer(ON_DISK);
  const zk = await server.connect();
  for (const path of ["/restricted", "/reported"]) await zk.create(path);
  await zk.close();
  await menagerie(["init-admin", "ann", "--server", server.connectString], `${PASSWORD}\n`);
  for (const line of [
    "address 192.0.2.7 requests=100",
    "identity sasl:batch block",
    "subtree /restricted write=x509:CN=kafka",
    "subtree /reported write=x509:CN=kafka --report-only",
  ])
    await rule(server.connectString, `add ${line}`);
  writeFileSync(tool("rules.json"), await rule(server.connectString, "list --json"));
  await server.stop();
  cpSync(join(server.dataDir!, "version-2"), tool("rules"), { recursive: true });
}

/** Leaves a dead letter, a job that has failed once, and two new jobs with different priorities. */
async function recordWorkerQueue(): Promise<void> {
  await using server = await startTestServer(ON_DISK);
  const zk = await server.connect();
  const queue = new WorkerQueue(zk, "/jobs");
  for (const [name, attemptsMax] of Object.entries({ dead: 1, failed: 5 })) {
    await queue.put({ name });
    await using worker = queue.work(() => Promise.reject(new Error("out of paper")), { attemptsMax });
    await new Promise((ended) => worker.on(ended));
  }
  await queue.put({ name: "new" });
  await queue.put({ name: "urgent" }, { priority: 1 });
  await zk.close();
  await server.stop();
  cpSync(join(server.dataDir!, "version-2"), tool("worker-queue"), { recursive: true });
}

for (const record of [recordSetAside, recordRules, recordWorkerQueue]) await record();
