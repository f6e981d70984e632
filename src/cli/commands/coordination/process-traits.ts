import { readFileSync, readlinkSync } from "node:fs";
import { hasProcFiles } from "../../../tools/process-tree.ts";

/** Whether a process is known to have the same standard output as this one. Only Linux tells. */
export function hasOurOutput(pid: number): boolean {
  const outputOf = (owner: number) => fromProc(() => readlinkSync(`/proc/${owner}/fd/1`));
  const ours = outputOf(process.pid);
  // A service that discards its output has redirected it, even if ours is discarded too.
  return ours !== undefined && ours !== "/dev/null" && outputOf(pid) === ours;
}

/** Whether a process is known to have been started with this environment variable. Only Linux tells. */
export function hasVariable(pid: number, name: string): boolean {
  return fromProc(() => readFileSync(`/proc/${pid}/environ`).includes(`${name}=`)) === true;
}

/** Returns undefined if the process has ended or belongs to another user. */
function fromProc<T>(read: () => T): T | undefined {
  try {
    return hasProcFiles() ? read() : undefined;
  } catch {
    return undefined;
  }
}
