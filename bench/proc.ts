import { readdirSync, readFileSync } from "node:fs";

/** Clock ticks per second in /proc; 100 on every Linux that Node runs on. */
const TICKS_PER_SECOND = 100;

/** CPU time that a process has used, user and system, in seconds. */
export function processCpuSeconds(pid: number): number {
  return cpuSecondsIn(readFileSync(`/proc/${pid}/stat`, "utf8"));
}

/** CPU time of a JVM's JIT compiler threads, in seconds. It is 0 for any other process. */
export function compilerCpuSeconds(pid: number): number {
  let seconds = 0;
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    try {
      const stat = readFileSync(`/proc/${pid}/task/${thread}/stat`, "utf8");
      if (/\(C[12] Compiler/.test(stat)) seconds += cpuSecondsIn(stat);
    } catch {
      // The thread has ended since it was listed.
    }
  }
  return seconds;
}

/** How many files and sockets a process may have open. */
export function openFilesMax(): number {
  return Number(/^Max open files\s+(\d+)/m.exec(readFileSync("/proc/self/limits", "utf8"))![1]);
}

function cpuSecondsIn(stat: string): number {
  // The name in brackets may hold spaces and brackets itself; utime and stime are fields 14 and 15.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND;
}

/** CPU time that the whole machine has spent on work, in seconds, over all its processors. */
export function machineBusySeconds(): number {
  const fields = readFileSync("/proc/stat", "utf8").split("\n")[0]!.trim().split(/\s+/).slice(1).map(Number);
  const [user = 0, nice = 0, system = 0, , , irq = 0, softirq = 0, steal = 0] = fields;
  return (user + nice + system + irq + softirq + steal) / TICKS_PER_SECOND;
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
