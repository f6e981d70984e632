// The guard's thresholds, on a tree whose size the test sets to the byte.
import { describe, expect, it } from "vitest";
import type { MachineEvent } from "../../../../src/core/machine-event.ts";
import { fixedBudget } from "../../../../src/core/memory/memory-budget.ts";
import { MemoryGuard } from "../../../../src/core/memory/memory-guard.ts";
import { lowerClass, PARENTS_MAX, Reserve, type WriteClass } from "../../../../src/core/memory/reserve.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";
import { newDatabase } from "../../../support/data/tree.ts";
import { override } from "../../../support/override.ts";

const MIB = 2 ** 20;
const LIMIT = 100 * MIB;
const claim = (writeClass: WriteClass, parents = 0) => ({ writeClass, session: Int64.ZERO, parents });
const BULK = claim("bulk");

function start(usedBytes: number, limitBytes = LIMIT) {
  const memory = { usedBytes, reservedBytes: 0, heapBytes: 0, structureFullness: 0 };
  const budget = { ...fixedBudget(limitBytes), heapBytesMax: 1000 };
  const database = override(newDatabase({ budget }), {
    tree: { memory: () => memory },
    lastProcessedZxid: 0,
  });
  const notices: string[] = [];
  const outbox = {
    event: (event: MachineEvent) =>
      notices.push(event.kind === "peerNotice" ? `${event.level} ${event.message}` : event.kind),
  };
  const stats = { counters: { tree_memory_rejected_writes: 0 } };
  const guard = new MemoryGuard({ database, stats, outbox });
  const resize = (bytes: number) => {
    memory.usedBytes = bytes;
    guard.check();
  };
  return { guard, memory, database, notices, resize };
}

describe("the guard", () => {
  it("admits a write that ends exactly at the limit", () => {
    const { guard } = start(LIMIT - 10);
    expect([guard.admits(10, BULK), guard.admits(11, BULK)]).toEqual([true, false]);
  });

  it("warns once above 80 %, and again only after the tree was at 75 %", () => {
    const { resize, notices } = start(0);
    const counts = [80, 81, 90, 76, 81, 75, 81].map((percent) => {
      resize(percent * MIB);
      return notices.length;
    });
    expect(counts).toEqual([0, 1, 1, 1, 1, 1, 2]);
    expect(notices[0]).toBe(
      "warn the tree is short of memory: it takes 81.0 of 100.0 MiB, limited by treeMemoryLimit. Delete znodes, or give the servers more memory",
    );
  });

  it("counts as full after a rejection above 95 %, until it is back there", () => {
    const { guard, resize, notices } = start(95 * MIB);
    expect([guard.admits(LIMIT, BULK), guard.admits(1, BULK)]).toEqual([false, true]);
    expect(notices.at(-1)).toMatch(/^warn a write of \d+ bytes does not fit.*Delete znodes/);
    resize(95 * MIB + 1);
    expect([guard.admits(LIMIT, BULK), guard.hasCredit(1), guard.admits(1, BULK)]).toEqual([
      false,
      false,
      false,
    ]);
    expect(notices.at(-1)).toMatch(/^warn the tree is full.*Delete znodes/);
    resize(95 * MIB);
    expect(guard.admits(1, BULK)).toBe(true);
  });

  it("counts a prepared txn until it is applied, and gives no credit for one that frees memory", () => {
    const { guard, database } = start(0);
    guard.prepared(1 as Zxid, -LIMIT);
    guard.prepared(2 as Zxid, LIMIT / 2);
    expect(guard.admits(LIMIT, BULK)).toBe(false);
    override(database, { lastProcessedZxid: 2 });
    expect(guard.admits(LIMIT, BULK)).toBe(true);
  });

  it("gives out a sixteenth of the room as credit, which prepared txns use up", () => {
    const { guard } = start(LIMIT - 1600);
    guard.check();
    expect([guard.hasCredit(100), guard.hasCredit(101)]).toEqual([true, false]);
    guard.prepared(1 as Zxid, 100);
    expect(guard.hasCredit(1)).toBe(false);
  });

  it("withdraws its credit when a member reports a limit", () => {
    const { guard } = start(MIB);
    guard.check();
    guard.memberReported(2, MIB);
    expect(guard.hasCredit(1)).toBe(false);
  });

  it("names its own limit if a member's is the same", () => {
    const { guard } = start(0);
    guard.memberReported(2, LIMIT);
    expect(guard.read().cause).toBe("treeMemoryLimit");
  });

  it.each([
    ["heapBytes", 1000, "the JavaScript heap (ZK_SERVER_HEAP)"],
    ["structureFullness", 1, "a fixed limit of the tree"],
  ] as const)(
    "extrapolates from %s once more than half is used, unless there is no limit",
    (field, full, cause) => {
      const readingAt = (share: number, limitBytes = LIMIT) => {
        const { guard, memory } = start(3 * MIB, limitBytes);
        memory[field] = share * full;
        return guard.read();
      };
      expect(readingAt(0.5).limitBytes).toBe(LIMIT);
      expect(readingAt(0.75)).toMatchObject({ limitBytes: 4 * MIB, cause });
      expect(readingAt(0.75, Infinity).limitBytes).toBe(Infinity);
    },
  );

  it("closes the reserve before a data structure would fail", () => {
    const { guard, memory } = start(10 * MIB);
    const admitsAt = (structureFullness: number) => {
      Object.assign(memory, { structureFullness });
      return guard.admits(1, claim("coordination"));
    };
    expect([admitsAt(1.039), admitsAt(1.04)]).toEqual([true, false]);
  });

  it("forgets a session's parents when the tree has had room again", () => {
    const { guard, resize } = start(LIMIT);
    const admitsParents = () => guard.admits(1, claim("parent", PARENTS_MAX));
    expect([admitsParents(), admitsParents()]).toEqual([true, false]);
    resize(0);
    resize(LIMIT);
    expect(admitsParents()).toBe(true);
  });
});

describe("the reserve", () => {
  it.each([
    ["manyEphemerals", 1.02, MIB / 4],
    ["maintenance", 1.05, 0],
    ["parent", 1.06, MIB / 2],
    ["coordination", 1.07, MIB],
  ] as const)("lets %s reach %d times the limit, or %i bytes more", (writeClass, factor, extraBytes) => {
    const around = (bytes: number, limit: number) =>
      [bytes, bytes + 1].map((size) => new Reserve().grants(claim(writeClass), size, limit));
    expect(around(Math.floor(LIMIT * factor), LIMIT)).toEqual([true, false]);
    expect(around(Math.max(Math.floor(1000 * factor), 1000 + extraBytes), 1000)).toEqual([true, false]);
  });

  it("starts at the smallest size that a tree has had above its limit", () => {
    const reserve = new Reserve();
    for (const bytes of [9 * MIB, 5 * MIB, 7 * MIB]) reserve.measured(bytes, MIB);
    const grants = (bytes: number) => reserve.grants(claim("coordination"), bytes, MIB);
    expect([grants(6 * MIB), grants(6 * MIB + 1)]).toEqual([true, false]);
    for (const bytes of [MIB, 9 * MIB]) reserve.measured(bytes, MIB);
    expect(grants(10 * MIB)).toBe(true);
  });

  it("allows a session new parents after an ephemeral, but not after other writes", () => {
    const reserve = new Reserve();
    const classes = ["parent", "maintenance", "parent", "coordination", "parent"] as const;
    const granted = classes.map((each) =>
      reserve.grants(claim(each, each === "parent" ? PARENTS_MAX : 0), 0, MIB),
    );
    expect(granted).toEqual([true, true, false, true, true]);
  });

  it("judges a txn by the class that ends first", () => {
    expect([lowerClass("parent", "bulk"), lowerClass("bulk", "parent")]).toEqual(["bulk", "bulk"]);
  });
});

it("members exchange capacities without their free slots", () => {
  const { guard, memory } = start(40 * MIB);
  memory.reservedBytes = 54 * MIB;
  expect(guard.read()).toMatchObject({ bytes: 45 * MIB, capacityBytes: 95 * MIB });
  guard.memberReported(2, 60 * MIB);
  expect(guard.read()).toMatchObject({ limitBytes: 65 * MIB, capacityBytes: 60 * MIB });
});

it("a tree that prepared txns have filled stays full while they are pending", () => {
  const { guard } = start(90 * MIB);
  guard.prepared(1 as Zxid, 9 * MIB);
  expect([guard.admits(2 * MIB, BULK), guard.admits(1, BULK)]).toEqual([false, false]);
});
