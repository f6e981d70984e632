// Loaded into our server with `--import`. On SIGUSR2 it writes the longest time between two ticks of a timer since the
// previous signal, in ms, to the file `stall`. The figure includes the timer's period, so it errs on the long side.
import { renameSync, writeFileSync } from "node:fs";
import { monitorEventLoopDelay } from "node:perf_hooks";
import { isMainThread } from "node:worker_threads";

if (isMainThread) {
  const delays = monitorEventLoopDelay({ resolution: 2 });
  process.on("SIGUSR2", () => {
    writeFileSync("stall.unfinished", String(delays.max / 1e6));
    renameSync("stall.unfinished", "stall");
    delays.reset();
    delays.enable();
  });
}
