import { availableParallelism } from "node:os";
import { setFlagsFromString } from "node:v8";
import { collectGarbage } from "../server/memory/garbage-collector.ts";

const PROCESSORS_FEW = 2;

/**
 * A request passes through many small functions. V8 stops inlining them after 920 bytes of bytecode in all, and a
 * larger budget makes writes faster (docs/internals/decisions/0031).
 */
const COMPILER_FLAGS: readonly string[] = ["--max-inlined-bytecode-size-cumulative=3000"];

/**
 * If two scavenges come in quick succession, all requests in flight survive the second. V8 would conclude that requests
 * live long, and allocate them in the old generation from then on.
 */
const ALLOCATION_FLAGS: readonly string[] = ["--no-allocation-site-pretenuring"];

/**
 * Returns the V8 garbage collector flags for a server process. V8 marks the heap in up to four background threads. On a
 * machine with few processors they compete with the main thread and with other servers: on two processors, the p99
 * latency of a set was 50 % higher. Such machines use incremental marking on the main thread instead.
 */
function collectorFlags(processors: number): readonly string[] {
  return processors <= PROCESSORS_FEW ? ["--no-concurrent-marking"] : [];
}

/** Returns all V8 flags of a server on a machine with this many processors. */
export function serverFlags(processors: number): readonly string[] {
  return [...collectorFlags(processors), ...COMPILER_FLAGS, ...ALLOCATION_FLAGS];
}

/** Sets the flags for this machine, for the rest of this process. */
export function tuneV8(processors: number = availableParallelism()): void {
  const flags = serverFlags(processors);
  // Once concurrent marking is off, a scavenge no longer pauses a marker that is still running, and corrupts the heap.
  // A full collection ends any marking, so the collector's flags come first and directly after one.
  if (collectorFlags(processors).length > 0) collectGarbage();
  for (const flag of flags) setFlagsFromString(flag);
}

/**
 * Sets the flags of a proxy, which runs beside every application and keeps few objects. V8 would grow the young
 * generation to 32 MiB under load, and let the old one reach several times its live size.
 */
export function tuneV8ForSize(): void {
  for (const flag of ["--semi-space-growth-factor=1", "--optimize-for-size"]) setFlagsFromString(flag);
}
