import { trailingSequence } from "../../protocol/counter-marker.ts";
import { parentOf } from "../../protocol/path.ts";
import type { ImportWrite } from "./import-target.ts";

/** Higher numbers are mostly timestamps or ids. Following them would use up the counter, which cannot be lowered. */
const SEQUENCE_END = 1_000_000_000;

/**
 * The counters to raise: those that the export records, and at least what the names of sequential children require.
 * Existing znodes count too, so that a repeated import completes an interrupted one.
 * @param recorded the counters of the export, by path
 */
export function countersFor(
  paths: readonly string[],
  recorded: ReadonlyMap<string, number> = new Map(),
): { raises: ImportWrite[]; tooHigh: string[] } {
  const counters = new Map(recorded);
  const tooHigh = new Set<string>();
  const children = new Map<string, number>();
  for (const path of paths) {
    const parent = parentOf(path)!;
    const sequence = trailingSequence(path);
    children.set(parent, (children.get(parent) ?? 0) + 1);
    if (sequence === undefined || sequence < (counters.get(parent) ?? 0)) continue;
    if (sequence >= SEQUENCE_END) tooHigh.add(parent);
    else counters.set(parent, sequence + 1);
  }
  // Each created child advances its parent's counter by itself.
  const raises = [...counters].flatMap(([path, counter]) =>
    counter > (children.get(path) ?? 0) ? { path, counter } : [],
  );
  return { raises, tooHigh: [...tooHigh] };
}
