import assert from "node:assert/strict";
import { type Client, connect, op, type WriteOp } from "../../src/client/index.ts";
import { FRAME_BYTES_MAX } from "../../src/protocol/frame.ts";
import { frame, WireClient } from "../../test/support/clients/wire-client.ts";
import { count } from "../reports/report.ts";
import type { OverloadTrial, TrialContext } from "./trial.ts";
import { SHORT_MS } from "./wire-sessions.ts";

/** This many creates fill 99 % of a request of `jute.maxbuffer` bytes. */
const MULTI_CREATES = 19_000;
const CHUNK = 1_000;

async function inMultis(client: Client, total: number, operation: (index: number) => WriteOp): Promise<void> {
  for (let first = 0; first < total; first += CHUNK) {
    const operations = Array.from({ length: Math.min(CHUNK, total - first) }, (_, i) => operation(first + i));
    for (const batch of client.batches(operations)) await client.multi(batch);
  }
}

async function giantMultis({ port, client, size, logs }: TrialContext): Promise<string> {
  const paths = Array.from({ length: MULTI_CREATES }, (_, i) => `/m${i}`);
  const creates = paths.map((path) => op.create(path));
  const before = await client.countDescendants("/");
  for (let round = 0; round < size(10); round++) {
    await assert.rejects(client.multi([...creates, op.delete("/none")]), {
      code: "NONODE",
      index: MULTI_CREATES,
    });
    assert.equal(await client.countDescendants("/"), before);
    await client.multi(creates);
    assert.equal(await client.countDescendants("/"), before + MULTI_CREATES);
    await client.multi(paths.map((path) => op.delete(path)));
  }
  const session = await WireClient.connect(port, { timeoutMs: SHORT_MS });
  session.send(frame(Buffer.alloc(FRAME_BYTES_MAX + 1)).subarray(0, 4));
  await session.closed;
  await logs(/limit jute.maxbuffer/);
  return `${3 * size(10)} multis of ${count(MULTI_CREATES)} operations; a larger request is refused by its length`;
}

async function giantRead({ client }: TrialContext): Promise<string> {
  await client.create("/large", { data: Buffer.alloc(1_000_000) });
  const gets = Array.from({ length: 40_000 }, () => op.get("/large"));
  await assert.rejects(client.multiRead(gets), { code: "MARSHALLINGERROR" });
  await client.delete("/large");
  return "a multiRead of 40 GB is refused with MARSHALLINGERROR";
}

/** Reads that wait between two writes must all run when the second one commits, whether the client reads or not. */
async function readsBetweenWrites({ port, client, logs }: TrialContext): Promise<string> {
  await client.create("/large", { data: Buffer.alloc(1_000_000) });
  const greedy = await connect(`127.0.0.1:${port}`);
  const gets = Array.from({ length: 60 }, () => op.get("/large"));
  await Promise.allSettled([
    greedy.set("/", ""),
    ...Array.from({ length: 40 }, () => greedy.multiRead(gets)),
    greedy.delete("/large"),
  ]);
  await logs(/the reads before a write have/);
  assert.equal(await greedy.exists("/large"), null);
  await greedy.close();
  return "reads of 2.4 GB between two writes close the connection; the writes and the session stay";
}

async function deepTree({ client, size }: TrialContext): Promise<string> {
  const depth = size(10_000);
  await inMultis(client, depth, (i) => op.create("/d".repeat(i + 1)));
  assert.equal(await client.countDescendants("/d"), depth - 1);
  await inMultis(client, depth, (i) => op.delete("/d".repeat(depth - i)));
  return `a chain of ${count(depth)} znodes is created, counted and deleted`;
}

async function wideTree({ client, size }: TrialContext): Promise<string> {
  const width = size(1_000_000);
  await client.create("/wide");
  await inMultis(client, width, (i) => op.create(`/wide/n${i}`));
  assert.equal(new Set((await client.children("/wide")).children).size, width);
  await inMultis(client, width, (i) => op.delete(`/wide/n${i}`));
  await client.delete("/wide");
  return `${count(width)} children of one znode are created, listed and deleted`;
}

/** Requests and trees of extreme shapes. A low `snapCount` makes the server write snapshots of the trees. */
export const TREE_TRIALS: readonly OverloadTrial[] = [
  { name: "giant-multis", run: giantMultis },
  { name: "giant-read", run: giantRead },
  { name: "reads-between-writes", run: readsBetweenWrites },
  { name: "deep-tree", config: { snapCount: 300 }, peakMibMax: 400, run: deepTree },
  { name: "wide-tree", config: { snapCount: 1_500 }, run: wideTree },
];
