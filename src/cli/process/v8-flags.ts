import { setFlagsFromString } from "node:v8";
import { nodeFlags } from "../../config/node-flags.ts";
import { allowForcedCollections } from "../../server/memory/garbage-collector.ts";
import { machineMemoryBytes } from "../../server/memory/machine-memory.ts";

/** A request passes through many small functions, and by default V8 stops inlining after 920 bytes of bytecode. */
const MORE_INLINING = "--max-inlined-bytecode-size-cumulative=3000";
/**
 * Ten times V8's default, because a process that admits many clients needs its processors for handshakes and not for
 * the optimising compiler.
 */
const LATER_OPTIMISATION = "--invocation-count-for-turbofan=30000";
/**
 * If two scavenges come in quick succession, all requests in flight survive the second. V8 would then allocate
 * requests in the old generation.
 */
const NO_PRETENURING = "--no-allocation-site-pretenuring";
/**
 * After a full collection, V8 waits for an idle period and then shrinks the heap. The next load would grow it again
 * through several full collections, on all members at once.
 */
const NO_IDLE_SHRINKING = "--memory-reducer-gc-count=0";

/** The V8 flags of every server. They change only heuristics; decision 31 has their gains. */
export const SERVER_FLAGS: readonly string[] = [
  MORE_INLINING,
  LATER_OPTIMISATION,
  NO_PRETENURING,
  NO_IDLE_SHRINKING,
];

/**
 * V8 shrinks a semi-space of the young generation to 1 MiB while a server is nearly idle, and then only doubles it at a
 * time. Until it has grown again, a burst of requests causes hundreds of scavenges, and what they promote causes full
 * collections. With this factor, the first step leads to 32 MiB, or to V8's maximum if that is lower.
 *
 * `--min-semi-space-size` has the same effect, but works only on the command line of Node.js.
 */
const FAST_REGROWTH = "--semi-space-growth-factor=32";
/** A server with less memory keeps V8's small steps. `RUNTIME_BYTES` covers a young generation of full size. */
const FAST_REGROWTH_MEMORY_MIN = 1024 ** 3;

/** The flags of a server with this much memory, without those that the operator has given to Node.js. */
export function serverFlags(memoryBytes: number, operatorFlags: string): string[] {
  const given = operatorFlags.replaceAll("_", "-");
  const isFast = memoryBytes >= FAST_REGROWTH_MEMORY_MIN && !given.includes("semi-space");
  const isGiven = (flag: string): boolean => given.includes(flag.replace(/^--(no-)?|=.*/g, ""));
  return [...SERVER_FLAGS, ...(isFast ? [FAST_REGROWTH] : [])].filter((flag) => !isGiven(flag));
}

/** Sets the flags of a server and lets it collect garbage, for the rest of this process. */
export function tuneV8(): void {
  for (const flag of serverFlags(machineMemoryBytes(), nodeFlags())) setFlagsFromString(flag);
  allowForcedCollections();
}

/**
 * Sets the flags of a proxy, which runs beside every application and keeps few objects. V8 would grow the young
 * generation to 32 MiB under load.
 */
export function tuneV8ForSize(): void {
  setFlagsFromString("--semi-space-growth-factor=1");
}
