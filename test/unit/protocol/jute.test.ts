import { describe, expect, it } from "vitest";
import { SHORT_STRING_BYTES_MAX } from "../../../src/protocol/decode-string.ts";
import { Int64 } from "../../../src/protocol/int64.ts";
import { FIELD_BYTES_MAX, JuteError, JuteReader } from "../../../src/protocol/jute-reader.ts";
import { JuteWriter, setLong } from "../../../src/protocol/jute-writer.ts";
import { boolean, buffer, int, record, ustring, vector } from "../../../src/protocol/record.ts";
import { ACL, Stat, StatPersisted } from "../../../src/protocol/records/data.ts";
import { readStat } from "../../../src/protocol/stat-reader.ts";
import { makeZxid, ZXID_NONE, ZXID_ZERO, type Zxid } from "../../../src/protocol/zxid.ts";

const reader = (hex: string, limit?: number) =>
  new JuteReader(Buffer.from(hex.replace(/ /g, ""), "hex"), limit);

function written(write: (writer: JuteWriter) => void): string {
  const writer = new JuteWriter(1);
  write(writer);
  return writer.bytes().toString("hex");
}

describe("numbers", () => {
  it("reads any non-zero byte as true and writes 0 or 1", () => {
    expect([reader("00").readBoolean(), reader("01").readBoolean(), reader("80").readBoolean()]).toEqual([
      false,
      true,
      true,
    ]);
    expect(written((w) => [w.writeBoolean(true), w.writeBoolean(false)])).toBe("0100");
  });

  it.each([0, 1, -1, 0x7fffffff, -0x80000000, 256])("int %i", (value) => {
    const hex = written((w) => w.writeInt(value));
    expect(hex).toHaveLength(8);
    expect(Buffer.from(hex, "hex").readInt32BE()).toBe(value);
    expect(reader(hex).readInt()).toBe(value);
  });

  it.each([0, 1, -1, 2 ** 32, -(2 ** 32), -(2 ** 32) - 1, 2 ** 53 - 1, -(2 ** 53) + 1, -(2 ** 63)])(
    "long %d",
    (value) => {
      const hex = written((w) => w.writeLong(value));
      expect(Buffer.from(hex, "hex").readBigInt64BE()).toBe(BigInt(value));
      expect(reader(hex).readLong()).toBe(value);
    },
  );

  it.each([
    "ffffffffffffffff",
    "8000000000000000",
    "7fffffffffffffff",
    "0100001b303b0000",
    "00000000ffffffff",
  ])("Int64 %s keeps all its bits", (hex) => {
    const value = reader(hex).readInt64();
    expect(written((w) => w.writeInt64(value))).toBe(hex);
    expect(value.key).toBe(hex.replace(/^0+/, ""));
  });

  it("zxid: none, zero, epochs, an observer's vote; rejected if a double would round it", () => {
    const zxids = [ZXID_NONE, ZXID_ZERO, makeZxid(1, 2), makeZxid(0x1fffff, 0xffffffff), -(2 ** 63) as Zxid];
    for (const zxid of zxids) {
      const hex = written((w) => w.writeZxid(zxid));
      expect(Buffer.from(hex, "hex").readBigInt64BE()).toBe(BigInt(zxid));
      expect(reader(hex).readZxid()).toBe(zxid);
    }
    for (const hex of ["0020000000000000", "7fffffffffffffff", "8000000000000001", "ff00000000000000"]) {
      expect(() => reader(hex).readZxid()).toThrow(/epoch above 0x1fffff/);
    }
  });
});

describe("buffers and strings", () => {
  it("distinguishes null from empty", () => {
    expect(written((w) => w.writeBuffer(null))).toBe("ffffffff");
    expect(written((w) => w.writeBuffer(new Uint8Array(0)))).toBe("00000000");
    expect(written((w) => w.writeString(null))).toBe("ffffffff");
    expect(written((w) => w.writeString(""))).toBe("00000000");
    expect(reader("ffffffff").readBuffer()).toBeNull();
    expect(reader("00000000").readBuffer()).toHaveLength(0);
    expect(reader("ffffffff").readString()).toBeNull();
    expect(reader("00000000").readString()).toBe("");
  });

  it("reads a buffer as a view, not a copy", () => {
    const bytes = Buffer.from("00000002abcd", "hex");
    const view = new JuteReader(bytes).readBuffer()!;
    bytes[4] = 0x11;
    expect(Buffer.from(view).toString("hex")).toBe("11cd");
  });

  it.each([
    ["ASCII", "/zoo", "000000042f7a6f6f"],
    ["two and three bytes", "é€", "00000005c3a9e282ac"],
    ["the last of two bytes, the first of three", "\u07ff\u0800", "00000005dfbfe0a080"],
    ["NUL stays one byte", "\0", "0000000100"],
  ])("UTF-8: %s", (_what, text, hex) => {
    expect(written((w) => w.writeString(text))).toBe(hex);
    expect(reader(hex).readString()).toBe(text);
  });

  it("writes characters beyond the BMP as two surrogates of three bytes each, as Java's jute (client-protocol 1.2)", () => {
    expect(written((w) => w.writeString("😀"))).toBe("00000006eda0bdedb880");
    expect(written((w) => w.writeString("\ud800"))).toBe("00000003eda080");
  });

  it("reads real UTF-8 beyond the BMP, and malformed bytes as U+FFFD", () => {
    expect(reader("00000004f09f9880").readString()).toBe("😀");
    expect(reader("00000003 61ff62").readString()).toBe("a\ufffdb");
    expect(reader("00000001 c3").readString()).toBe("\ufffd");
    expect(reader("00000006 eda0bdedb880").readString()).toMatch(/^\ufffd+$/);
  });

  it("reads strings of every length around the limit of the fast path, with and without ASCII", () => {
    const lengths = Array.from({ length: SHORT_STRING_BYTES_MAX + 3 }, (_, length) => length);
    const texts = lengths.flatMap((n) => ["a".repeat(n), "\x7f".repeat(n), `${"b".repeat(n)}ü`]);
    const all = reader(written((w) => texts.map((text) => w.writeString(text))));
    expect(texts.map(() => all.readString())).toEqual(texts);
  });

  it("grows from one byte to any written size", () => {
    const text = "x€".repeat(5000);
    const writer = new JuteWriter(1);
    writer.writeString(text);
    writer.writeBuffer(Buffer.alloc(100_000, 3));
    const back = new JuteReader(writer.bytes());
    expect(back.readString()).toBe(text);
    expect(back.readBuffer()).toHaveLength(100_000);
    expect(back.remaining).toBe(0);
  });
});

describe("limits", () => {
  it("limits a field to jute.maxbuffer plus its extra size by default", () => {
    expect(FIELD_BYTES_MAX).toBe(2 * 1_048_575);
    const header = Buffer.alloc(4 + FIELD_BYTES_MAX + 1);
    header.writeInt32BE(FIELD_BYTES_MAX, 0);
    expect(new JuteReader(header).readBuffer()).toHaveLength(FIELD_BYTES_MAX);
    header.writeInt32BE(FIELD_BYTES_MAX + 1, 0);
    expect(() => new JuteReader(header).readBuffer()).toThrow(/Unreasonable length = 2097151 of a buffer/);
  });

  it("rejects lengths below -1, above the limit, or beyond the end", () => {
    expect(() => reader("fffffffe").readBuffer()).toThrow(/Unreasonable length = -2/);
    expect(() => reader("80000000").readString()).toThrow(/Unreasonable length = -2147483648/);
    expect(() => reader("00000009 112233445566778899", 8).readBuffer()).toThrow(/limit 8 bytes/);
    expect(() => reader("00000003 1122").readString()).toThrow(
      /string at offset 4 needs 3 bytes, 2 are left/,
    );
  });

  it("reads a count of -1 as null and other negative counts as empty, and rejects a count that cannot fit", () => {
    const ints = vector(int);
    expect(ints.read(reader("ffffffff"))).toBeNull();
    expect(ints.read(reader("fffffffe"))).toEqual([]);
    expect(ints.read(reader("80000000"))).toEqual([]);
    expect(ints.read(reader("00000002 0000000100000002"))).toEqual([1, 2]);
    expect(() => ints.read(reader("00000003 0000000100000002"))).toThrow(
      /vector of 3 elements cannot fit into 8/,
    );
    expect(() => vector(ACL).read(reader(`7fffffff${"00".repeat(64)}`))).toThrow(JuteError);
    expect(() => vector(ustring).read(reader("40000000"))).toThrow(JuteError);
    expect(() => vector(buffer).read(reader("00000001"))).toThrow(JuteError);
  });

  it("rejects a position outside the bytes", () => {
    const r = reader("0011");
    r.position = 2;
    expect(r.remaining).toBe(0);
    expect(() => {
      r.position = 3;
    }).toThrow("position 3 is outside 0..2");
    expect(() => {
      r.position = -1;
    }).toThrow(JuteError);
  });

  it("computes the size of fixed records", () => {
    expect(Stat.bytesMin).toBe(68);
    expect(StatPersisted.bytesMin).toBe(60);
  });
});

describe("JuteWriter memory", () => {
  it("transfers its memory with take, and keeps it with reset", () => {
    const writer = new JuteWriter(16);
    writer.writeInt(7);
    const taken = writer.take();
    writer.writeInt(9);
    expect(taken.toString("hex")).toBe("00000007");
    const { capacity } = writer;
    writer.reset();
    writer.writeInt(1);
    writer.writeInt(2);
    writer.reset(4);
    expect([writer.length, writer.capacity, writer.bytes().toString("hex")]).toEqual([
      4,
      capacity,
      "00000001",
    ]);
  });

  it("extends into its current memory, also after it has grown or was taken", () => {
    const writer = new JuteWriter(Buffer.alloc(12).subarray(4));
    writer.extend(4).setInt32(0, 1);
    writer.extend(8).setInt32(8, 2);
    writer.setInt(4, 0);
    const taken = writer.take();
    writer.extend(4).setInt32(0, 3);
    expect([taken.toString("hex"), writer.bytes().toString("hex")]).toEqual([
      "000000010000000000000002",
      "00000003",
    ]);
  });

  it.each([0, -1, 2 ** 31, 2 ** 32 + 5, -(2 ** 40) - 1, 2 ** 53 - 1, -(2 ** 63)])(
    "stores %d as an int64",
    (value) => {
      const view = new JuteWriter().extend(8);
      setLong(view, 0, value);
      expect(view.getBigInt64(0)).toBe(BigInt(value));
    },
  );

  it("writes Int64 values that compare by value", () => {
    expect(new Int64(1, 2).equals(Int64.fromHex("0x100000002"))).toBe(true);
  });
});

describe("reading in place", () => {
  it("reads a common string, a similar one and null, and rejects a truncated one", () => {
    const strings = reader("00000002 6970  00000002 6971  ffffffff  00000002 69");
    const next = () => strings.readCommonString(["ip"]);
    expect([next(), next(), next()]).toEqual(["ip", "iq", null]);
    expect(next).toThrow(JuteError);
  });

  it("confines a nested read to its buffer, and continues after it", () => {
    const outer = reader("00000005 00000007 ff  00000002 0000  ffffffff  00000009");
    expect(outer.readNested(() => outer.readInt())).toBe(7);
    expect(() => outer.readNested(() => outer.readInt())).toThrow(JuteError);
    expect(outer.readNested(() => outer.remaining)).toBe(0);
    expect(outer.readInt()).toBe(9);
  });
});

it("a byte beyond ASCII is noticed at every position of short and long strings", () => {
  for (const length of [1, 2, SHORT_STRING_BYTES_MAX, SHORT_STRING_BYTES_MAX + 1])
    for (let at = 0; at < length; at++) {
      const bytes = Buffer.alloc(length, "a").fill(0x80, at, at + 1);
      const writer = new JuteWriter();
      writer.writeBuffer(bytes);
      expect(new JuteReader(writer.bytes()).readString()).toBe(bytes.toString());
    }
});

it.each([0x7f, 0x80, 0x7ff, 0x800, 0xffff])(
  "a long string of the code unit %d is written as UTF-8, and outlives further writes",
  (unit) => {
    const text = String.fromCharCode(unit).repeat(1000);
    const writer = new JuteWriter();
    writer.writeString(text);
    const taken = writer.take(0);
    writer.writeString("next");
    expect(new JuteReader(taken).readBuffer()).toEqual(Buffer.from(text));
  },
);

it.each(["world", "World", "worlD", "worlds", "worl", "", null])(
  "%j is not mistaken for a common string",
  (text) => {
    const writer = new JuteWriter();
    writer.writeString(text);
    writer.writeByte(0x64);
    const reader = new JuteReader(writer.bytes());
    expect([reader.readCommonString(["ip", "world"]), reader.remaining]).toEqual([text, 1]);
  },
);

it("a nested read restores the bounds of the enclosing one", () => {
  const reader = new JuteReader(Buffer.from("0000000600000001aabbccdd", "hex"));
  expect(reader.readNested(() => [reader.readNested(() => reader.remaining), reader.remaining])).toEqual([
    1, 1,
  ]);
  expect(reader.remaining).toBe(2);
});

it("a vector may consist of one-byte records, and any byte but 0 is true", () => {
  const flags = vector(record("Flag", { on: boolean })).read(
    new JuteReader(Buffer.from("000000030002ff", "hex")),
  );
  expect(flags).toEqual([{ on: false }, { on: true }, { on: true }]);
});

it.each([-1, -(2 ** 32) - 1, 2 ** 31, Number.MAX_SAFE_INTEGER])(
  "%d keeps its value as a long and as an Int64",
  (value) => {
    const view = new DataView(new ArrayBuffer(8));
    setLong(view, 0, value);
    expect(view.getBigInt64(0)).toBe(BigInt(value));
    expect(new JuteReader(new Uint8Array(view.buffer)).readInt64().toNumber()).toBe(value);
  },
);

it("the fast reader of a Stat keeps the sign of every field", () => {
  const bytes = Buffer.alloc(Stat.bytesMin, 0xff);
  for (let at = 3; at < bytes.length; at += 4) bytes[at] = at;
  expect(readStat(new JuteReader(bytes))).toEqual(Stat.decode(bytes));
});
