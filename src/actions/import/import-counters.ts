import { trailingSequence } from "../../protocol/counter-marker.ts";
import { parentOf } from "../../protocol/path.ts";
import type { ImportWrite } from "./import-target.ts";

/** Higher numbers are mostly timestamps or ids. Following them would use up the counter, which cannot be lowered. */
const SEQUENCE_END = 1_000_000_000;

/**
 * The counters that make new sequential children follow the imported ones. An export has no counters, so they are
 * derived from the names. Existing znodes count too, so that a repeated import completes an interrupted one.
 */
export function countersFor(paths: readonly string[]): { raises: ImportWrite[]; tooHigh: string[] } {
  const [counters, tooHigh] = [new Map<string, number>(), new Set<string>()];
  for (const path of paths) {
    const sequence = trailingSequence(path);
    if (sequence === undefined) continue;
    const parent = parentOf(path)!;
    if (sequence >= SEQUENCE_END) tooHigh.add(parent);
    else counters.set(parent, Math.max(counters.get(parent) ?? 0, sequence + 1));
  }
  return { raises: [...counters].map(([path, counter]) => ({ path, counter })), tooHigh: [...tooHigh] };
}
