import { setFlagsFromString } from "node:v8";
import { allowForcedCollections } from "../../server/memory/garbage-collector.ts";

/** A request passes through many small functions, and by default V8 stops inlining after 920 bytes of bytecode. */
const MORE_INLINING = "--max-inlined-bytecode-size-cumulative=3000";
/** Code from the mid-tier compiler is good enough for a while, and a new process needs its processors for handshakes. */
const LATER_OPTIMISATION = "--invocation-count-for-turbofan=30000";
/**
 * If two scavenges come in quick succession, all requests in flight survive the second. An older V8 would then allocate
 * requests in the old generation.
 */
const NO_PRETENURING = "--no-allocation-site-pretenuring";

/** The V8 flags of every server. They change only heuristics; decision 31 has their gains. */
export const SERVER_FLAGS: readonly string[] = [
  MORE_INLINING,
  Number.parseInt(process.versions.node, 10) >= 24 ? LATER_OPTIMISATION : NO_PRETENURING,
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
