import type { DiskOperation } from "../virtual/virtual-disk.ts";

export const PLAIN_SETTINGS: readonly string[] = ["apacheTiming=true"];

/** Whether Apache would wait for a flush at this operation: once per write of the log, epoch file and snapshot. */
export function isPlainFlush(operation: DiskOperation, path: string): boolean {
  if (operation === "rename") return /Epoch$|\/snapshot\.\w+$/.test(path);
  return operation === "write" && path.includes("/log.");
}
