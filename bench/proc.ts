import { readdirSync, readFileSync } from "node:fs";

/** Clock ticks per second in /proc; 100 on every Linux that Node runs on. */
const TICKS_PER_SECOND = 100;
/** Places in a `stat` file, counted from behind the name. The system time follows each user time. */
const FieldAt = { parent: 1, flags: 6, user: 11, userOfChildren: 13 };
const KERNEL_THREAD = 0x20_0000;

/** CPU time that a process has used, user and system, in seconds. */
export function processCpuSeconds(pid: number): number {
  return cpuSecondsIn(readFileSync(`/proc/${pid}/stat`, "utf8"));
}

/** Returns the `stat` file of each process or thread in a directory of /proc, by its id. */
function statsIn(directory: string): Map<number, string> {
  const stats = new Map<number, string>();
  for (const id of readdirSync(directory).map(Number).filter(Number.isInteger)) {
    try {
      stats.set(id, readFileSync(`${directory}/${id}/stat`, "utf8"));
    } catch {
      // It has ended since it was listed.
    }
  }
  return stats;
}

/** Returns the id and the CPU seconds of each JIT compiler thread of a JVM. Any other process has none. */
export function compilerThreads(pid: number): [number, number][] {
  return [...statsIn(`/proc/${pid}/task`)]
    .filter(([, stat]) => /\(C[12] Compiler/.test(stat))
    .map(([id, stat]) => [id, cpuSecondsIn(stat)]);
}

/** The seconds for which the main thread of this process has run, or has waited for a processor. */
export function ownBusySeconds(): number {
  const [runningNs, waitingNs] = readFileSync("/proc/self/schedstat", "utf8").split(" ").map(Number);
  return (runningNs! + waitingNs!) / 1e9;
}

/** How many files and sockets a process may have open. */
export function openFilesMax(): number {
  return Number(/^Max open files\s+(\d+)/m.exec(readFileSync("/proc/self/limits", "utf8"))![1]);
}

/** The name in brackets may hold spaces and brackets itself. */
const fieldsOf = (stat: string): number[] =>
  stat
    .slice(stat.lastIndexOf(")") + 2)
    .split(" ")
    .map(Number);

function cpuSecondsIn(stat: string, userAt = FieldAt.user): number {
  const fields = fieldsOf(stat);
  return (fields[userAt]! + fields[userAt + 1]!) / TICKS_PER_SECOND;
}

/**
 * The CPU seconds of all programs but `root` and its descendants, with those of their children that have ended. The
 * kernel's threads are left out, because they do the disk and network work of whatever is measured.
 */
export function otherProgramsSeconds(root: number, stats = statsIn("/proc")): number {
  const isOurs = (pid: number): boolean =>
    pid === root || (stats.has(pid) && isOurs(fieldsOf(stats.get(pid)!)[FieldAt.parent]!));
  return [...stats]
    .filter(([pid, stat]) => (fieldsOf(stat)[FieldAt.flags]! & KERNEL_THREAD) === 0 && !isOurs(pid))
    .reduce((sum, [, stat]) => sum + cpuSecondsIn(stat) + cpuSecondsIn(stat, FieldAt.userOfChildren), 0);
}

/** The seconds in which a processor of this virtual machine had work, but the host did not run it. */
export function stealSeconds(): number {
  return Number(readFileSync("/proc/stat", "utf8").split(/\s+/)[8]) / TICKS_PER_SECOND;
}

export interface ProcessMemory {
  /** Resident set now, in bytes. */
  readonly rssBytes: number;
  /** Highest resident set since the start, in bytes. */
  readonly peakRssBytes: number;
}

export function processMemory(pid: number): ProcessMemory {
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  return { rssBytes: kibOf(status, "VmRSS") * 1024, peakRssBytes: kibOf(status, "VmHWM") * 1024 };
}

function kibOf(status: string, field: string): number {
  const match = new RegExp(`^${field}:\\s+(\\d+) kB$`, "m").exec(status);
  if (match === null) throw new Error(`/proc/…/status has no ${field}`);
  return Number(match[1]);
}
