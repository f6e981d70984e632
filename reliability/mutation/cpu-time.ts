import { readFileSync } from "node:fs";

const MS_PER_TICK = 10;

/** The CPU time of a process on Linux, or 0 if it has exited. Load on the machine does not increase it. */
export function cpuMsOf(pid: number): number {
  try {
    const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ").at(-1)!.split(" ");
    return (Number(fields[11]) + Number(fields[12])) * MS_PER_TICK;
  } catch {
    return 0;
  }
}
