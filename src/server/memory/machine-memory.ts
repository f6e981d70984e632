import { totalmem } from "node:os";
import { posix } from "node:path";
import { readFileOnDisk } from "../../config/load.ts";

/** Returns the text of a file. It is empty or undefined if the file cannot be read. */
export type ReadText = (path: string) => string | undefined;

const UNLIMITED = Number.POSITIVE_INFINITY;
/** By the version of cgroups. Above `memory.high`, the kernel all but stops a process that cannot swap. */
const LIMITS = { 1: ["memory.limit_in_bytes"], 2: ["memory.max", "memory.high"] };
/** Version 1 applies this limit only while the whole machine is short of memory. */
const SOFT_LIMIT = "memory.soft_limit_in_bytes";

/** The memory that this process can have: that of the machine, or the hard limit of its container. */
export function machineMemoryBytes(): number {
  return Math.min(totalmem(), hardLimitBytes(readText, process.constrainedMemory?.()));
}

/**
 * The lowest hard limit of this process's cgroup and its ancestors, in version 1 or 2, or Infinity.
 *
 * @param constrainedBytes Node's figure, which also knows resource limits and other systems. It misses the limit of a
 *   pod or a systemd slice, and reports a soft limit as if the kernel enforced it.
 */
export function hardLimitBytes(read: ReadText, constrainedBytes = 0): number {
  let lowest = UNLIMITED;
  let isSoft = false;
  for (const { version, text } of cgroupsOf("memory", read)) {
    // Version 1 also shows the limits of ancestors that are not mounted in the container.
    const inherited = /^hierarchical_memory_limit (\d+)/m.exec(text("memory.stat"))?.[1];
    lowest = Math.min(
      lowest,
      ...[...LIMITS[version].map(text), inherited].map((limit) => Number(limit) || UNLIMITED),
    );
    isSoft ||= Number(text(SOFT_LIMIT)) === constrainedBytes;
  }
  return isSoft ? lowest : Math.min(lowest, constrainedBytes || UNLIMITED);
}

interface Cgroup {
  readonly version: 1 | 2;
  /** Returns the text of one of its files, which is empty if that is missing. */
  text(file: string): string;
}

/** The cgroups that can limit this process: its own, and their ancestors. */
export function* cgroupsOf(controller: "memory" | "cpu", read: ReadText): Generator<Cgroup> {
  for (const line of read("/proc/self/cgroup")?.split("\n") ?? []) {
    const [, controllers, group] = /^\d+:([^:]*):(\/.*)$/.exec(line) ?? [];
    if (controllers === undefined || group === undefined) continue;
    if (controllers !== "" && !controllers.split(",").includes(controller)) continue;
    const version = controllers === "" ? 2 : 1;
    const root = version === 2 ? "/sys/fs/cgroup" : `/sys/fs/cgroup/${controller}`;
    // A container may see its own cgroup at the root, so the walk continues past directories that do not exist.
    for (let directory = group; ; directory = posix.dirname(directory)) {
      yield { version, text: (file) => read(posix.join(root, directory, file)) ?? "" };
      if (directory === "/") break;
    }
  }
}

export function readText(path: string): string | undefined {
  try {
    return new TextDecoder().decode(readFileOnDisk(path));
  } catch {
    return undefined;
  }
}
