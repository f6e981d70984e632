// The one reader of the memory limits of cgroups, for servers, the proxy and commands.
import { readFileSync } from "node:fs";
import { cgroupsOf, type ReadText } from "./cgroups.ts";

/** By the version of cgroups. Above `memory.high`, the kernel all but stops the processes unless they swap. */
const LIMITS = { 1: ["memory.limit_in_bytes"], 2: ["memory.max", "memory.high"] };
/**
 * The kernel's lists of private, shared and locked pages. The lines `anon` and `rss` count only mapped pages, so they
 * miss the freed parts of huge pages, which still count towards the limit.
 */
const PAGE_LISTS = ["active_anon", "inactive_anon", "unevictable"];
/** The lines of `memory.stat` that the kernel may fail to reclaim before it kills. The page cache gives way. */
const UNRECLAIMABLE = {
  1: PAGE_LISTS.map((name) => `total_${name}`),
  2: [...PAGE_LISTS, "sock", "kernel_stack", "pagetables", "slab_unreclaimable"],
};
/** With these errors, a file may well exist. */
const SHORTAGES = ["EMFILE", "ENFILE", "ENOMEM"];

/** A cgroup in which the kernel kills or stalls processes when the memory runs out. */
export interface MemoryLimit {
  readonly bytes: number;
  /** What its processes can still allocate. Swap is no room: the kernel may not use it, and it would stall a server. */
  roomBytes(): number;
}

/** The present limits of this process's cgroup and its ancestors. */
export function memoryLimits(read: ReadText = readText): MemoryLimit[] {
  let inherited: number | undefined;
  return [...cgroupsOf("memory", read)].flatMap(({ version, text }) => {
    const limits = LIMITS[version].map((file) => Number(text(file)));
    // Version 1 shows the innermost cgroup the limits of ancestors that are not mounted in the container.
    if (version === 1 && !inherited) {
      inherited = numberIn(text("memory.stat"), "hierarchical_memory_limit");
      limits.push(inherited);
    }
    // Version 1 writes "no limit" as almost 2^63.
    const bytes = Math.min(...limits.filter((limit) => limit > 0 && Number.isSafeInteger(limit)));
    const roomBytes = (): number => {
      const stat = text("memory.stat");
      return UNRECLAIMABLE[version].reduce((room, name) => room - numberIn(stat, name), bytes);
    };
    return Number.isFinite(bytes) ? [{ bytes, roomBytes }] : [];
  });
}

/** Returns a function that measures the kernel's socket buffers. Only version 2 charges them to the cgroup. */
export function socketMeter(read: ReadText = readText): () => number {
  const own = [...cgroupsOf("memory", read)].find(
    ({ version, text }) => version === 2 && text("memory.current"),
  );
  return () => (own === undefined ? 0 : numberIn(own.text("memory.stat"), "sock"));
}

/** Runs `use`. Returns undefined if a shortage has hidden a file from it, so that no limit seems to be lifted. */
export function ifReadable<T>(use: (read: ReadText) => T): T | undefined {
  let isComplete = true;
  const result = use((path) => readText(path, () => (isComplete = false)));
  return isComplete ? result : undefined;
}

/** Reads a file of the kernel, or returns undefined. */
export function readText(path: string, onShortage?: () => void): string | undefined {
  try {
    return readFileSync(path, "utf8");
  } catch (error) {
    if (SHORTAGES.includes((error as NodeJS.ErrnoException).code!)) onShortage?.();
    return undefined;
  }
}

/** The number after `name` at the start of a line, or 0. */
export function numberIn(text: string, name: string): number {
  return Number(new RegExp(`^${name}\\s+(\\d+)`, "m").exec(text)?.[1] ?? 0);
}
