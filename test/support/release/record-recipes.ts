// Adds delayed jobs and the cache file of `liveConfig` to the recording that record.ts made.
import { cpSync } from "node:fs";
import { join, resolve } from "node:path";
import { liveConfig, WorkerQueue } from "../../../src/recipes/index.ts";
import { startTestServer } from "../../../src/testing/index.ts";

const tool = (name: string): string => resolve(process.argv[2]!, "tools", name);
/** The longest delay: over 31 years. */
const DELAY_MS_MAX = 10 ** 12;

/** Leaves three due jobs, one of which has failed once, and a job with the highest priority that is not due. */
async function recordDelayedJobs(): Promise<void> {
  await using server = await startTestServer({ storage: "disk", settings: { preAllocSize: "1" } });
  const zk = await server.connect();
  const queue = new WorkerQueue(zk, "/jobs");
  await queue.put("failed", { delayMs: 1 });
  const worker = queue.work(() => Promise.reject(new Error("out of paper")));
  await new Promise((ended) => worker.on(ended));
  await worker.stop();
  await queue.put("due", { delayMs: 1 });
  await queue.put("urgent", { delayMs: 1, priority: 1 });
  await queue.put("not due", { delayMs: DELAY_MS_MAX, priority: 0 });
  await zk.close();
  await server.stop();
  cpSync(join(server.dataDir!, "version-2"), tool("delayed-jobs"), { recursive: true });
}

async function recordCacheFile(): Promise<void> {
  await using server = await startTestServer();
  const zk = await server.connect();
  await zk.create("/config", { data: JSON.stringify({ name: "dépôt 数据", pool: 10 }) });
  await (await liveConfig(zk, "/config", { cacheFile: tool("live-config") })).close();
}

for (const record of [recordDelayedJobs, recordCacheFile]) await record();
