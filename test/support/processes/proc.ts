import { readdirSync, readFileSync } from "node:fs";

/** Clock ticks per second in /proc; 100 on every Linux that Node runs on. */
const TICKS_PER_SECOND = 100;
/** Field positions in a `stat` file, counted from after the name. The system time follows each user time. */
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
      // It has exited since it was listed.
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

/** The name in parentheses may itself contain spaces and parentheses. */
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
 * The CPU seconds of all processes except `root` and its descendants, including their exited children. Kernel threads
 * are excluded, because they do the disk and network work of the measured processes.
 */
export function otherProgramsSeconds(root: number, stats = statsIn("/proc")): number {
  const isOurs = (pid: number): boolean =>
    pid === root || (stats.has(pid) && isOurs(fieldsOf(stats.get(pid)!)[FieldAt.parent]!));
  return [...stats]
    .filter(([pid, stat]) => (fieldsOf(stat)[FieldAt.flags]! & KERNEL_THREAD) === 0 && !isOurs(pid))
    .reduce((sum, [, stat]) => sum + cpuSecondsIn(stat) + cpuSecondsIn(stat, FieldAt.userOfChildren), 0);
}

/** Steal time: the seconds in which a CPU of this virtual machine had work, but the host did not run it. */
export function stealSeconds(): number {
  return Number(readFileSync("/proc/stat", "utf8").split(/\s+/)[8]) / TICKS_PER_SECOND;
}

/** The clock ticks of all processors since the boot, and those in which they were idle or waited for a disk. */
export function machineTicks(): { all: number; idle: number } {
  const ticks = readFileSync("/proc/stat", "utf8").split(/\s+/, 9).slice(1).map(Number);
  return { all: ticks.reduce((sum, each) => sum + each), idle: ticks[3]! + ticks[4]! };
}

export interface ResidentMemory {
  /** The current resident set size, in bytes. */
  readonly rssBytes: number;
  /** The peak resident set size, in bytes. */
  readonly peakRssBytes: number;
}

export function processMemory(pid: number): ResidentMemory {
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  return { rssBytes: kibOf(status, "VmRSS") * 1024, peakRssBytes: kibOf(status, "VmHWM") * 1024 };
}

function kibOf(status: string, field: string): number {
  const match = new RegExp(`^${field}:\\s+(\\d+) kB$`, "m").exec(status);
  if (match === null) throw new Error(`/proc/…/status has no ${field}`);
  return Number(match[1]);
}
