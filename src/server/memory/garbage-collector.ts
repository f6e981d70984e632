import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

type Collect = (options?: { readonly type: "minor" }) => void;

let collect: Collect | undefined;
let isAllowed = false;

/** Permits forced collections. Only a server that owns its process calls this, because they would pause a host. */
export function allowForcedCollections(): void {
  isAllowed = true;
}

/** Runs a full garbage collection, or a minor one, before it returns. It does nothing in an embedded server. */
export function collectGarbage(...options: Parameters<Collect>): void {
  if (!isAllowed) return;
  collect ??= collector();
  collect(...options);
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
