/** The number of insertions, deletions, substitutions and adjacent swaps that turn `a` into `b`. */
export function editDistance(a: string, b: string): number {
  let before: number[] = [];
  let last = Array.from({ length: b.length + 1 }, (_, j) => j);
  for (let i = 1; i <= a.length; i++) {
    const row = [i];
    for (let j = 1; j <= b.length; j++) {
      const change = last[j - 1]! + (a[i - 1] === b[j - 1] ? 0 : 1);
      row[j] = Math.min(last[j]! + 1, row[j - 1]! + 1, change);
      if (i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1])
        row[j] = Math.min(row[j]!, before[j - 2]! + 1);
    }
    before = last;
    last = row;
  }
  return last[b.length]!;
}

/**
 * Returns the candidate closest to a mistyped word, by case-insensitive edit distance. Swapping two adjacent letters
 * counts as one edit. Returns undefined if more than a third of the word, or more than `editsMax` letters, would
 * change.
 */
export function nearest(
  word: string,
  candidates: readonly string[],
  editsMax: number = Number.POSITIVE_INFINITY,
): string | undefined {
  return nearestWithin(word, candidates, Math.min(editsMax, Math.max(1, Math.floor(word.length / 3))));
}

/** Like {@link nearest}, with a limit that does not depend on the word's length. */
export function nearestWithin(
  word: string,
  candidates: Iterable<string>,
  editsMax: number,
): string | undefined {
  const wanted = word.toLowerCase();
  let best: string | undefined;
  let bestDistance = editsMax + 1;
  for (const candidate of candidates) {
    // The word may come from a request and be huge, so the lengths are compared first.
    if (Math.abs(wanted.length - candidate.length) >= bestDistance) continue;
    const distance = editDistance(wanted, candidate.toLowerCase());
    if (distance < bestDistance) [best, bestDistance] = [candidate, distance];
  }
  return best;
}
