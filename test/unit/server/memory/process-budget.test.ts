import { expect, it, onTestFinished, vi } from "vitest";
import { performance } from "../../../../src/base/real-time.ts";
import { heapGrowingPercent } from "../../../../src/server/memory/garbage-collector.ts";
import { oldGenerationOf } from "../../../../src/server/memory/heap-size.ts";
import { hardLimitBytes } from "../../../../src/server/memory/machine-memory.ts";
import { MemoryArbiter } from "../../../../src/server/memory/memory-arbiter.ts";
import {
  checkDelayMs,
  defaultTreeBytes,
  ProcessBudget,
  processMemory,
} from "../../../../src/server/memory/process-budget.ts";
import { SILENT_LOG } from "../../../../src/server/start-server.ts";
import { newMachine } from "../../../support/core/pipeline-parts.ts";
import { replace } from "../../../support/replace.ts";
import { newProcessMemory, serverParts } from "../../../support/servers/server-parts.ts";
import { until } from "../../../support/until.ts";

const MIB = 1024 * 1024;

it.each<[string, string | undefined, Record<string, string>, number]>([
  ["version 2 in a container", "0::/\n", { "memory.max": "500\n" }, 500],
  ["version 2 below a slice", "0::/a/b\n", { "a/b/memory.max": "max\n", "a/memory.max": "700\n" }, 700],
  ["version 1 mounted at its root", "5:cpu:/x\n4:memory:/x\n", { "memory/memory.limit_in_bytes": "9\n" }, 9],
  [
    "version 1 below a hidden parent",
    "4:memory:/x\n",
    { "memory/memory.stat": "rss 1\nhierarchical_memory_limit 8\n" },
    8,
  ],
  ["version 2 without a limit", "0::/\n", { "memory.max": "max\n" }, Number.POSITIVE_INFINITY],
  ["a system without cgroups", undefined, {}, Number.POSITIVE_INFINITY],
])("finds the memory limit of %s", (_, own, files, limit) => {
  const read = (path: string) =>
    path === "/proc/self/cgroup" ? own : files[path.replace("/sys/fs/cgroup/", "")];
  expect(hardLimitBytes(read)).toBe(limit);
});

it.each([
  ["4:memory:/\n", "memory/memory.limit_in_bytes", "memory/memory.soft_limit_in_bytes", [4096, 300, 4096]],
  ["0::/zookeeper.service\n", "memory.max", "memory.high", [256, 256, 256]],
])("obeys memory.high, but not the soft limit of version 1: %j", (own, hard, soft, expected) => {
  const files = {
    "/proc/self/cgroup": own,
    [`/sys/fs/cgroup/${hard}`]: "4096\n",
    [`/sys/fs/cgroup/${soft}`]: "256\n",
  };
  expect([256, 300, 0].map((bytes) => hardLimitBytes((path) => files[path], bytes))).toEqual(expected);
});

it.each([
  ["Node.js 20", 112, "--max-old-space-size=64", 64],
  ["Node.js 24", 256, "--max-old-space-size=512 --max_old_space_size=64", 64],
  ["a percentage", 704, "--max-old-space-size=64 --max-old-space-size-percentage=50", 512],
  ["large semi-spaces", 4864, "--max-semi-space-size=256", 4096],
  ["the defaults of Node.js 24", 4288, "", 4096],
])("finds the old generation of %s", (_, heapMib, flags, oldMib) => {
  expect(oldGenerationOf(heapMib * MIB, flags, 1024 * MIB)).toBe(oldMib * MIB);
});

it("the default leaves room for the rest of the process", () => {
  const limits = [128, 512, 1024, 8192].map((mib) => defaultTreeBytes(mib * MIB) / MIB);
  expect(limits).toEqual([16, 224, 608, 5984]);
});

it("connections and watches do not lower the limit, which applies to the whole ensemble", () => {
  const budget = new ProcessBudget(null, { ...processMemory(), bytes: 256 * MIB, servers: new Set() });
  budget.servesClients({
    ...serverParts({
      machine: () => newMachine({ watches: { bytes: 40 * MIB } }),
      gateway: { size: 10_000 },
    }),
    log: SILENT_LOG,
  });
  const limitBytes = budget.treeBytesMax();
  budget.release();
  expect(limitBytes).toBe(32 * MIB);
});

it("servers in one process share the default until they stop", () => {
  const memory = { ...processMemory(), bytes: 1024 * MIB, servers: new Set<ProcessBudget>() };
  const [first, second, own] = [null, null, 5].map((limit) => new ProcessBudget(limit, memory));
  const tree = {
    memory: () => ({ usedBytes: 100 * MIB, reservedBytes: 0, heapBytes: 0, structureFullness: 0 }),
  };
  first!.serves(tree);
  expect([first, second, own].map((each) => each!.treeBytesMax())).toEqual([608 * MIB, 508 * MIB, 5]);
  first!.release();
  expect(second!.treeBytesMax()).toBe(608 * MIB);
  for (const each of [second, own]) each!.release();
});

it("ignores the soft limit of a nested cgroup too", () => {
  const files: Record<string, string> = {
    "/proc/self/cgroup": "4:memory:/a/b\n",
    "/sys/fs/cgroup/memory/a/b/memory.soft_limit_in_bytes": "256\n",
  };
  expect(hardLimitBytes((path) => files[path], 256)).toBe(Infinity);
});

it.each([
  [null, 544 * MIB],
  [0, Infinity],
  [5, 5],
])("with two I/O threads, a treeMemoryLimit of %s allows %d bytes", (limit, expected) => {
  const budget = new ProcessBudget(limit, { ...processMemory(), bytes: 1024 * MIB, servers: new Set() });
  onTestFinished(() => budget.release());
  budget.ioThreads = 2;
  expect(budget.treeBytesMax()).toBe(expected);
});

it.each([
  [null, true],
  [0, false],
])("with a maxClientBacklogBytes of %s, a huge backlog is a shortage: %s", (limit, isShort) => {
  const budget = new ProcessBudget(null, { ...processMemory(), bytes: 1024 * MIB, servers: new Set() });
  const backlogs = budget.backlogs(limit);
  budget.release();
  vi.spyOn(backlogs, "bytes", "get").mockReturnValue(1024 * MIB);
  expect(backlogs.isShort).toBe(isShort);
});

it.each([
  [20_000, 4000, 1000],
  [1000, 4000, 375],
  [20_000, 400, 140],
  [200, 4000, 50],
  [100, 4000, 50],
])(
  "a process that uses 100 of %i MiB, and 20 of a heap of %i, is checked again after %i ms",
  (mib, heapMib, ms) => {
    const measure = () => ({ bytes: 100 * MIB, heapBytes: 20 * MIB });
    const meter = { measure, collect() {}, collectYoung() {}, nowMs: () => 0 };
    expect(
      checkDelayMs(new MemoryArbiter({ bytes: mib * MIB, heapBytes: heapMib * MIB }, meter).check()),
    ).toBe(ms);
  },
);

it.each([
  [15, 2000, 8192, 400],
  [30, 2000, 8192, 200],
  [41, 2000, 8192, 0],
  [15, 20, 8192, 0],
  [15, 100, 256, 200],
])(
  "a heap of %i MiB beside %i MiB of buffers in %i MiB gets the growth %i",
  (heap, buffers, limit, percent) => {
    expect(heapGrowingPercent(heap * MIB, buffers * MIB, limit * MIB)).toBe(percent);
  },
);

it.each([
  [null, 256, 32],
  [null, 1024, 608],
  [400 * MIB, 256, 144],
  [400 * MIB, 1024, 400],
  [20 * MIB, 256, 20],
  [0, 256, Infinity],
])("with a treeMemoryLimit of %s, a resize from 512 to %i MiB leaves the tree %d", (limit, mib, treeMib) => {
  const log = { ...SILENT_LOG, info: vi.fn(), warn: vi.fn() };
  const memory = { ...newProcessMemory(), bytes: 512 * MIB };
  const budget = new ProcessBudget(limit, memory);
  onTestFinished(() => budget.release());
  const backlogs = budget.backlogs(null);
  budget.servesClients({ ...serverParts(), log });
  budget.resize(mib * MIB);
  expect(
    [budget.treeBytesMax(), budget.bufferBytesMax, backlogs.bytesMax].map((bytes) => bytes / MIB),
  ).toEqual([treeMib, mib / 64, mib / 4]);
  expect(memory.arbiter.freeBytes()).toBeLessThan(mib * MIB * 0.85);
  expect(log[mib < 512 ? "warn" : "info"].mock.calls[0]![1]).toContain(`changed from 512 MiB to ${mib} MiB`);
});

it("reads the limit again, and keeps it while it is unreadable", async () => {
  const readBytes = vi
    .fn()
    .mockReturnValueOnce(undefined)
    .mockReturnValue(256 * MIB);
  let nowMs = 0;
  replace(performance, "now", () => (nowMs += 1000));
  const budget = new ProcessBudget(null, { ...newProcessMemory(), bytes: 300 * MIB, readBytes });
  onTestFinished(() => budget.release());
  const resize = vi.spyOn(budget, "resize");
  await until("the budget is resized", async () => resize.mock.calls.length > 0, 20_000);
  expect(resize.mock.calls).toEqual([[256 * MIB]]);
});

it("counts the kernel's socket buffers, but collects no garbage for their growth", () => {
  let socketBytes = 0;
  const measure = () => ({ bytes: 500 * MIB, heapBytes: 0, socketBytes });
  const meter = { measure, collect: vi.fn(), collectYoung() {}, nowMs: () => 0 };
  const arbiter = new MemoryArbiter({ bytes: 1000 * MIB, heapBytes: 1000 * MIB }, meter);
  const free = [100, 360, 400].map((mib) => {
    socketBytes = mib * MIB;
    arbiter.check();
    return [arbiter.freeBytes() / MIB, arbiter.isShort];
  });
  expect(free).toEqual([
    [250, false],
    [0, true],
    [0, true],
  ]);
  expect(meter.collect).toHaveBeenCalledOnce();
});
