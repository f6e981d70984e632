// One server with a wide tree, whose names and values are long and outside ASCII.
import { createHash } from "node:crypto";
import { afterAll, beforeAll } from "vitest";
import { type Client, connect, op } from "../../src/client/index.ts";
import { zxidText } from "../../src/protocol/zxid.ts";
import { LeaderLatch, WorkerQueue } from "../../src/recipes/index.ts";
import { failJobs } from "./applications.ts";
import { freePort } from "./free-port.ts";
import { type ServerProcess, startServerProcess } from "./servers/server-process.ts";
import { until } from "./until.ts";

export const ADMIN = { user: "super", password: "secret" };
export const ROOT = "/配置";
export const NAME = `0é${"名称".repeat(100)}`;
export const PATH = `${ROOT}/${NAME}`;
/** A cut after any even number of bytes or UTF-16 code units, from four on, splits a character. */
export const VALUE = `v=动${"🦒".repeat(2000)}`;
/** What even the shortest preview shows, of the value and of a job. */
export const VALUE_START = "=动🦒🦒";
export const QUEUE = `/队列/${NAME}`;
export const ELECTION = `/选举/${NAME}`;
/** What remains of a split character, in text or in JSON. */
export const SPLIT_CHARACTER = /\ufffd|\p{Surrogate}|\\ud[89ab]..(?!\\ud)/u;
/** Its opening quote in JSON replaces the value's first character. */
const JOB = VALUE.slice(1);
const BATCH = 1000;

export interface WideTree {
  /** It leads ELECTION, and watches PATH. */
  readonly zk: Client;
  readonly address: string;
  readonly adminPort: number;
  readonly dataDir: string;
  /** The zxid at which ROOT was still empty. */
  readonly first: string;
}

/** Starts a server for the enclosing suite. ROOT has `width` children, of which PATH is the newest. */
export function wideTree(width: number): () => WideTree {
  let tree: WideTree;
  let latch: LeaderLatch;
  let server: ServerProcess;
  beforeAll(async () => {
    const adminPort = await freePort();
    const config = {
      "admin.enableServer": "true",
      "admin.trustLocalCallers": "true",
      "admin.serverAddress": "127.0.0.1",
      "admin.serverPort": adminPort,
      "admin.admitAllCallers": "true",
      "DigestAuthenticationProvider.superDigest": `${ADMIN.user}:${createHash("sha1").update(`${ADMIN.user}:${ADMIN.password}`).digest("base64")}`,
      preAllocSize: "16",
      maxSessionTimeout: 60_000,
    };
    // Only a built server has the dashboard's pages.
    server = await startServerProcess("menagerie", { config });
    await until(
      "the AdminServer",
      async () => (await fetch(`http://127.0.0.1:${adminPort}/commands/ruok`)).ok,
      60_000,
    );
    const { address, dataDir } = server;
    const zk = await connect(address);
    const first = zxidText((await zk.create(ROOT)).stat.czxid);
    tree = { zk, address, adminPort, dataDir, first };
    const creates = Array.from({ length: width - 1 }, (_, n) =>
      op.create(`${ROOT}/节点-${n}`, { data: "值" }),
    );
    for (let n = 0; n < creates.length; n += BATCH) await zk.multi(creates.slice(n, n + BATCH));
    await zk.create(PATH, { data: VALUE });
    await zk.exists(PATH, { watch() {} });
    await addQueue(zk, QUEUE);
    latch = new LeaderLatch(zk, ELECTION, { id: VALUE });
    await latch.start().lead();
  });
  afterAll(async () => {
    await latch?.close();
    await tree?.zk.close();
    await server?.dispose();
  });
  return () => tree;
}

/** Adds a queue with one dead letter and one waiting job. */
export async function addQueue(zk: Client, path: string): Promise<void> {
  await (await failJobs(zk, path, [JOB], VALUE, { attemptsMax: 1 })).stop();
  await new WorkerQueue(zk, path).put(JOB);
}
