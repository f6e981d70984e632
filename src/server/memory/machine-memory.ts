import { totalmem } from "node:os";
import { posix } from "node:path";
import { readFileOnDisk } from "../../config/load.ts";

/** Returns the text of a file. It is empty or undefined if the file cannot be read. */
export type ReadText = (path: string) => string | undefined;

/** The memory that this process can have: that of the machine, or the limit of its container. */
export function machineMemoryBytes(): number {
  const unlimited = Number.POSITIVE_INFINITY;
  return Math.min(totalmem(), process.constrainedMemory?.() || unlimited, cgroupLimitBytes(readText));
}

/**
 * The lowest memory limit of this process's cgroup and its ancestors, in version 1 or 2, or Infinity. Node reads only
 * the cgroup itself, and so misses the limit of a pod or of a systemd slice.
 */
export function cgroupLimitBytes(read: ReadText): number {
  let lowest = Number.POSITIVE_INFINITY;
  for (const line of read("/proc/self/cgroup")?.split("\n") ?? []) {
    const [, controllers, group] = /^\d+:([^:]*):(\/.*)$/.exec(line) ?? [];
    if (controllers === undefined || group === undefined) continue;
    const isVersion2 = controllers === "";
    if (!isVersion2 && !controllers.split(",").includes("memory")) continue;
    const root = isVersion2 ? "/sys/fs/cgroup" : "/sys/fs/cgroup/memory";
    const file = isVersion2 ? "memory.max" : "memory.limit_in_bytes";
    // A container may see its own cgroup at the root, so the walk continues past directories that do not exist.
    for (let directory = group; ; directory = posix.dirname(directory)) {
      lowest = Math.min(lowest, Number(read(posix.join(root, directory, file))) || lowest);
      if (directory === "/") break;
    }
  }
  return lowest;
}

function readText(path: string): string | undefined {
  try {
    return new TextDecoder().decode(readFileOnDisk(path));
  } catch {
    return undefined;
  }
}
