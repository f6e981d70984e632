import { readFileSync } from "node:fs";
import { type Cgroup, cgroupsOf, type ReadText } from "../../base/cgroups.ts";

/** The lines of `memory.stat` that the kernel cannot reclaim, by the version of cgroups. The page cache gives way. */
const UNRECLAIMABLE = {
  1: ["total_rss", "total_shmem"],
  2: ["anon", "shmem", "sock", "kernel_stack", "pagetables", "slab_unreclaimable"],
};

/** A cgroup in which the kernel kills a process when the memory runs out. */
export interface MemoryLimit {
  readonly bytes: number;
  /** What its processes can still allocate, including swap. */
  roomBytes(): number;
}

/** The limits of this process's cgroup and its ancestors. */
export function memoryLimits(read: ReadText = readText): MemoryLimit[] {
  const groups = [...cgroupsOf("memory", read)];
  return groups.flatMap((group) => {
    const bytes = Number(group.text(group.version === 1 ? "memory.limit_in_bytes" : "memory.max"));
    // Version 1 writes "no limit" as almost 2^63.
    if (!(bytes > 0 && Number.isSafeInteger(bytes))) return [];
    const roomBytes = (): number => {
      const stat = group.text("memory.stat");
      const used = UNRECLAIMABLE[group.version].reduce((sum, name) => sum + numberIn(stat, name), 0);
      const freeSwap = numberIn(read("/proc/meminfo") ?? "", "SwapFree:") * 1024;
      return bytes - used + (freeSwap && Math.max(0, Math.min(freeSwap, ...groups.map(swapRoomOf))));
    };
    return { bytes, roomBytes };
  });
}

function swapRoomOf({ version, text }: Cgroup): number {
  if (text("memory.swappiness").trim() === "0") return 0;
  const limit = Number.parseInt(text(version === 1 ? "memory.memsw.limit_in_bytes" : "memory.swap.max"), 10);
  if (!Number.isSafeInteger(limit)) return Number.POSITIVE_INFINITY;
  if (version === 2) return limit - Number(text("memory.swap.current"));
  // Version 1 limits the sum of memory and swap.
  return limit - Number(text("memory.limit_in_bytes")) - numberIn(text("memory.stat"), "total_swap");
}

/** The memory that this process has allocated, without its mapped files. */
export function ownAnonymousBytes(): number {
  return numberIn(readText("/proc/self/status") ?? "", "RssAnon:") * 1024;
}

function numberIn(text: string, name: string): number {
  return Number(new RegExp(`^${name}\\s+(\\d+)`, "m").exec(text)?.[1] ?? 0);
}

export function readText(path: string): string | undefined {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return undefined;
  }
}
