import { expect, it } from "vitest";
import { BackPressure } from "../../../../../src/core/pipeline/flow/back-pressure.ts";
import { Outbox } from "../../../../../src/core/pipeline/replies/outbox.ts";
import { JuteWriter } from "../../../../../src/protocol/jute-writer.ts";
import { OpCode } from "../../../../../src/protocol/opcode.ts";
import { GetDataRequest, SetDataRequest } from "../../../../../src/protocol/records/proto.ts";
import { requestBytes } from "../../../../support/clients/wire-client.ts";
import { CoreHarness } from "../../../../support/core/core-harness.ts";
import { newConnection } from "../../../../support/core/pipeline-parts.ts";
import { serverOptions } from "../../../../support/core/server-options.ts";
import { override } from "../../../../support/override.ts";

const MIB = 1024 * 1024;
const read = (xid: number) => requestBytes(xid, OpCode.getData, GetDataRequest, { path: "/", watch: false });

function withLargeRoot(): CoreHarness {
  // Fair scheduling is off, because it would end a turn long before this bound.
  const harness = new CoreHarness({ server: { limits: { sliceMicros: 0 } } });
  const data = new Uint8Array(1_000_000);
  harness.connect().callRecord(OpCode.setData, SetDataRequest, { path: "/", data, version: -1 });
  harness.autoTake = harness.autoTurn = false;
  return harness;
}

it("does not run the waiting reads of a client that does not read when its session expires", () => {
  const harness = withLargeRoot();
  const client = harness.connect(4_000);
  for (let xid = 1; xid <= 10; xid++)
    harness.machine.step({ kind: "frame", connection: client.id, bytes: read(xid) }, harness.now);
  harness.outputStatus = { pendingBytes: MIB, isMoving: false };
  harness.advance(8_000);
  expect(harness.txns().at(-1)?.body.type).toBe(OpCode.closeSession);
  expect([client.frames.length, client.isClosed]).toEqual([2, true]);
});

it("builds about 32 MiB of replies per turn, and serves the deferred clients first in the next", () => {
  const harness = withLargeRoot();
  const clients = Array.from({ length: 36 }, () => harness.connect());
  for (const [i, { id }] of clients.entries()) {
    for (const xid of i === 0 ? [1, 2, 3] : [1, 2])
      harness.machine.step({ kind: "frame", connection: id, bytes: read(xid) }, harness.now);
  }
  const endTurn = (): string => {
    harness.endTurn();
    return clients.map(({ frames }) => frames.length).join("");
  };
  expect(endTurn()).toBe("2".repeat(17).padEnd(36, "0"));
  expect(endTurn()).toBe("2".repeat(32).padEnd(36, "1"));
  expect(endTurn()).toBe("3".padEnd(36, "2"));
  endTurn();
  expect(harness.delayed.size).toBe(0);
  for (const client of clients) expect([client.reply().xid, client.reply().xid]).toEqual([1, 2]);
});

it("rejects large reads before a write once a turn's replies exceed 512 MiB, until the next turn", () => {
  const outbox = new Outbox();
  const pressure = new BackPressure(serverOptions().limits, outbox, { requests: 1000 });
  const rejectionAfter = (length: number) => {
    const connection = newConnection(1, { output: override(new JuteWriter(), { length }) });
    outbox.isFull(connection);
    return pressure.rejectionOfForcedRead(connection);
  };
  for (let i = 0; i < 4; i++) expect(rejectionAfter(128 * MIB)).toBeUndefined();
  expect(rejectionAfter(MIB)).toContain("limit 536870912 bytes");
  expect(rejectionAfter(100)).toBeUndefined();
  outbox.take();
  expect(rejectionAfter(MIB)).toBeUndefined();
});

it("lowers that limit to a quarter of a small machine's memory", () => {
  const outbox = new Outbox();
  const pressure = new BackPressure(
    serverOptions().limits,
    outbox,
    { requests: 1000 },
    { bufferBytesMax: (256 * MIB) / 64 },
  );
  const rejections = [63, 1, 1].map((mib) => {
    const connection = newConnection(1, { output: override(new JuteWriter(), { length: mib * MIB }) });
    outbox.isFull(connection);
    return pressure.rejectionOfForcedRead(connection);
  });
  expect(rejections).toEqual([undefined, undefined, expect.stringContaining(`limit ${64 * MIB} bytes`)]);
});

it.each([
  ["many small", 300, 100],
  ["smaller", 120, 100_000],
])("reuses the memory of a large reply, although %s ones have filled the pool", (_, count, bytes) => {
  const outbox = new Outbox();
  /** Sends outputs of these sizes in one turn, and returns the memory of the last. */
  const turn = (sizes: number[]) => {
    for (const size of sizes) outbox.writer(newConnection(1)).writeRaw(new Uint8Array(size));
    const { output } = outbox.take();
    for (const each of output) outbox.reuse(each);
    return output.at(-1)!.bytes.buffer;
  };
  const first = turn([...Array(count).fill(bytes), MIB]);
  expect(turn([MIB]) === first).toBe(true);
});

it.each([
  ["many small writers", Array(300).fill(100), 256],
  ["a writer above its size", [100, 13 * MIB], 1],
])("keeps the first writers in the pool when it is offered %s", (_, sizes: number[], kept) => {
  const outbox = new Outbox();
  const borrow = () => outbox.writer(newConnection(1));
  const writers = sizes.map(borrow);
  for (const [at, writer] of writers.entries()) writer.writeRaw(new Uint8Array(sizes[at]!));
  for (const output of outbox.take().output) outbox.reuse(output);
  const reused = sizes.map(() => writers.indexOf(borrow())).filter((at) => at >= 0);
  expect(reused.reverse()).toEqual([...Array(kept).keys()]);
});
