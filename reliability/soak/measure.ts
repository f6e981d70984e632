import { existsSync, readdirSync, statfsSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { isPartName, seriesOf } from "../../src/backup/format/part-name.ts";
import { processCpuSeconds } from "../../test/support/processes/proc.ts";
import type { Installation } from "./installation.ts";

/** What one process holds. Memory is measured after a garbage collection, and without compiled code. */
export interface Usage {
  readonly heapBytes: number;
  readonly bufferBytes: number;
  readonly descriptors: number;
}

/** The processes that run for the whole year, by name. */
function pidsOf({ members, restarted, proxy, programs }: Installation): [string, number][] {
  return [
    ...members
      .filter((each) => each !== restarted)
      .map(({ sid, pid }): [string, number] => [`server ${sid}`, pid]),
    ["proxy", proxy.pid],
    ...[...programs].map(([name, { pid }]): [string, number] => [name, pid!]),
  ];
}

export async function usagesOf(installation: Installation): Promise<Record<string, Usage>> {
  const usages: Record<string, Usage> = {};
  for (const [name, pid] of pidsOf(installation)) {
    const descriptors = readdirSync(`/proc/${pid}/fd`).length;
    const memory = (await json(connect(join(installation.probes, String(pid))))) as Omit<
      Usage,
      "descriptors"
    >;
    usages[name] = { ...memory, descriptors };
  }
  return usages;
}

/** Each process's CPU time in µs for one of the requests that `work` makes and counts. */
export async function costsOf(
  installation: Installation,
  work: () => Promise<number>,
): Promise<Record<string, number>> {
  const before = pidsOf(installation).map(([name, pid]) => ({ name, pid, seconds: processCpuSeconds(pid) }));
  const requests = await work();
  return Object.fromEntries(
    before.map(({ name, pid, seconds }) => [name, ((processCpuSeconds(pid) - seconds) * 1e6) / requests]),
  );
}

/** The use of the fullest member's disk. */
export function diskBytesOf({ members }: Installation): number {
  const disks = members.map(({ dataDir }) => statfsSync(dataDir));
  return Math.max(...disks.map(({ blocks, bavail, bsize }) => (blocks - bavail) * bsize));
}

/** The series of backups that are stored now. */
export function backupSeriesOf({ backups: location }: Installation): string[] {
  return existsSync(location) ? [...new Set(readdirSync(location).filter(isPartName).map(seriesOf))] : [];
}
