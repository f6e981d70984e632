import { describe, expect, it } from "vitest";
import { makeZxid } from "../../../../src/protocol/zxid.ts";
import { LOG_HEADER_BYTES, RECORD_FRAME_BYTES, writeRecord } from "../../../../src/storage/log/log-format.ts";
import type { FramedRecord } from "../../../../src/storage/repair/framed-records.ts";
import { HoleFilling } from "../../../../src/storage/repair/hole-filling.ts";

function record(epoch: number, counter: number, size = 60): FramedRecord {
  const zxid = makeZxid(epoch, counter);
  const payload = Buffer.alloc(size, epoch * 16 + counter);
  payload.writeBigInt64BE(BigInt(zxid), 12);
  const frame = Buffer.alloc(size + RECORD_FRAME_BYTES);
  writeRecord(frame, 0, payload);
  return { zxid, frame };
}

const GARBAGE = Buffer.alloc(60 + RECORD_FRAME_BYTES, 0xee);

/** Fills a hole that follows txn 5 of epoch 1. `parts` are the rest of the file. */
function fill(parts: Buffer[], copies: FramedRecord[], isInLastEpoch = false): Buffer | undefined {
  const used = Buffer.concat(parts);
  const filling = new HoleFilling({
    file: { name: "log.100000001", zxid: makeZxid(1, 1) },
    offset: 400,
    previous: makeZxid(1, 5),
    remains: Buffer.concat([used], 1000),
    usedBytes: used.length,
    isInLastEpoch,
  });
  for (const copy of copies) filling.offer([copy], 1);
  return filling.result?.bytes;
}

describe("filling a hole in a log", () => {
  it("uses the txns up to the next intact record, once it has all of them", () => {
    const sixth = record(1, 6);
    const seventh = record(1, 7);
    const parts = [GARBAGE, GARBAGE, record(1, 8).frame];
    expect(fill(parts, [sixth])).toBeUndefined();
    expect(fill(parts, [record(2, 1), seventh, sixth])).toEqual(Buffer.concat([sixth.frame, seventh.frame]));
  });

  it("does not guess which epoch a destroyed record was in", () => {
    for (const copy of [record(1, 6), record(2, 1)]) {
      expect(fill([GARBAGE], [copy])).toBeUndefined();
      expect(fill([GARBAGE, record(3, 1).frame], [copy])).toBeUndefined();
    }
  });

  it("identifies a destroyed last record if the server has accepted no later epoch", () => {
    expect(fill([GARBAGE], [record(1, 6)], true)).toEqual(record(1, 6).frame);
    expect(fill([GARBAGE], [record(2, 1)], true)).toBeUndefined();
  });

  it("finds a last record among those of other histories, whichever bit is flipped", () => {
    const lost = record(2, 1);
    const others = [record(1, 6), record(3, 1)];
    for (let bit = 0; bit < lost.frame.length * 8; bit++) {
      const damaged = Buffer.from(lost.frame);
      damaged[bit >> 3]! ^= 1 << (bit & 7);
      expect(fill([damaged], others)).toBeUndefined();
      expect(fill([damaged], [...others, lost])?.equals(lost.frame)).toBe(true);
    }
  });

  it("rejects copies that do not fit, or that would overwrite an intact record", () => {
    expect(fill([GARBAGE], [record(1, 6, 48)], true)).toBeUndefined();
    expect(fill([GARBAGE], [record(1, 6, 72)], true)).toBeUndefined();
    expect(fill([GARBAGE, record(1, 9).frame], [record(1, 6)], true)).toBeUndefined();
    expect(fill([GARBAGE, record(1, 9).frame], [record(1, 6, 133)], true)).toBeUndefined();
  });
});

it("a zxid of epoch 0 does not identify a destroyed record, since every standalone server uses it", () => {
  const isFilled = (epoch: number): boolean => {
    const remains = Buffer.concat([GARBAGE, record(epoch, 7).frame]);
    const file = { name: "log", zxid: makeZxid(epoch, 1) };
    const filling = new HoleFilling({
      file,
      offset: 400,
      previous: makeZxid(epoch, 5),
      remains,
      usedBytes: remains.length,
      isInLastEpoch: true,
    });
    filling.offer([record(epoch, 6)], 1);
    return filling.result !== undefined;
  };
  expect([0, 1].map(isFilled)).toEqual([false, true]);
});

it("a destroyed header needs no copies if the txn that names the file follows it", () => {
  const headerBefore = (counter: number): string | undefined => {
    const remains = Buffer.concat([GARBAGE.subarray(0, LOG_HEADER_BYTES), record(1, counter).frame]);
    const file = { name: "log.100000001", zxid: makeZxid(1, 1) };
    const hole = {
      file,
      offset: 0,
      previous: undefined,
      remains,
      usedBytes: remains.length,
      isInLastEpoch: true,
    };
    return new HoleFilling(hole).result?.bytes.toString("latin1", 0, 4);
  };
  expect([1, 2].map(headerBefore)).toEqual(["ZKLG", undefined]);
});

it("one proven record does not prove the others of a hole", () => {
  expect(fill([GARBAGE, GARBAGE], [record(1, 6), record(1, 7)])).toBeUndefined();
  expect(fill([GARBAGE, GARBAGE, record(2, 2).frame], [record(1, 6), record(2, 1)])).toBeUndefined();
});
