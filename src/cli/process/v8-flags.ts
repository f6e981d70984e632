import { setFlagsFromString } from "node:v8";
import { allowForcedCollections } from "../../server/memory/garbage-collector.ts";

const NODE_MAJOR = Number.parseInt(process.versions.node, 10);

/** A request passes through many small functions, and by default V8 stops inlining after 920 bytes of bytecode. */
const MORE_INLINING = "--max-inlined-bytecode-size-cumulative=3000";
/**
 * Ten times V8's default, because a process that admits many clients needs its processors for handshakes and not for
 * the optimising compiler. Node.js 20 counts executed bytecode instead of calls.
 */
const LATER_OPTIMISATION =
  NODE_MAJOR === 20 ? "--interrupt-budget=675840" : "--invocation-count-for-turbofan=30000";
/**
 * If two scavenges come in quick succession, all requests in flight survive the second. V8 would then allocate
 * requests in the old generation.
 */
const NO_PRETENURING = "--no-allocation-site-pretenuring";
/**
 * After a full collection, V8 waits for an idle period and then shrinks the heap. The next load would grow it again
 * through several full collections, on all members at once. Node.js 20 lacks the flag.
 */
const NO_IDLE_SHRINKING = NODE_MAJOR >= 26 ? ["--memory-reducer-gc-count=0"] : [];

/** The V8 flags of every server. They change only heuristics; decision 31 has their gains. */
export const SERVER_FLAGS: readonly string[] = [
  MORE_INLINING,
  LATER_OPTIMISATION,
  NO_PRETENURING,
  ...NO_IDLE_SHRINKING,
];

/** Sets the flags of a server and lets it collect garbage, for the rest of this process. */
export function tuneV8(): void {
  for (const flag of SERVER_FLAGS) setFlagsFromString(flag);
  allowForcedCollections();
}

/**
 * Sets the flags of a proxy, which runs beside every application and keeps few objects. V8 would grow the young
 * generation to 32 MiB under load.
 */
export function tuneV8ForSize(): void {
  setFlagsFromString("--semi-space-growth-factor=1");
}
