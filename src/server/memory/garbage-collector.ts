import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

type Collect = (options?: { readonly type: "minor" }) => void;

let collect: Collect | undefined;

/** Runs a full garbage collection, or a minor one, before it returns. */
export function collectGarbage(...options: Parameters<Collect>): void {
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
