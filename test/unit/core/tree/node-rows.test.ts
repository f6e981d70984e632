import { describe, expect, it } from "vitest";
import { InvariantError } from "../../../../src/base/invariant.ts";
import { DoubleField, IntField, NodeRows } from "../../../../src/core/tree/node-rows.ts";

describe("NodeRows", () => {
  it("allocates rows with empty fields, even reused ones", () => {
    const rows = new NodeRows();
    const row = rows.allocate();
    for (const field of Object.values(IntField)) rows.setInt(row, field, 7);
    for (const field of Object.values(DoubleField)) rows.setDouble(row, field, 2 ** 50);
    rows.free(row);
    expect(rows.allocate()).toBe(row);
    const empty: Record<string, number> = {
      aclSlot: -1,
      dataLength: -1,
      parent: -1,
      firstChild: -1,
      nextSibling: -1,
      prevSibling: -1,
    };
    for (const [name, field] of Object.entries(IntField))
      expect(rows.int(row, field), name).toBe(empty[name] ?? 0);
    for (const [name, field] of Object.entries(DoubleField)) expect(rows.double(row, field), name).toBe(0);
  });

  it("keeps rows separate across chunk boundaries", () => {
    const rows = new NodeRows();
    const all = Array.from({ length: 10_000 }, () => rows.allocate());
    for (const row of all) {
      rows.setDouble(row, DoubleField.mtime, row + 0.5);
      rows.setInt(row, IntField.version, row);
      rows.setInt(row, IntField.nameLength, ~row);
    }
    for (const row of all) {
      expect(rows.double(row, DoubleField.mtime)).toBe(row + 0.5);
      expect(rows.int(row, IntField.version)).toBe(row);
      expect(rows.int(row, IntField.nameLength)).toBe(~row);
    }
    expect(rows.count).toBe(10_000);
  });

  it("keeps all other fields when one gets a value at or beyond the limit of its packed form", () => {
    const rows = new NodeRows();
    const fields = Object.values(IntField);
    for (const field of fields) {
      for (const value of [-(2 ** 31), -3, -1, 0, 1, 255, 256, 2046, 2047, 4094, 4095, 2 ** 31 - 1]) {
        const row = rows.allocate();
        rows.setDouble(row, DoubleField.czxid, 11);
        rows.setDouble(row, DoubleField.ctime, 22);
        for (const packed of [IntField.dataLength, IntField.nameLength, IntField.aclSlot])
          rows.setInt(row, packed, 85);
        const expected = fields.map((other) => (other === field ? value : rows.int(row, other)));
        rows.setInt(row, field, value);
        expect(fields.map((other) => rows.int(row, other))).toEqual(expected);
        expect(Object.values(DoubleField).map((other) => rows.double(row, other))).toEqual([
          11, 22, 11, 22, 11,
        ]);
        rows.free(row);
      }
    }
    expect(rows.bytes).toBe(44 + 64);
  });

  it("needs 44 bytes for a leaf until it changes", () => {
    const rows = new NodeRows();
    const row = rows.allocate();
    for (const field of Object.values(DoubleField)) rows.setDouble(row, field, 2 ** 40);
    rows.setInt(row, IntField.ownerHi, 0);
    rows.setInt(row, IntField.dataLength, 4094);
    rows.setInt(row, IntField.nameLength, 255);
    rows.setInt(row, IntField.aclSlot, 2046);
    expect(rows.bytes).toBe(44);
    rows.setDouble(row, DoubleField.pzxid, 5);
    expect(rows.bytes).toBe(44 + 64);
  });

  it("detects a row that is freed twice", () => {
    const rows = new NodeRows();
    const row = rows.allocate();
    expect(rows.isInUse(row)).toBe(true);
    rows.retire(row);
    rows.free(row);
    expect(rows.isInUse(row)).toBe(false);
    expect(() => rows.retire(row)).toThrow(InvariantError);
    expect(rows.count).toBe(0);
  });
});
