import { describe, expect, it } from "vitest";
import { InvariantError } from "../../../../src/base/invariant.ts";
import { PayloadArena } from "../../../../src/core/tree/payload-arena.ts";
import {
  CLASS_COUNT,
  classOfLength,
  SLOT_BYTES_MAX,
  slotBytesOf,
} from "../../../../src/core/tree/size-class.ts";

describe("size classes", () => {
  it("give every length the smallest slot that holds it, wasting an eighth at most", () => {
    let previous = 0;
    for (let length = 1; length <= SLOT_BYTES_MAX; length++) {
      const sizeClass = classOfLength(length);
      const slot = slotBytesOf(sizeClass);
      expect(slot).toBeGreaterThanOrEqual(length);
      if (sizeClass > 0) expect(slotBytesOf(sizeClass - 1)).toBeLessThan(length);
      expect(slot - length).toBeLessThan(Math.max(8, slot / 8));
      expect(sizeClass === previous || sizeClass === previous + 1).toBe(true);
      previous = sizeClass;
    }
    expect(previous).toBe(CLASS_COUNT - 1);
  });

  it("have at least 8 bytes, so that a reference can number all slots of a slab", () => {
    for (let i = 0; i < CLASS_COUNT; i++) expect(slotBytesOf(i)).toBeGreaterThanOrEqual(8);
  });
});

describe("PayloadArena", () => {
  const isFilled = (bytes: Uint8Array, length: number, value: number) =>
    bytes.length === length && bytes.every((byte) => byte === (value & 0xff));
  const filled = (length: number, value: number) => new Uint8Array(length).fill(value);

  it("returns the stored payloads, small and large", () => {
    const arena = new PayloadArena();
    const lengths = [1, 7, 8, 9, 100, 128, 129, 1000, 8192, 8193, 1 << 20];
    const refs = lengths.map((length, i) => arena.store(filled(length, i + 1)));
    for (const [i, length] of lengths.entries())
      expect(isFilled(arena.view(refs[i]!, length), length, i + 1)).toBe(true);
  });

  it("starts each size class with a small slab, and lets its slabs grow with it", () => {
    const arena = new PayloadArena();
    for (const length of [128, 8192, 8192]) arena.store(filled(length, 1));
    expect(arena.bytesReserved).toBe(3 * 8192);
    for (let count = 0; count < 2000; count++) {
      arena.store(filled(1024, 1));
      expect(arena.freeSlotBytes).toBeLessThan(2 * 8192 + Math.min(256 * 1024, arena.bytesUsed / 2));
    }
  });

  it("reuses freed slots before it allocates memory", () => {
    const arena = new PayloadArena();
    const refs = Array.from({ length: 1000 }, () => arena.store(filled(100, 1)));
    const reserved = arena.bytesReserved;
    const freed = refs.filter((_, at) => at % 2 === 0);
    for (const ref of freed) arena.free(ref);
    expect(new Set(freed.map(() => arena.store(filled(97, 2)))).size).toBe(500);
    expect(arena.bytesReserved).toBe(reserved);
  });

  it("releases empty slabs, but keeps one spare", () => {
    const arena = new PayloadArena();
    const refs = Array.from({ length: 10_000 }, () => arena.store(filled(1000, 1)));
    expect(arena.bytesReserved).toBeGreaterThan(10_000 * 1000);
    for (const ref of refs) arena.free(ref);
    expect(arena.bytesReserved).toBe(256 * 1024);
  });

  it.each([1000, 50_000])(
    "returns the blocks of many payloads of %i bytes without a garbage collection",
    (length) => {
      const arena = new PayloadArena();
      const refs = Array.from({ length: 20e6 / length }, () => arena.store(filled(length, 1)));
      const { buffer } = arena.bytesOf(refs[refs.length / 2]!);
      for (const ref of refs) arena.free(ref);
      expect(buffer.byteLength).toBe(0);
    },
  );

  it("reuses the number of a released slab for another size class", () => {
    const arena = new PayloadArena();
    const refs = Array.from({ length: 600 }, () => arena.store(filled(1000, 1)));
    for (const ref of refs) arena.free(ref);
    const others = Array.from({ length: 600 }, (_, i) => arena.store(filled(2000, i)));
    for (const [i, ref] of others.entries()) expect(isFilled(arena.view(ref, 2000), 2000, i)).toBe(true);
  });

  it("releases large payloads immediately", () => {
    const arena = new PayloadArena();
    const ref = arena.store(filled(100_000, 1));
    expect(arena.bytesReserved).toBe(100_000);
    arena.free(ref);
    expect(arena.bytesReserved).toBe(0);
    expect(arena.store(filled(20_000, 1))).toBe(ref);
  });

  it.each([
    [97, 100, true],
    [97, 101, false],
    [9000, 9000, true],
    [9000, 9001, false],
    [8192, 9000, false],
    [9000, 8192, false],
  ])("replaces %i bytes by %i, in place: %s", (from, to, isInPlace) => {
    const arena = new PayloadArena();
    const ref = arena.store(filled(from, 1));
    const block = arena.bytesOf(ref);
    const replaced = arena.replace(ref, from, filled(to, 2));
    expect(arena.bytesOf(replaced) === block).toBe(isInPlace);
    expect(isFilled(arena.view(replaced, to), to, 2)).toBe(true);
  });

  it("detects a large payload that is freed twice", () => {
    const arena = new PayloadArena();
    const ref = arena.store(filled(10_000, 1));
    arena.free(ref);
    expect(() => arena.free(ref)).toThrow(InvariantError);
  });
});
