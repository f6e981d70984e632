import { editDistance } from "../../../base/edit-distance.ts";

/**
 * Returns the candidate closest to a mistyped word, by case-insensitive edit distance. Swapping two adjacent letters
 * counts as one edit. Returns undefined if more than a third of the word, or more than `editsMax` letters, would
 * change.
 */
export function nearest(
  arg: string,
  candidates: readonly string[],
  editsMax: number = Number.POSITIVE_INFINITY,
): string | undefined {
  const limit = Math.min(editsMax, Math.max(1, Math.floor(arg.length / 3)));
  let best: string | undefined;
  let bestDistance = limit + 1;
  for (const candidate of candidates) {
    const distance = editDistance(arg.toLowerCase(), candidate.toLowerCase());
    if (distance < bestDistance) {
      best = candidate;
      bestDistance = distance;
    }
  }
  return best;
}
