import * as fc from "fast-check";
import { expect, test, vi } from "vitest";
import {
  PATHS_PER_TURN,
  SLICED_READS_MAX,
  SLICING_MAX_MS,
  SlicedReads,
} from "../../../../../src/core/pipeline/fairness/sliced-reads.ts";
import { ErrorCode } from "../../../../../src/protocol/error-code.ts";
import { OpCode, Xid } from "../../../../../src/protocol/opcode.ts";
import { GetDataRequest, SetDataRequest, SetWatches2 } from "../../../../../src/protocol/records/proto.ts";
import type { TxnBody } from "../../../../../src/protocol/txn.ts";
import { bulkMulti, createOp } from "../../../../support/core/bulk-requests.ts";
import { zk } from "../../../../support/core/core-client.ts";
import { CoreHarness, type HarnessClient } from "../../../../support/core/core-harness.ts";
import { newContext, openConnection, requestOf } from "../../../../support/core/pipeline-parts.ts";
import {
  apply,
  createBody,
  deleteBody,
  logged,
  session,
  setDataBody,
} from "../../../../support/data/tree.ts";
import { servingCluster, untilServing } from "../../../../support/zab/cluster-fixtures.ts";

const SLICES = 4;
const EPHEMERAL = 1;
/** One znode in each slice of the requests. All other paths do not exist. */
const USED = Array.from({ length: SLICES }, (_, at) => `/used-${at}`);
const PATHS = USED.flatMap((used) => [
  used,
  ...Array.from({ length: PATHS_PER_TURN - 1 }, (_, at) => `/no-such-znode${used}-${at}`),
]);

const multiRead = (paths = PATHS) =>
  bulkMulti(paths.map((path) => ({ type: OpCode.getData, path, watch: false })));
const setWatches = (list: "dataWatches" | "existWatches" | "childWatches" | "persistentRecursiveWatches") =>
  SetWatches2.encode({
    relativeZxid: 5,
    dataWatches: [],
    existWatches: [],
    childWatches: [],
    persistentWatches: [],
    persistentRecursiveWatches: [],
    [list]: PATHS,
  });

function start(sliceMicros = 500) {
  const harness = new CoreHarness({ server: { limits: { sliceMicros } } });
  const reader = harness.connect();
  const writer = harness.connect();
  const owner = harness.connect();
  zk.create(writer, USED[0]!);
  zk.create(owner, USED[1]!, { flags: EPHEMERAL });
  zk.create(writer, USED[3]!);
  harness.autoTake = false;
  const turns = (count: number): void => {
    for (let turn = 0; turn < count; turn++) for (const id of [...harness.full]) harness.take(id);
  };
  return { harness, reader, writer, owner, turns };
}

const zxidOf = (frame: Buffer): number => Number(frame.readBigInt64BE(4));

test.each([
  ["multiRead", OpCode.multiRead, multiRead()],
  ["setWatches", OpCode.setWatches2, setWatches("childWatches")],
])("other clients read and write during a large %s, and its session stays in order", (_, type, body) => {
  const { reader, writer, turns } = start();
  const xids = [reader.request(type, body), reader.request(OpCode.ping, undefined, Xid.ping)];
  for (let turn = 0; turn < SLICES; turn++) {
    turns(1);
    expect([zk.getData(writer, "/"), zk.create(writer, `/other-${turn}`)]).toEqual([0, 0]);
    expect(reader.frames).toEqual([]);
  }
  turns(3);
  const answered = reader.frames.map((frame) => frame.readInt32BE(0));
  expect(answered.filter((xid) => xid !== Xid.notification)).toEqual(xids);
});

const write = fc.record({
  turns: fc.nat(2),
  kind: fc.constantFrom("set", "create", "delete", "child", "acl", "multi", "close"),
  path: fc.constantFrom(...USED, "/other"),
});

function perform(writer: HarnessClient, owner: HarnessClient, kind: string, path: string): void {
  if (kind === "set") zk.setData(writer, path, Buffer.from("new"));
  else if (kind === "create") zk.create(writer, path);
  else if (kind === "delete") zk.delete(writer, path);
  else if (kind === "child") zk.create(writer, `${path}/child`);
  else if (kind === "acl") zk.setAcl(writer, path, [{ perms: 30, id: { scheme: "world", id: "anyone" } }]);
  else if (kind === "multi")
    writer.call(OpCode.multi, bulkMulti([{ type: OpCode.setData, path, data: null, version: -1 }]));
  else if (!owner.isClosed) owner.request(OpCode.closeSession);
}

test("a sliced read yields the replies and events of an uninterrupted read at the zxid of its reply", async () => {
  const requests = [
    [OpCode.multiRead, multiRead()],
    [OpCode.setWatches2, setWatches("dataWatches")],
    [OpCode.setWatches2, setWatches("existWatches")],
    [OpCode.setWatches2, setWatches("childWatches")],
    [OpCode.setWatches2, setWatches("persistentRecursiveWatches")],
  ] as const;
  let overtaken = 0;
  await fc.assert(
    fc.property(
      fc.constantFrom(...requests),
      fc.array(write, { minLength: 1, maxLength: 6 }),
      ([type, body], writes) => {
        const sliced = start();
        const before = sliced.harness.lastZxid;
        const xid = sliced.reader.request(type, body);
        for (const { turns, kind, path } of writes) {
          sliced.turns(turns);
          perform(sliced.writer, sliced.owner, kind, path);
        }
        sliced.turns(SLICES + 2);
        const zxid = zxidOf(sliced.reader.frames.find((frame) => frame.readInt32BE(0) === xid)!);
        if (zxid > before) overtaken++;

        const whole = start(0);
        let isSent = false;
        for (const next of [...writes, undefined]) {
          if (!isSent && whole.harness.lastZxid === zxid) isSent = whole.reader.request(type, body) > 0;
          if (next !== undefined) perform(whole.writer, whole.owner, next.kind, next.path);
        }
        expect(Buffer.concat(sliced.reader.frames).equals(Buffer.concat(whole.reader.frames))).toBe(true);
      },
    ),
    { numRuns: 150 },
  );
  expect(overtaken).toBeGreaterThan(0);
});

test("is answered before a write changes the usage of a quota that it has read", () => {
  const { reader, writer, turns } = start();
  reader.request(OpCode.multiRead, multiRead(["/zookeeper/quota/other/zookeeper_stats", ...PATHS]));
  turns(1);
  expect(reader.frames).toEqual([]);
  zk.create(writer, "/other");
  expect(reader.frames).toHaveLength(1);
});

test("does not see a later write of its own session", () => {
  const { harness, reader, turns } = start();
  const before = harness.lastZxid;
  const first = reader.request(OpCode.multiRead, multiRead());
  turns(1);
  const second = reader.request(
    OpCode.setData,
    SetDataRequest.encode({ path: USED[3]!, data: null, version: -1 }),
  );
  turns(SLICES + 1);
  expect([reader.reply(), reader.reply()]).toMatchObject([
    { xid: first, zxid: before },
    { xid: second, zxid: before + 1 },
  ]);
});

test("leaves no watch behind if its connection closes", () => {
  const { harness, reader, writer, turns } = start();
  reader.request(OpCode.setWatches2, setWatches("existWatches"));
  turns(2);
  expect(harness.machine.watches.watchCount).toBeGreaterThan(0);
  harness.drop(reader.id);
  zk.setData(writer, USED[0]!, null);
  turns(SLICES);
  expect([harness.machine.watches.watchCount, harness.machine.outstandingRequests]).toEqual([0, 0]);
});

test("has no effect if it is malformed", () => {
  const { harness, reader, turns } = start();
  reader.request(OpCode.setWatches2, setWatches("existWatches").subarray(0, -1));
  turns(1);
  expect([reader.reply().err, harness.machine.watches.watchCount]).toEqual([ErrorCode.MARSHALLINGERROR, 0]);
  turns(SLICES);
  expect(reader.call(OpCode.getData, GetDataRequest.encode({ path: "/", watch: false })).err).toBe(0);
});

test("runs to its end once it has taken too long", () => {
  const { harness, reader, turns } = start();
  reader.request(OpCode.multiRead, multiRead());
  turns(1);
  harness.drift(SLICING_MAX_MS);
  turns(1);
  expect(reader.frames).toHaveLength(1);
});

test("only a few run in slices at a time", () => {
  const { harness, turns } = start();
  const readers = Array.from({ length: SLICED_READS_MAX + 1 }, () => harness.connect());
  for (const reader of readers) reader.request(OpCode.multiRead, multiRead());
  turns(1);
  expect(readers.map(({ frames }) => frames.length)).toEqual([...Array(SLICED_READS_MAX).fill(0), 1]);
});

test("handles the same number of paths in each turn", () => {
  const { harness, reader, turns } = start();
  reader.request(OpCode.setWatches2, setWatches("persistentRecursiveWatches"));
  const watched = [1, 2].map(() => {
    turns(1);
    return harness.machine.watches.watchCount;
  });
  expect(watched).toEqual([PATHS_PER_TURN, 2 * PATHS_PER_TURN]);
});

const pathOf = (chars: number, letter: string): string => `/${letter.repeat(chars - 1)}`;

test.each<[string, boolean, (world: ReturnType<typeof start>) => unknown]>([
  ["a new session", false, ({ harness }) => harness.connect()],
  ["the end of a session without ephemerals", false, ({ writer }) => writer.call(OpCode.closeSession)],
  ["the end of a session with ephemerals", true, ({ owner }) => owner.call(OpCode.closeSession)],
  ["a multi elsewhere", false, ({ writer }) => writer.call(OpCode.multi, bulkMulti([createOp("/other")]))],
  ["a long path elsewhere", false, ({ writer }) => zk.create(writer, pathOf(1024, "b"))],
  ["a long path that it has read", true, ({ writer }) => zk.create(writer, pathOf(1024, "a"))],
  ["a very long path that it has read", true, ({ writer }) => zk.create(writer, pathOf(1025, "a"))],
])("is completed at once by %s: %s", (_, isAnswered, act) => {
  const world = start();
  world.reader.request(OpCode.multiRead, multiRead([pathOf(1024, "a"), pathOf(1025, "a"), ...PATHS]));
  world.turns(1);
  act(world);
  expect(world.reader.frames.length > 0).toBe(isAnswered);
});

test.each<[string, (world: ReturnType<typeof start>, readers: HarnessClient[]) => unknown]>([
  ["have lost their connections", ({ harness }, readers) => readers.map(({ id }) => harness.drop(id))],
  ["were completed by a write", ({ writer }) => zk.setData(writer, USED[0]!, null)],
  ["have ended", ({ turns }) => turns(SLICES + 2)],
])("reads that %s make room for the next one", (_, end) => {
  const world = start();
  const readers = Array.from({ length: SLICED_READS_MAX }, () => world.harness.connect());
  for (const reader of readers) reader.request(OpCode.multiRead, multiRead());
  world.turns(1);
  end(world, readers);
  world.reader.request(OpCode.multiRead, multiRead());
  world.turns(2);
  expect(world.reader.frames).toEqual([]);
  world.turns(SLICES);
  expect(world.reader.frames).toHaveLength(1);
});

test.each([0, 2])("survives an election after %i slices, and its watches fire once", (slices) => {
  const cluster = servingCluster(3);
  const reader = cluster.connect(1);
  const writer = cluster.connect(2);
  const turns = (count: number): void => {
    for (let turn = 0; turn < count; turn++) cluster.step(1, { kind: "outputTaken", connection: reader.id });
  };
  const xid = reader.request(OpCode.setWatches2, setWatches("existWatches"));
  turns(slices);
  // Only the next leader commits this write.
  cluster.hold(2, 3);
  writer.request(OpCode.create, zk.createBody(USED[0]!));
  cluster.kill(3);
  cluster.release();
  untilServing(cluster, 1, 2);
  turns(SLICES + 2);
  expect(reader.frames.map((frame) => frame.readInt32BE(0)).sort()).toEqual([Xid.notification, xid]);
});

test.each<[string, TxnBody, boolean]>([
  ["/", createBody("/b"), true],
  ["/", setDataBody("/", null, 1), true],
  ["/a", createBody("/a/b/c"), true],
  ["/a", createBody("/ab"), false],
  ["/a", { type: OpCode.multi, txns: [createBody("/b"), deleteBody("/a"), createBody("/c")] }, true],
  ["/a", { type: OpCode.multi, txns: [createBody("/b")] }, false],
  ["/a", { type: OpCode.closeSession, paths2Delete: null }, true],
  ["/zookeeper/quota", createBody("/b"), true],
])(
  "a read that has passed %s completes before txn %# only if that could change it",
  (path, body, isCompleted) => {
    const context = newContext();
    const connection = openConnection(context);
    apply(context.database.tree, 1, createBody("/a", null, { ephemeral: true }), { session: session(1) });
    const complete = vi.fn();
    const reads = new SlicedReads(context, complete);
    reads.advance(
      requestOf({ op: OpCode.multiRead, body: multiRead([path, ...PATHS]) }, connection),
      connection,
    );
    reads.beforeTxn(logged(2, body, session(1)));
    expect(complete).toHaveBeenCalledTimes(Number(isCompleted));
  },
);

test("completing the read of a closed connection sets no watch", () => {
  const context = newContext();
  const connection = openConnection(context);
  const reads = new SlicedReads(context, () => {});
  const read = requestOf({ op: OpCode.setWatches2, body: setWatches("existWatches") }, connection);
  reads.advance(read, connection);
  context.connections.close(connection);
  reads.complete(read);
  expect(context.watchEvents.watches.watchCount).toBe(0);
});
