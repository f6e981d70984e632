import fs from "node:fs";
import { expect, test } from "vitest";
import { ifReadable, memoryLimits, socketMeter } from "../../../src/base/memory-limits.ts";
import { replace } from "../../support/replace.ts";

const V1 = {
  "/proc/self/cgroup": "4:memory:/\n",
  "memory/memory.limit_in_bytes": "1000\n",
  "memory/memory.stat": "active_anon 1\ntotal_cache 500\ntotal_active_anon 300\ntotal_inactive_anon 100\n",
};
const V2 = {
  "/proc/self/cgroup": "0::/pod/own\n",
  "pod/own/memory.max": "max\n",
  "pod/memory.max": "1000\n",
  "pod/memory.stat": "anon 300\nfile 500\nshmem 100\ninactive_anon 350\nactive_anon 50\n",
};
const SWAP = { "/proc/meminfo": "SwapFree:   1 kB\n" };

test.each<[string, Record<string, string>, number[]]>([
  ["no cgroup", {}, []],
  ["version 1, whose cache gives way", V1, [600]],
  ["version 1 without a limit", { ...V1, "memory/memory.limit_in_bytes": "9223372036854771712\n" }, []],
  [
    "version 1 below a hidden parent",
    { ...V1, "memory/memory.stat": "hierarchical_memory_limit 800\ntotal_active_anon 300\n" },
    [500],
  ],
  ["an ancestor in version 2", V2, [600]],
  ["memory.high", { ...V2, "pod/memory.max": "max\n", "pod/memory.high": "900\n" }, [500]],
  ["socket buffers", { ...V2, "pod/memory.stat": "active_anon 300\nsock 200\n" }, [500]],
  ["partly freed huge pages", { ...V2, "pod/memory.stat": "anon 300\ninactive_anon 450\n" }, [550]],
  ["locked pages", { ...V2, "pod/memory.stat": "anon 300\nunevictable 300\n" }, [700]],
  ["swap, which is no room", { ...V2, ...SWAP, "pod/memory.swap.max": "max\n" }, [600]],
])("the room with %s", (_what, files, expected) => {
  const limits = memoryLimits((path) => files[path.replace("/sys/fs/cgroup/", "")]);
  expect(limits.map((limit) => limit.roomBytes())).toEqual(expected);
});

test.each<[string, Record<string, string>, number]>([
  ["version 1", { ...V1, "memory/memory.stat": "sock 7\n" }, 0],
  ["version 2", { ...V2, "pod/own/memory.current": "9\n", "pod/own/memory.stat": "sock 7\n" }, 7],
])("the socket buffers in %s", (_what, files, expected) => {
  expect(socketMeter((path) => files[path.replace("/sys/fs/cgroup/", "")])()).toBe(expected);
});

test.each([
  ["ENOENT", []],
  ["EMFILE", undefined],
])("after %s, the limits are %j", (code, expected) => {
  const fail = () => {
    throw Object.assign(new Error(code), { code });
  };
  replace(fs, "readFileSync", fail);
  expect(ifReadable(memoryLimits)).toEqual(expected);
});
