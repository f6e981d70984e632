import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { nodeFlags } from "../../config/node-flags.ts";

const HEAP_GROWTH_BYTES_MAX = 80 * 2 ** 20;

type Collect = (options?: { readonly type: "minor" }) => void;

let collect: Collect | undefined;
let isAllowed = false;
let growingPercent = 0;

/**
 * Permits forced collections. Only a server that owns its process calls this, because a collection would also pause an
 * application that embeds the server.
 */
export function allowForcedCollections(): void {
  isAllowed = true;
}

/** Runs a full garbage collection, or a minor one, before it returns. It does nothing in an embedded server. */
export function collectGarbage(...options: Parameters<Collect>): void {
  if (!isAllowed) return;
  collect ??= collector();
  collect(...options);
}

/**
 * The percentage by which the heap may grow between two full collections, or 0 to leave the choice to V8.
 *
 * V8 derives the permitted growth from the size of the heap alone, but counts new buffers towards it. A server with a
 * small heap and large values would therefore run a full collection every few megabytes. The percentage is raised only
 * in that situation, because a fixed high one would let a large heap pile up garbage.
 */
export function heapGrowingPercent(heapBytes: number, bufferBytes: number, limitBytes: number): number {
  const multiple = Math.floor(Math.min(HEAP_GROWTH_BYTES_MAX, bufferBytes, limitBytes / 8) / heapBytes);
  return multiple >= 2 ? 100 * Math.min(multiple, 4) : 0;
}

/**
 * Sets the result of {@link heapGrowingPercent}, which takes effect at the next full collection. It does nothing in an
 * embedded server, or if the operator has set V8's flag.
 */
export function setHeapGrowth(percent: number): void {
  if (!isAllowed || percent === growingPercent) return;
  growingPercent = percent;
  if (!/heap.growing.percent/.test(nodeFlags())) setFlagsFromString(`--heap-growing-percent=${percent}`);
}

function collector(): Collect {
  const exposed = (globalThis as { gc?: Collect }).gc;
  if (exposed !== undefined) return exposed;
  try {
    setFlagsFromString("--expose-gc");
    const collect = runInNewContext("gc") as Collect;
    setFlagsFromString("--no-expose-gc");
    return collect;
  } catch {
    // Runtimes that imitate Node.js may not offer the collector. They collect by their own rules.
    return () => {};
  }
}
