import { createPrng } from "../../src/base/prng.ts";
import { JuteReader } from "../../src/protocol/jute-reader.ts";
import { type MultiOp, readMultiResponse, writeMultiRequest } from "../../src/protocol/multi.ts";
import { OpCode } from "../../src/protocol/opcode.ts";
import { CreateRequest, GetChildrenRequest, GetChildrenResponse } from "../../src/protocol/records/proto.ts";
import { forEachIndex } from "../../test/support/for-each-index.ts";
import { Interval, wait } from "./interval.ts";
import type { ApplicationsJob, LoadResult } from "./jobs.ts";
import { LatencyHistogram } from "./latency-histogram.ts";
import { leavesOf, TREE_DATA_BYTES, treePath } from "./populate.ts";
import { SetupClient } from "./setup-client.ts";
import { createTemplate, deleteTemplate, encodeFrame, OPEN_ACL, taggedData } from "./templates.ts";

const WORKERS = 48;
const WATCHES_PER_SESSION = 10;
const READ_PERCENT = 70;
const MULTI_PERCENT = 15;
const SETS_PER_MULTI = 3;
const LOCKS = 100;
const EPHEMERAL_SEQUENTIAL = 3;
const HANDSHAKES_MAX = 12;
const PING_INTERVAL_MS = 10_000;
const NO_DATA = Buffer.alloc(0);

const lockPath = (lock: number): string => `/lock-${lock}`;

/** The clients of one ensemble: synchronous workers, and sessions that only watch. They stay connected between rounds. */
class Applications {
  readonly #leaves: number;
  readonly #random = createPrng(1);
  readonly #workers: SetupClient[] = [];
  /** For each watched leaf, the last version that a worker wrote and that its watcher read. */
  readonly #watched = new Map<number, { watcher: SetupClient; written: number; seen: Promise<number> }>();
  readonly #heldLocks = new Set<number>();
  #failure: Error | undefined;

  constructor(znodes: number) {
    this.#leaves = leavesOf(znodes);
  }

  async connect({ ports, sessions }: ApplicationsJob): Promise<void> {
    const stride = Math.floor(this.#leaves / (sessions * WATCHES_PER_SESSION));
    if (stride === 0) throw new Error(`--znodes must exceed ${WATCHES_PER_SESSION} times --sessions`);
    await forEachIndex(sessions + WORKERS, HANDSHAKES_MAX, async (index) => {
      const client = await SetupClient.connect(ports[index % ports.length]!);
      client.keepAlive(PING_INTERVAL_MS, (error) => (this.#failure ??= error));
      if (index >= sessions) this.#workers.push(client);
      else for (let i = 0; i < WATCHES_PER_SESSION; i++) this.#watch(client, (i * sessions + index) * stride);
    });
    for (let lock = 0; lock < LOCKS; lock++)
      await this.#workers[0]!.demand(createTemplate(lockPath(lock), NO_DATA).frame, "create");
  }

  async run({ serverPids, warmupMs, measureMs }: ApplicationsJob): Promise<LoadResult> {
    const histogram = new LatencyHistogram();
    let isRunning = true;
    const working = Promise.all(
      this.#workers.map(async (client) => {
        while (isRunning) {
          const startMs = performance.now();
          await this.#operate(client);
          histogram.record((performance.now() - startMs) * 1000);
        }
      }),
    );
    await Promise.race([working, wait(warmupMs)]);
    histogram.reset();
    const interval = new Interval(serverPids);
    await Promise.race([working, wait(measureMs)]);
    isRunning = false;
    await working;
    const result = interval.end(histogram.count, histogram);
    await this.#verifyWatchers();
    return result;
  }

  #operate(client: SetupClient): Promise<void> {
    const percent = this.#random.below(100);
    if (percent < READ_PERCENT) return this.#read(client);
    return percent < READ_PERCENT + MULTI_PERCENT ? this.#multi(client) : this.#readUnderLock(client);
  }

  async #read(client: SetupClient): Promise<void> {
    const leaf = this.#random.below(this.#leaves);
    const { data } = await client.getData(treePath(leaf));
    if (!taggedData(leaf, TREE_DATA_BYTES).equals(data!)) throw new Error(`${treePath(leaf)} has other data`);
  }

  async #multi(client: SetupClient): Promise<void> {
    const leaves = Array.from({ length: SETS_PER_MULTI }, () => this.#random.below(this.#leaves));
    const sets = leaves.map(
      (leaf): MultiOp => ({
        type: OpCode.setData,
        path: treePath(leaf),
        data: taggedData(leaf, TREE_DATA_BYTES),
        version: -1,
      }),
    );
    const frame = encodeFrame(OpCode.multi, (w) => writeMultiRequest(w, sets));
    const results = readMultiResponse(new JuteReader(await client.demand(frame, "multi")));
    for (const [at, leaf] of leaves.entries()) {
      if (results[at]?.type !== OpCode.setData) throw new Error("a multi failed");
      const watched = this.#watched.get(leaf);
      if (watched !== undefined) watched.written++;
    }
  }

  /** ZooKeeper's standard lock recipe, in which each contender watches its predecessor. */
  async #readUnderLock(client: SetupClient): Promise<void> {
    const lock = this.#random.below(LOCKS);
    const path = lockPath(lock);
    const contender = { path: `${path}/c-`, data: NO_DATA, acl: OPEN_ACL, flags: EPHEMERAL_SEQUENTIAL };
    const create = encodeFrame(OpCode.create, (w) => CreateRequest.write(w, contender));
    const list = encodeFrame(OpCode.getChildren, (w) => GetChildrenRequest.write(w, { path, watch: false }));
    const own = new JuteReader(await client.demand(create, "create")).readString()!;
    for (;;) {
      const { children } = GetChildrenResponse.decode(await client.demand(list, "getChildren"));
      const earlier = children!.map((name) => `${path}/${name}`).filter((other) => other < own);
      if (earlier.length === 0) break;
      await new Promise<void>((resolve, reject) => {
        client.watch(earlier.sort().at(-1)!, resolve).then((stat) => stat ?? resolve(), reject);
      });
    }
    if (this.#heldLocks.has(lock)) throw new Error(`two clients hold ${path}`);
    this.#heldLocks.add(lock);
    await this.#read(client);
    this.#heldLocks.delete(lock);
    await client.demand(deleteTemplate(own).frame, "delete");
  }

  #watch(watcher: SetupClient, leaf: number): void {
    const seen = watcher
      .watch(treePath(leaf), () => this.#watch(watcher, leaf))
      .then((stat) => stat!.version);
    seen.catch((error) => (this.#failure ??= error));
    this.#watched.set(leaf, { watcher, written: this.#watched.get(leaf)?.written ?? 0, seen });
  }

  async #verifyWatchers(): Promise<void> {
    for (const [leaf, { watcher, written, seen }] of this.#watched) {
      if ((await seen) === written) continue;
      // An event that is still on its way arrives before this reply.
      await watcher.sync();
      if ((await this.#watched.get(leaf)!.seen) !== written)
        throw new Error(`a watcher missed a change of ${treePath(leaf)}`);
    }
    if (this.#failure !== undefined) throw this.#failure;
  }
}

const byServer = new Map<number, Applications>();

/** Measures reads, multis and locks on the big tree. The first job for an ensemble connects its clients. */
export async function runApplications(job: ApplicationsJob): Promise<LoadResult> {
  let applications = byServer.get(job.serverPids[0]!);
  if (applications === undefined) {
    applications = new Applications(job.znodes);
    byServer.set(job.serverPids[0]!, applications);
    await applications.connect(job);
  }
  return applications.run(job);
}
