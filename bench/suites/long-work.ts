import { JuteReader } from "../../src/protocol/jute-reader.ts";
import { type MultiOp, readMultiResponse, writeMultiRequest } from "../../src/protocol/multi.ts";
import { OpCode, Xid } from "../../src/protocol/opcode.ts";
import { GetChildrenRequest, SetDataRequest, SetWatches } from "../../src/protocol/records/proto.ts";
import { forEachIndex } from "../../test/support/for-each-index.ts";
import type { BenchContext } from "../bench-context.ts";
import { leavesOf, treePath } from "../load/populate.ts";
import { SetupClient } from "../load/setup-client.ts";
import { createTemplate, encodeFrame, existsFrame, OPEN_ACL } from "../load/templates.ts";
import { WireConnection } from "../load/wire-connection.ts";
import { inTurns } from "../rounds.ts";
import type { Cluster } from "../servers/cluster.ts";
import { takeStallMs } from "../servers/process-probes.ts";
import { cost, type Measured } from "../workloads.ts";

/** The default `jute.maxbuffer`, less the fixed parts of a request. */
const REQUEST_BYTES = 0xfffff - 64;
const CREATES_PER_MULTI = 500;
const SESSIONS_OPENING = 50;
const NO_DATA = Buffer.alloc(0);

/** Prepares one kind of long work, and passes the work itself to `timed`. */
type LongWork = (args: {
  readonly port: number;
  readonly client: SetupClient;
  readonly znodes: number;
  readonly sessions: number;
  timed<T>(work: () => Promise<T>): Promise<T>;
}) => Promise<void>;

/** Returns the time that `work` takes and the first server's longest stall meanwhile, in ms. */
export async function timeAndStall(cluster: Cluster, work: () => Promise<unknown>): Promise<number[]> {
  const server = cluster.processes[0]!;
  await cluster.settle();
  await takeStallMs(server);
  const startMs = performance.now();
  await work();
  const tookMs = performance.now() - startMs;
  return [tookMs, await takeStallMs(server)];
}

export function requireCount(count: number | undefined, expected: number): void {
  if (count !== expected) throw new Error(`${count} znodes instead of ${expected}`);
}

/** Creates `parent` and its children, unless an earlier run has left them. */
async function createChildren(
  client: SetupClient,
  parent: string,
  count: number,
  flags: number,
): Promise<void> {
  await client.request(createTemplate(parent, NO_DATA).frame);
  for (let start = (await client.exists(parent))!.numChildren; start < count; start += CREATES_PER_MULTI) {
    const creates = Array.from({ length: Math.min(CREATES_PER_MULTI, count - start) }, (_, i): MultiOp => {
      const path = `${parent}/member-${String(start + i).padStart(10, "0")}`;
      return { type: OpCode.create, path, data: NO_DATA, acl: OPEN_ACL, flags };
    });
    await client.demand(
      encodeFrame(OpCode.multi, (w) => writeMultiRequest(w, creates)),
      "multi",
    );
  }
  requireCount((await client.exists(parent))?.numChildren, count);
}

/** As many paths as fit into one request, spread over the big tree. */
function pathsOfRequest(znodes: number, bytesBesidesPath: number): string[] {
  const leaves = leavesOf(znodes);
  const length = Math.min(leaves, Math.floor(REQUEST_BYTES / (bytesBesidesPath + treePath(0).length)));
  return Array.from({ length }, (_, i) => treePath(Math.floor((i * leaves) / length)));
}

/** Opens a session that watches `path`. `onEvent` is called for each of its events. */
function openWatcher(port: number, path: string, onEvent: () => void): Promise<WireConnection> {
  return new Promise((resolve, reject) => {
    const connection: WireConnection = new WireConnection(port, {
      opened: () => connection.write(existsFrame(path, true)),
      frame: (bytes, start) =>
        bytes.readInt32BE(start) === Xid.notification ? onEvent() : resolve(connection),
      turnEnd() {},
      closed: (error) => reject(error ?? new Error("the server closed a watcher's connection")),
    });
  });
}

const LONG_WORK: Readonly<Record<string, LongWork>> = {
  async count({ client, znodes, timed }) {
    const count = await timed(() => client.countDescendants("/tree"));
    const leaves = leavesOf(znodes);
    requireCount(count, leaves + (await client.exists("/tree"))!.numChildren);
  },

  async list({ client, znodes, timed }) {
    const count = Math.ceil(znodes / 5);
    await createChildren(client, "/listed", count, 0);
    const frame = encodeFrame(OpCode.getChildren, (w) =>
      GetChildrenRequest.write(w, { path: "/listed", watch: false }),
    );
    requireCount((await timed(() => client.demand(frame, "getChildren"))).readInt32BE(0), count);
  },

  async multiRead({ client, znodes, timed }) {
    const reads = pathsOfRequest(znodes, 14).map(
      (path): MultiOp => ({ type: OpCode.getData, path, watch: false }),
    );
    const frame = encodeFrame(OpCode.multiRead, (w) => writeMultiRequest(w, reads));
    const results = readMultiResponse(new JuteReader(await timed(() => client.demand(frame, "multiRead"))));
    requireCount(results.filter(({ type }) => type === OpCode.getData).length, reads.length);
  },

  async setWatches({ port, znodes, timed }) {
    const client = await SetupClient.connect(port);
    const watches = {
      relativeZxid: Number.MAX_SAFE_INTEGER,
      dataWatches: pathsOfRequest(znodes, 4),
      existWatches: [],
      childWatches: [],
    };
    const frame = encodeFrame(OpCode.setWatches, (w) => SetWatches.write(w, watches));
    await timed(() => client.demand(frame, "setWatches"));
    await client.close();
  },

  async "session end"({ port, client, znodes, timed }) {
    const owner = await SetupClient.connect(port);
    await createChildren(owner, "/members", Math.ceil(znodes / 20), 1);
    await timed(() => owner.close());
    requireCount((await client.exists("/members"))?.numChildren, 0);
  },

  async "fan-out"({ port, client, sessions, timed }) {
    const path = "/watched";
    await client.request(createTemplate(path, NO_DATA).frame);
    let left = sessions;
    let onLast = (): void => {};
    const notified = new Promise<void>((resolve) => (onLast = resolve));
    const watchers: WireConnection[] = [];
    await forEachIndex(sessions, SESSIONS_OPENING, async () => {
      watchers.push(await openWatcher(port, path, () => --left === 0 && onLast()));
    });
    const frame = encodeFrame(OpCode.setData, (w) =>
      SetDataRequest.write(w, { path, data: NO_DATA, version: -1 }),
    );
    await timed(() => Promise.all([client.demand(frame, "setData"), notified]));
    for (const watcher of watchers) watcher.reset();
  },
};

/** Runs each kind of long work twice on a new server: first with cold caches and uncompiled code, and then again. */
export async function longWork(context: BenchContext): Promise<Measured> {
  const { subjects, rounds, znodes, sessions } = context.options;
  // A snapshot would be a second disturbance, which the group `tail` measures. From 3.9.7 on, Apache accepts only 1,000
  // reads in a multiRead by default.
  const settings = { snapCount: 100_000_000, "multiRead.maxOps": 1_000_000 };
  const shape = { servers: 1, znodes, hasStallProbe: true, settings };
  const figures = await inTurns(subjects, rounds, async (name) => {
    await using cluster = await context.start(name, shape);
    const { port } = cluster;
    const client = await SetupClient.connect(port);
    const measured: number[] = [];
    const timed = async <T>(work: () => Promise<T>): Promise<T> => {
      let result!: T;
      measured.push(...(await timeAndStall(cluster, async () => (result = await work()))));
      return result;
    };
    const args = { port, client, znodes, sessions, timed };
    for (const run of Object.values(LONG_WORK)) {
      await run(args);
      await run(args);
    }
    await client.close();
    return measured;
  });
  const metrics = Object.keys(LONG_WORK)
    .flatMap((name) => [name, `${name} again`])
    .flatMap((name) => [cost(name, "ms"), cost(`${name}: longest stall`, "ms")]);
  return { metrics, figures };
}
