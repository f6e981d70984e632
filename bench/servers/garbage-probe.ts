// Loaded into our server with `--import`. On SIGUSR2 it writes to the file `garbage` what has happened since the previous
// signal: the bytes allocated in and outside the heap, and the numbers of minor and full collections.
import { renameSync, writeFileSync } from "node:fs";
import { GCProfiler, getHeapStatistics } from "node:v8";
import { isMainThread } from "node:worker_threads";

function usedBytes(): number {
  const { used_heap_size, external_memory } = getHeapStatistics();
  return used_heap_size + external_memory;
}

if (isMainThread) {
  const profiler = new GCProfiler();
  let liveBytes = 0;
  process.on("SIGUSR2", () => {
    const endBytes = usedBytes();
    let bytes = 0;
    let minor = 0;
    let full = 0;
    for (const { gcType, beforeGC, afterGC } of profiler.stop()?.statistics ?? []) {
      bytes += Math.max(
        0,
        beforeGC.heapStatistics.usedHeapSize + beforeGC.heapStatistics.externalMemory - liveBytes,
      );
      liveBytes = afterGC.heapStatistics.usedHeapSize + afterGC.heapStatistics.externalMemory;
      minor += Number(gcType === "Scavenge");
      full += Number(gcType === "MarkSweepCompact");
    }
    bytes += Math.max(0, endBytes - liveBytes);
    writeFileSync("garbage.unfinished", JSON.stringify({ bytes, minor, full }));
    renameSync("garbage.unfinished", "garbage");
    liveBytes = usedBytes();
    profiler.start();
  });
}
