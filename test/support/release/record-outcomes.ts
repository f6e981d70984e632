// Records `safety.newest`, a rule with `history=`, what queues store about outcomes and pauses, and a stopped deletion.
import { cpSync, mkdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { deleteSubtree } from "../../../src/actions/delete.ts";
import { type Client, digestAcl, op } from "../../../src/client/index.ts";
import { WorkerQueue } from "../../../src/recipes/index.ts";
import { startTestServer } from "../../../src/testing/index.ts";
import { menagerie, OWNER, PASSWORD, rule, shell } from "./stored-data.ts";

const tools = resolve(process.argv[2]!, "tools");

/** Leaves an unpaused queue that a worker has used. Each job's value is its key, which names its state. */
async function recordOutcomes(zk: Client): Promise<Record<string, string>> {
  const queue = new WorkerQueue<string>(zk, "/jobs");
  const ids: Record<string, string> = { retried: await queue.put("retried", { key: "retried" }) };
  const worker = queue.work(() => Promise.reject(new Error("out of paper")), { attemptsMax: 1 });
  await queue.drained();
  await worker.stop();
  await queue.retry(ids.retried!);
  for (const key of ["cancelled", "replaced"]) ids[key] = await queue.put(key, { key });
  await queue.cancel(ids.cancelled!);
  ids.replacement = await queue.put("replacement", { key: "replaced", replaces: ids.replaced! });
  return ids;
}

/** Leaves a queue whose job was cancelled, and which was then paused, while its quotas were exceeded. */
async function recordFullQueue(zk: Client, servers: string): Promise<string> {
  const queue = new WorkerQueue<string>(zk, "/full/jobs");
  const id = await queue.put("cancelled", { key: "cancelled" });
  await queue.pause({ identifier: "ann" });
  await queue.resume();
  await shell(servers, "setquota -B 1 /full");
  await queue.cancel(id);
  await queue.pause({ identifier: "ann" });
  return id;
}

/** Deletes a part of 20 children in several txns, and resolves with the zxid of the first. */
async function recordStoppedDeletion(zk: Client): Promise<number> {
  const children = Array.from({ length: 20 }, (_, at) => `/stopped/n${at}`);
  await zk.multi(["/stopped", ...children].map((path) => op.create(path)));
  const stop = new AbortController();
  let zxid: number | undefined;
  const onProgress = (done: number): void => {
    if (done > 0) zxid ??= zk.lastZxid;
    if (done >= 6) stop.abort();
  };
  await deleteSubtree(zk, "/stopped", { signal: stop.signal, batchSize: 2, onProgress }).catch(() => {});
  return zxid!;
}

await using server = await startTestServer({ storage: "disk", settings: { preAllocSize: "1" } });
const servers = server.connectString;
const zk = await server.connect(OWNER);
const facts = {
  ids: await recordOutcomes(zk),
  fullId: await recordFullQueue(zk, servers),
  deletion: await recordStoppedDeletion(zk),
};
await zk.create("/team", { data: "first" });
await menagerie(["init-admin", "ann", "--server", servers], `${PASSWORD}\n`);
await rule(servers, `add subtree /team history=digest:${digestAcl("bob", PASSWORD)[0]!.id.id}`);
await zk.set("/team", "second");
await zk.close();
await server.stop();
mkdirSync(tools, { recursive: true });
writeFileSync(join(tools, "outcomes.json"), `${JSON.stringify(facts)}\n`);
cpSync(join(server.dataDir!, "version-2"), join(tools, "outcomes"), { recursive: true });
