// Adds `safety.log-elsewhere`, `backup.last`, and a queue's keys and pause to the recording that record.ts made.
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { connect } from "../../../src/client/index.ts";
import { WorkerQueue } from "../../../src/recipes/index.ts";
import { startTestServer } from "../../../src/testing/index.ts";
import { until } from "../until.ts";
import { startMarkedServer } from "./marked-server.ts";

const tool = (name: string): string => resolve(process.argv[2]!, "tools", name);
/** The longest delay: over 31 years. */
const DELAY_MS_MAX = 10 ** 12;

/** Leaves the folders `data`, `log` and `backups` of a standalone server. Only the log has its znode. */
async function recordMarks(): Promise<void> {
  const root = mkdtempSync(join(tmpdir(), "menagerie-release-"));
  const last = join(root, "data/backup.last");
  const server = await startMarkedServer(root);
  await until("a backup is stored", () => existsSync(last), 40_000);
  const zk = await connect(`127.0.0.1:${server.clientPort}`);
  await zk.create("/logged", { data: "kept" });
  await zk.close();
  await server.close();
  writeFileSync(last, readFileSync(last, "utf8").replaceAll(root, "ROOT"));
  cpSync(root, tool("marks"), { recursive: true });
  rmSync(root, { recursive: true });
}

/** Leaves a paused queue. Each job's value is its key, which names its state. */
async function recordKeysAndPause(): Promise<void> {
  await using server = await startTestServer({ storage: "disk", settings: { preAllocSize: "1" } });
  const zk = await server.connect();
  const queue = new WorkerQueue<string>(zk, "/jobs");
  const ids: Record<string, string> = {};
  for (const key of ["finished", "retried"]) ids[key] = await queue.put(key, { key });
  const worker = queue.work((key) => key === "finished" || Promise.reject(new Error("out of paper")), {
    attemptsMax: 1,
  });
  await queue.drained();
  await worker.stop();
  await queue.retry(ids.retried!);
  for (const [key, delayMs] of Object.entries({ "waiting dépôt 数据": 0, delayed: DELAY_MS_MAX }))
    ids[key] = await queue.put(key, { key, delayMs });
  await queue.pause({ identifier: "ann" });
  await zk.close();
  await server.stop();
  writeFileSync(tool("keyed-jobs.json"), `${JSON.stringify(ids)}\n`);
  cpSync(join(server.dataDir!, "version-2"), tool("keyed-jobs"), { recursive: true });
}

for (const record of [recordMarks, recordKeysAndPause]) await record();
