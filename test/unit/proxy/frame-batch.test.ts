import { expect, test } from "vitest";
import { FrameReader } from "../../../src/protocol/frame.ts";
import { FrameBatch, type FrameSink } from "../../../src/proxy/frame-batch.ts";
import { frame } from "../../support/clients/wire-client.ts";

const bytes = (text: string) => Buffer.from(text);
const framed = (...texts: string[]) => Buffer.concat(texts.map((text) => frame(bytes(text))));

/** A sink that keeps the memory that it is given. */
function keeper() {
  const writes: Buffer[] = [];
  const sink: FrameSink = (frames) => writes.push(frames) === 0;
  return { writes, sink };
}

test("joins the frames of one connection, and never overwrites memory that a socket holds", () => {
  const batch = new FrameBatch();
  const one = keeper();
  const other = keeper();
  batch.add(one.sink, bytes("a"));
  batch.add(one.sink, bytes("bb"));
  batch.add(other.sink, bytes("c"));
  batch.flush();
  expect([one.writes, other.writes]).toEqual([[framed("a", "bb")], [framed("c")]]);
});

test("keeps the order around frames that do not fit", () => {
  const batch = new FrameBatch();
  const { writes, sink } = keeper();
  const texts = ["a".repeat(100_000), "b".repeat(100_000), "c".repeat(200_000), "d"];
  for (const text of texts) batch.add(sink, bytes(text));
  batch.flush();
  expect(Buffer.concat(writes).equals(framed(...texts))).toBe(true);
});

test("does not give a connection the frames that another adds while it is flushed", () => {
  const batch = new FrameBatch();
  const other = keeper();
  const writes: Buffer[] = [];
  const resuming: FrameSink = (frames) => {
    if (writes.push(Buffer.from(frames)) === 1) batch.add(resuming, bytes("b"));
    return true;
  };
  batch.add(resuming, bytes("a"));
  batch.add(other.sink, bytes("c"));
  batch.flush();
  expect([writes, other.writes]).toEqual([[framed("a"), framed("b")], [framed("c")]]);
});

test.each([-5, -4, -3, -1, 0, 1])(
  "frames arrive whole if a payload ends %i bytes from the end of a batch",
  (offset) => {
    for (const sizes of [[128 * 1024 + offset], [96, 128 * 1024 - 100 + offset]]) {
      const [batch, written] = [new FrameBatch(), [] as Buffer[]];
      const sink = (frames: Buffer) => written.push(Buffer.from(frames)) > 0;
      const payloads = sizes.map((size) => Buffer.alloc(size, 7));
      for (const payload of payloads) batch.add(sink, payload);
      batch.flush();
      expect(Buffer.concat(written).equals(Buffer.concat(payloads.map((payload) => frame(payload))))).toBe(
        true,
      );
    }
  },
);

test("passes a large frame on in the memory in which it was reassembled", () => {
  const [reader, whole] = [new FrameReader(), frame(Buffer.alloc(1_000_000, "0123456"))];
  let payload: Buffer | undefined;
  for (let at = 0; payload === undefined; at += 65_536) {
    reader.push(whole.subarray(at, at + 65_536));
    payload = reader.next();
  }
  const calls: unknown[] = [];
  new FrameBatch().add((frames, isShared) => {
    return (
      calls.push([
        frames.equals(whole),
        frames.buffer === payload.buffer,
        frames.buffer.byteLength,
        isShared,
      ]) > 0
    );
  }, payload);
  expect(calls).toEqual([[true, true, whole.length, false]]);
});
