import { getHeapStatistics } from "node:v8";
import type { AdminView } from "../../admin/admin-view.ts";
import { residentBytes } from "../../base/resident-bytes.ts";
import { zxidText } from "../../protocol/zxid.ts";
import { fileDescriptors } from "../../storage/node-disk.ts";

type Fields = Record<string, string | number | undefined>;

/**
 * The fields that a server logs on SIGQUIT, where a JVM prints its threads. Node's own report is not used, because it
 * contains the environment and the command line, which may hold passwords, and blocks on reverse lookups.
 *
 * @param view undefined while the server is starting
 */
export function diagnosticReport(view: AdminView | undefined): Fields {
  const { userCPUTime, systemCPUTime, majorPageFault } = process.resourceUsage();
  const heap = getHeapStatistics();
  const descriptors = fileDescriptors();
  return {
    ...serverFields(view),
    pid: process.pid,
    node: process.version,
    uptimeS: Math.round(process.uptime()),
    cpuMs: Math.round((userCPUTime + systemCPUTime) / 1000),
    eventLoopUtilization: Number(performance.eventLoopUtilization().utilization.toFixed(3)),
    majorPageFaults: majorPageFault,
    residentBytes: residentBytes(),
    heapBytes: heap.used_heap_size,
    heapBytesMax: heap.heap_size_limit,
    descriptors: descriptors?.open,
    descriptorsMax: descriptors?.max,
    activeResources: activeResources(),
  };
}

function serverFields(view: AdminView | undefined): Fields {
  if (view === undefined) return { state: "starting" };
  const zabState = view.quorum()?.zabState;
  if (!view.isServing()) return { state: "not serving", zabState };
  const { lastProcessedZxid, aliveConnections, outstandingRequests, maxLatencyMs } = view.statistics();
  return {
    state: view.serverState(),
    zabState,
    zxid: zxidText(lastProcessedZxid),
    connections: aliveConnections,
    outstandingRequests,
    maxLatencyMs,
  };
}

/** What the event loop is waiting for, by kind. A disk or a name service that hangs shows here as pending requests. */
function activeResources(): string {
  const counts = new Map<string, number>();
  for (const kind of process.getActiveResourcesInfo()) counts.set(kind, (counts.get(kind) ?? 0) + 1);
  return [...counts].map(([kind, count]) => `${kind}:${count}`).join(",");
}
