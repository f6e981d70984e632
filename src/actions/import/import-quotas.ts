import { batches } from "../../base/batches.ts";
import { parentOf, QUOTA_PATH } from "../../protocol/path.ts";
import { type Existing, type ImportTarget, limitsOf } from "./import-target.ts";

/** What one write adds to the usage of a quota. */
export interface Growth {
  readonly path: string;
  readonly count: number;
  readonly bytes: number;
}

/** The text of a quota's limits and stats znodes (client-protocol 9). */
interface Quota {
  readonly limits: string;
  readonly stats: string;
}

const MEASURES = [
  { measure: "count", limitKey: "countHardLimit", unit: "znodes" },
  { measure: "bytes", limitKey: "byteHardLimit", unit: "bytes" },
] as const;

/**
 * Compares writes with the hard quotas. A trial cannot, because the server checks each write of a multi on its own.
 * @param growths in the order of the writes
 * @returns a sentence about the first hard limit that the usage would exceed at any point
 */
export async function quotaExcess(
  target: ImportTarget,
  growths: readonly Growth[],
  signal: AbortSignal,
): Promise<string | undefined> {
  const quotas = await quotasAbove(target, growths, signal);
  if (quotas.size === 0) return undefined;
  // A write counts only towards the deepest quota. Cutting the paths keeps the search short in a deep tree.
  const lengthMax = [...quotas.keys()].reduce((most, { length }) => Math.max(most, length), 0);
  const owned = new Map([...quotas.keys()].map((path): [string, Growth[]] => [path, []]));
  for (const growth of growths) {
    const owner = [...lineage(growth.path.slice(0, lengthMax + 1))].find((each) => quotas.has(each));
    if (owner !== undefined) owned.get(owner)!.push(growth);
  }
  for (const [path, { limits, stats }] of quotas) {
    for (const { measure, limitKey, unit } of MEASURES) {
      const limit = numberIn(limits, limitKey);
      const used = numberIn(stats, measure);
      if (limit < 0 || used < 0) continue;
      let total = used;
      let peak = 0;
      for (const growth of owned.get(path)!) {
        total += growth[measure];
        if (growth[measure] > 0) peak = Math.max(peak, total);
      }
      if (peak > limit)
        return `${path} would grow from ${used} to ${peak} ${unit}, and its hard quota is ${limit}`;
    }
  }
  return undefined;
}

/** Descends the quota tree along the written paths, so that an import without quotas costs one lookup. */
async function quotasAbove(
  target: ImportTarget,
  growths: readonly Growth[],
  signal: AbortSignal,
): Promise<Map<string, Quota>> {
  const children = new Map<string, Set<string>>();
  for (const { path } of growths)
    for (const each of lineage(path)) {
      const siblings = children.get(parentOf(each)!) ?? new Set();
      if (siblings.has(each)) break;
      children.set(parentOf(each)!, siblings.add(each));
    }
  const inspect = async (paths: readonly string[], suffix = "") => {
    const found: Existing[] = [];
    const znodes = paths.map((path) => ({ path: QUOTA_PATH + path + suffix }));
    const limits = { ...limitsOf(target), bytesOf: ({ path }: { path: string }) => path.length };
    for (const batch of batches(znodes, limits)) {
      signal.throwIfAborted();
      found.push(...(await target.inspect(batch)));
    }
    return found;
  };
  const quotas = new Map<string, Quota>();
  for (let level = ["/"]; level.length > 0;) {
    const candidates = level.flatMap((path) => [...(children.get(path) ?? [])]);
    const found = await inspect(candidates);
    level = candidates.filter((_, index) => found[index] !== "missing");
    const limits = await inspect(level, "/zookeeper_limits");
    const stats = await inspect(level, "/zookeeper_stats");
    for (const [index, path] of level.entries())
      if (limits[index] !== "missing")
        quotas.set(path, { limits: textOf(limits[index]), stats: textOf(stats[index]) });
  }
  return quotas;
}

/** A path and its ancestors, without the root. */
function* lineage(path: string): Generator<string> {
  for (let at = path; at !== "/"; at = parentOf(at)!) yield at;
}

function textOf(found: Existing | undefined): string {
  return (typeof found === "object" && found.quotaText) || "";
}

/** The value of a key in a quota's text, or -1 if it has none. */
function numberIn(text: string, key: string): number {
  return Number(new RegExp(`(?:^|[,;])${key}=\\+?(\\d+)`).exec(text)?.[1] ?? -1);
}
