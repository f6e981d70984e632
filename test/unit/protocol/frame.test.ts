import { describe, expect, it } from "vitest";
import { FrameLengthError, FrameReader } from "../../../src/protocol/frame.ts";

function frame(payload: string): Buffer {
  const bytes = Buffer.alloc(4 + payload.length);
  bytes.writeInt32BE(payload.length, 0);
  bytes.write(payload, 4, "latin1");
  return bytes;
}

function drain(reader: FrameReader): string[] {
  const out: string[] = [];
  for (let payload = reader.next(); payload !== undefined; payload = reader.next()) {
    out.push(payload.toString("latin1"));
  }
  return out;
}

describe("FrameReader", () => {
  it("splits a chunk of several frames, including an empty one", () => {
    const reader = new FrameReader(100);
    reader.push(Buffer.concat([frame("one"), frame(""), frame("three")]));
    expect(drain(reader)).toEqual(["one", "", "three"]);
    expect(reader.pendingBytes).toBe(0);
  });

  it("returns whole frames as views and fragmented ones as copies", () => {
    const reader = new FrameReader(100);
    const chunk = Buffer.concat([frame("whole"), frame("broken").subarray(0, 7)]);
    reader.push(chunk);
    const whole = reader.next()!;
    expect(whole.buffer).toBe(chunk.buffer);
    expect(reader.next()).toBeUndefined();
    chunk.fill(0); // the caller may now reuse the chunk's memory
    reader.push(frame("broken").subarray(7));
    const broken = reader.next()!;
    expect(broken.toString()).toBe("broken");
    reader.push(frame("another"));
    expect(drain(reader)).toEqual(["another"]);
    expect(broken.toString()).toBe("broken");
  });

  it("assembles frames that arrive byte by byte", () => {
    const reader = new FrameReader(100);
    const out: string[] = [];
    for (const byte of Buffer.concat([frame("ab"), frame("c".repeat(90))])) {
      reader.push(Buffer.of(byte));
      out.push(...drain(reader));
    }
    expect(out).toEqual(["ab", "c".repeat(90)]);
  });

  it("accepts a payload of exactly the limit, and rejects one byte more before it has arrived", () => {
    const reader = new FrameReader(8);
    reader.push(frame("12345678"));
    expect(drain(reader)).toEqual(["12345678"]);
    reader.push(Buffer.of(0, 0, 0, 9));
    expect(() => reader.next()).toThrow(new FrameLengthError(9, 8));
    expect(() => reader.next()).toThrow(/9 bytes is out of range \(limit jute\.maxbuffer = 8 bytes\)/);
  });

  it("rejects a negative length, even a fragmented one", () => {
    const reader = new FrameReader(8);
    reader.push(Buffer.of(0xff, 0xff));
    expect(reader.next()).toBeUndefined();
    reader.push(Buffer.of(0xff, 0xff));
    expect(() => reader.next()).toThrow(expect.objectContaining({ name: "FrameLengthError", length: -1 }));
  });

  it("peeks at the first four bytes, so that a four-letter word can be distinguished from a length", () => {
    const reader = new FrameReader(100);
    reader.push(Buffer.from("st"));
    expect(reader.peekInt()).toBeUndefined();
    reader.push(Buffer.from("mk12345678"));
    expect(reader.peekInt()).toBe(Buffer.from("stmk").readInt32BE());
    expect(reader.pendingBytes).toBe(12);
    expect(reader.takeRest().toString()).toBe("stmk12345678");
    expect(reader.pendingBytes).toBe(0);
    reader.push(frame("x"));
    expect(reader.peekInt()).toBe(1);
    expect(drain(reader)).toEqual(["x"]);
  });

  it("keeps unread bytes when the next chunk is pushed", () => {
    const reader = new FrameReader(100);
    reader.push(Buffer.concat([frame("a"), frame("b"), frame("c").subarray(0, 2)]));
    expect(reader.next()?.toString()).toBe("a");
    reader.push(Buffer.concat([frame("c").subarray(2), frame("d")]));
    expect(drain(reader)).toEqual(["b", "c", "d"]);
  });

  it("allocates no memory for announced bytes that have not arrived", () => {
    const reader = new FrameReader(0x7fffffff);
    const before = process.memoryUsage().arrayBuffers;
    for (let i = 0; i < 50; i++) {
      const silent = new FrameReader(0x7fffffff);
      silent.push(Buffer.of(0x7f, 0xff, 0xff, 0xff, 1));
      expect(silent.next()).toBeUndefined();
    }
    expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(2_000_000);
    expect(reader.pendingBytes).toBe(0);
  });
});

it("payloads and the rest stay intact for every size of chunks that share one array", () => {
  const stream = Uint8Array.of(0, 0, 0, 2, 1, 2, 0, 0, 0, 0, 0, 0, 0, 2, 3, 4, 0, 0, 0, 9, 5);
  const reader = new FrameReader();
  for (let size = 1; size <= stream.length; size++) {
    const payloads: Buffer[] = [];
    for (let at = 0; at < stream.length; at += size) {
      reader.push(stream.subarray(at, at + size));
      for (let payload = reader.next(); payload; payload = reader.next()) payloads.push(payload);
    }
    expect([reader.peekInt(), reader.pendingBytes]).toEqual([9, 5]);
    expect([...payloads, reader.takeRest()].map((bytes) => bytes.toString("hex"))).toEqual([
      "0102",
      "",
      "0304",
      "0000000905",
    ]);
  }
});
