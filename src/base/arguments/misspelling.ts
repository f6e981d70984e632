import { editDistance } from "../edit-distance.ts";

/**
 * Names from this package's own API that resemble an option of some call. Programs pass a Stat, a Hold or one shared
 * object as options, so these are never misspellings. test/unit/client/released-calls.test.ts keeps the list complete.
 */
const API_NAMES: ReadonlySet<string> = new Set([
  "aversion",
  "cversion",
  "deadlineMs",
  "initial",
  "initialMs",
  "isLeaving",
  "maxVersion",
  "onClose",
  "onLoss",
  "partition",
  "partitions",
  "session",
  "timeoutMs",
  "version",
]);

/** Below this length, a name with another first letter is another word, such as `node` and `mode`. */
const SHORT_NAME_LENGTH = 6;

/** Returns the option of `known` that the unknown `name` is a misspelling of, or undefined if it resembles none. */
export function intendedOption(name: string, known: readonly string[]): string | undefined {
  if (API_NAMES.has(name)) return undefined;
  const typed = name.toLowerCase();
  let best: string | undefined;
  let bestDistance = name.length < SHORT_NAME_LENGTH ? 2 : 3;
  for (const option of known) {
    const candidate = option.toLowerCase();
    if (Math.abs(typed.length - candidate.length) >= bestDistance) continue;
    if (name.length < SHORT_NAME_LENGTH && typed[0] !== candidate[0] && typed !== candidate.slice(1))
      continue;
    const distance = editDistance(typed, candidate);
    if (distance < bestDistance) [best, bestDistance] = [option, distance];
  }
  return best ?? known.find((option) => isShortenedDuration(typed, option));
}

/** Whether `typed` is a duration option without its unit or first words: `ttl` for `ttlMs`, `timeout` for `sessionTimeoutMs`. */
function isShortenedDuration(typed: string, option: string): boolean {
  if (!option.endsWith("Ms")) return false;
  const words = option.slice(0, -2).split(/(?=[A-Z])/);
  return words.some((_, from) => {
    const ending = words.slice(from).join("").toLowerCase();
    return typed === ending || typed === `${ending}ms`;
  });
}
