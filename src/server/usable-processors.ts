import { availableParallelism } from "node:os";
import { cgroupsOf, type ReadText } from "../base/cgroups.ts";
import { readText } from "../base/memory-limits.ts";

/**
 * The processors that this process can keep busy, which may be a fraction. Depending on its version, Node.js overlooks
 * the quota of a container, or that of the pod or systemd slice around it.
 */
export function usableProcessors(
  read: ReadText = readText,
  processors: number = availableParallelism(),
): number {
  let lowest = processors;
  for (const { version, text } of cgroupsOf("cpu", read)) {
    const [quota, period] =
      version === 2 ? text("cpu.max").split(" ") : ["cpu.cfs_quota_us", "cpu.cfs_period_us"].map(text);
    // Without a quota, the files have `max` or -1.
    const share = Number(quota) / Number(period);
    if (share > 0) lowest = Math.min(lowest, share);
  }
  return lowest;
}
