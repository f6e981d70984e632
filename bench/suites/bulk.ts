import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import type { Client } from "../../src/client/index.ts";
import { forEachIndex } from "../../test/support/for-each-index.ts";
import type { BenchContext } from "../bench-context.ts";
import { TREE_ROOT } from "../load/populate.ts";
import type { SubjectName } from "../options.ts";
import { REPOSITORY } from "../paths.ts";
import { inTurns } from "../rounds.ts";
import type { Cluster } from "../servers/cluster.ts";
import { cost, type Measured, type Workload } from "../workloads.ts";
import { churn } from "./churn.ts";
import { longWork, requireCount, timeAndStall } from "./long-work.ts";

type Library = typeof import("../../src/client/index.ts") & typeof import("../../src/recipes/index.ts");

const CACHED_ZNODES = 100_000;
const WALK_PIPELINE = 1000;
/** Apache has no pages, so its whole list must fit into one reply. */
const CLIENT_OPTIONS = { sessionTimeoutMs: 60_000, replyBytesMax: 256 * 1024 * 1024 };

/** The built client. With `--baseline`, that checkout's client runs against its server. */
async function libraryOf({ options }: BenchContext, name: SubjectName): Promise<Library> {
  const checkout = resolve((name === "baseline" && options.baseline) || REPOSITORY);
  const load = (file: string) => import(pathToFileURL(join(checkout, "dist", file)).href);
  return { ...(await load("client.js")), ...(await load("recipes.js")) };
}

/** Creates `parent` with `count` children of 100 bytes. */
async function fill({ op }: Library, zk: Client, parent: string, count: number): Promise<void> {
  const data = new Uint8Array(100);
  await zk.create(parent);
  await forEachIndex(Math.ceil(count / 500), 4, (batch) => {
    const start = 500 * batch;
    const length = Math.min(500, count - start);
    return zk.multi(Array.from({ length }, (_, i) => op.create(`${parent}/child-${start + i}`, { data })));
  });
}

/** Like `timeAndStall`, for work that must visit `expected` znodes. */
function timed(cluster: Cluster, work: () => Promise<number>, expected: number): Promise<number[]> {
  return timeAndStall(cluster, async () => requireCount(await work(), expected));
}

async function wideParent(context: BenchContext): Promise<Measured> {
  const { subjects, rounds, znodes } = context.options;
  const figures = await inTurns(subjects, rounds, async (name) => {
    const library = await libraryOf(context, name);
    await using cluster = await context.start(name, { servers: 1, hasStallProbe: true });
    await using zk = await library.connect(`127.0.0.1:${cluster.port}`, CLIENT_OPTIONS);
    await fill(library, zk, "/wide", znodes);
    const list = async (): Promise<number> => {
      let count = 0;
      for await (const { children } of zk.childrenPages("/wide")) count += children.length;
      return count;
    };
    const remove = async (): Promise<number> => {
      let count = 0;
      await zk.deleteAll("/wide", { onProgress: (deleted) => (count = deleted) });
      return count;
    };
    return [...(await timed(cluster, list, znodes)), ...(await timed(cluster, remove, znodes + 1))];
  });
  const metrics = ["list", "delete"].flatMap((step) => [
    cost(step, "ms"),
    cost(`${step}: longest stall`, "ms"),
  ]);
  return { metrics, figures };
}

async function treeCache(context: BenchContext): Promise<Measured> {
  const { subjects, rounds } = context.options;
  const figures = await inTurns(subjects, rounds, async (name) => {
    const library = await libraryOf(context, name);
    const cluster = await context.keep(name, () => context.start(name, { servers: 1 }));
    await using zk = await library.connect(`127.0.0.1:${cluster.port}`, CLIENT_OPTIONS);
    if ((await zk.exists("/flat")) === null) {
      await fill(library, zk, "/flat", CACHED_ZNODES - 1);
      await zk.create("/nested");
      for (let i = 0; i < 1000; i++) await fill(library, zk, `/nested/${i}`, CACHED_ZNODES / 1000 - 1);
    }
    const load = async (path: string): Promise<number> => {
      await using cache = await new library.TreeCache(zk, path).start();
      return cache.size;
    };
    const [flatMs] = await timed(cluster, () => load("/flat"), CACHED_ZNODES);
    const [nestedMs] = await timed(cluster, () => load("/nested"), CACHED_ZNODES + 1);
    return [flatMs!, nestedMs!];
  });
  return { metrics: [cost("one parent", "ms"), cost("1,000 parents", "ms")], figures };
}

/** Replaces 200 values of 500 kB twice in each round, four at a time. */
async function largeValues(context: BenchContext): Promise<Measured> {
  const { subjects, rounds } = context.options;
  const value = randomBytes(500_000);
  const figures = await inTurns(subjects, rounds, async (name) => {
    const library = await libraryOf(context, name);
    const cluster = await context.keep(name, () => context.start(name, { servers: 1 }));
    await using zk = await library.connect(`127.0.0.1:${cluster.port}`, CLIENT_OPTIONS);
    const write = (count: number) => forEachIndex(count, 4, (at) => zk.put(`/large-${at % 200}`, value));
    if ((await zk.exists("/large-0")) === null) await write(1200);
    await cluster.settle();
    const startMs = performance.now();
    await write(400);
    return [performance.now() - startMs];
  });
  return { metrics: [cost("write 200 MB", "ms")], figures };
}

/** Visits every znode with one getChildren2, whose Stat has the size. Resolves with their number. */
async function plainWalk(zk: Client, root: string): Promise<number> {
  let count = 0;
  for (let level = [root]; level.length > 0;) {
    const paths = level;
    const next: string[] = [];
    await forEachIndex(paths.length, WALK_PIPELINE, async (at) => {
      for (const name of (await zk.children(paths[at]!)).children) next.push(`${paths[at]}/${name}`);
    });
    count += paths.length;
    level = next;
  }
  return count;
}

/** Runs `menagerie du` as a process, so its time includes the start of Node.js. */
async function runDu(address: string, path: string): Promise<{ znodes: number; peakMib: number }> {
  // getrusage would include the peak of this process, which a child inherits.
  const reportPeak =
    'data:text/javascript,import fs from "fs";process.on("exit",()=>fs.writeSync(2,fs.readFileSync("/proc/self/status")))';
  const program = [join(REPOSITORY, "dist/bin/menagerie.js"), "du", path, "--json", "--server", address];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, [
    "--import",
    reportPeak,
    ...program,
  ]);
  return {
    znodes: JSON.parse(stdout).subtrees[0].znodes,
    peakMib: Number(/VmHWM:\s*(\d+)/.exec(stderr)![1]) / 1024,
  };
}

async function du(context: BenchContext): Promise<Measured> {
  const { subjects, rounds, znodes } = context.options;
  const figures = await inTurns(subjects, rounds, async (name) => {
    const library = await libraryOf(context, name);
    await using cluster = await context.start(name, { servers: 1, znodes, hasStallProbe: true });
    const address = `127.0.0.1:${cluster.port}`;
    await using zk = await library.connect(address, CLIENT_OPTIONS);
    await fill(library, zk, "/wide", znodes);
    const measure = async (path: string): Promise<number[]> => {
      let result = { znodes: 0, peakMib: 0 };
      const [ms, stallMs] = await timeAndStall(cluster, async () => (result = await runDu(address, path)));
      const [walkMs] = await timed(cluster, () => plainWalk(zk, path), result.znodes);
      return [ms!, walkMs!, result.peakMib, stallMs!];
    };
    return [...(await measure("/wide")), ...(await measure(TREE_ROOT))];
  });
  const metrics = ["one parent", "big tree"].flatMap((shape) => [
    cost(`${shape}: du`, "ms"),
    cost(`${shape}: plain walk`, "ms"),
    cost(`${shape}: memory of du`, "MiB"),
    cost(`${shape}: longest stall`, "ms"),
  ]);
  return { metrics, figures };
}

/** The workloads of `npm run bench -- bulk`: large subtrees and large requests. */
export const BULK_WORKLOADS: readonly Workload[] = [
  { name: "large-values", title: "values of 500 kB, four at a time, one server", run: largeValues },
  {
    name: "wide-parent",
    title: "list the children of one parent in pages, then delete them",
    run: wideParent,
  },
  { name: "tree-cache", title: "load a TreeCache of 100,000 znodes", run: treeCache },
  { name: "du", title: "menagerie du, and a pipelined plain walk", run: du },
  { name: "long-work", title: "single requests that take the server longest", run: longWork },
  { name: "churn", title: "create small znodes, then delete 95 % of them", run: churn },
];
