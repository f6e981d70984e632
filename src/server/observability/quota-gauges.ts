import { namespaceOf } from "../../core/pipeline/accounting/server-stats.ts";
import type { DataTree } from "../../core/tree/data-tree.ts";
import { QUOTA_PATH } from "../../core/tree/path.ts";
import type { GaugeSetName } from "../../metrics/gauge-table.ts";
import type { GaugeSetSource } from "../../metrics/metrics-registry.ts";
import { parseQuota, type QuotaNumbers } from "../../protocol/quota-text.ts";

/** Returns gauges of quota limits and usage, summed per namespace (the first component of the path). */
export function quotaGauges(
  tree: () => DataTree,
): Readonly<Record<GaugeSetName & `quota_${string}`, GaugeSetSource>> {
  return {
    quota_count_limit_per_namespace: () => perNamespace(tree(), "zookeeper_limits", countLimit),
    quota_bytes_limit_per_namespace: () => perNamespace(tree(), "zookeeper_limits", bytesLimit),
    quota_count_usage_per_namespace: () => perNamespace(tree(), "zookeeper_stats", (stats) => stats.count),
    quota_bytes_usage_per_namespace: () => perNamespace(tree(), "zookeeper_stats", (stats) => stats.bytes),
  };
}

/** One limit of a quota, and how much of it is used. */
export interface QuotaUsage {
  readonly path: string;
  readonly unit: "znodes" | "bytes";
  readonly used: number;
  readonly limit: number;
}

/** Every limit by itself, because a sum would hide a full quota beside an empty one. */
export function quotaUsages(tree: DataTree): QuotaUsage[] {
  return [...tree.quota.prefixes].flatMap((path) => {
    const limits = numbersAt(tree, path, "zookeeper_limits");
    const stats = numbersAt(tree, path, "zookeeper_stats");
    if (limits === undefined || stats === undefined) return [];
    const usages: QuotaUsage[] = [
      { path, unit: "znodes", used: stats.count, limit: countLimit(limits) },
      { path, unit: "bytes", used: stats.bytes, limit: bytesLimit(limits) },
    ];
    return usages.filter(({ limit }) => limit > 0);
  });
}

/** The paths that have a hard quota. */
export function hardQuotaPaths(tree: DataTree): string[] {
  return [...tree.quota.prefixes].filter((path) => {
    const limits = numbersAt(tree, path, "zookeeper_limits");
    return limits !== undefined && Math.max(limits.countHardLimit, limits.byteHardLimit) >= 0;
  });
}

function numbersAt(tree: DataTree, prefix: string, znode: string): QuotaNumbers | undefined {
  const node = tree.lookup(`${QUOTA_PATH}${prefix}/${znode}`);
  return node < 0 ? undefined : parseQuota(tree.data(node));
}

/** Returns the hard limit if there is one, otherwise the soft limit, or -1 if neither is set. */
const countLimit = (limits: QuotaNumbers): number =>
  limits.countHardLimit > -1 ? limits.countHardLimit : limits.count;
const bytesLimit = (limits: QuotaNumbers): number =>
  limits.byteHardLimit > -1 ? limits.byteHardLimit : limits.bytes;

function perNamespace(
  tree: DataTree,
  znode: "zookeeper_limits" | "zookeeper_stats",
  numberOf: (numbers: QuotaNumbers) => number,
): ReadonlyMap<string, number> {
  const sums = new Map<string, number>();
  for (const prefix of tree.quota.prefixes) {
    const numbers = numbersAt(tree, prefix, znode);
    const value = numbers === undefined ? -1 : numberOf(numbers);
    const namespace = namespaceOf(prefix);
    if (value > -1 && namespace !== "") sums.set(namespace, (sums.get(namespace) ?? 0) + value);
  }
  return sums;
}
