import type { StatResult } from "../../src/dashboard/shared/api.ts";
import { plural } from "../values/format.ts";
import { childOf } from "../values/paths.ts";

/** An application whose znodes were recognised. */
export interface KnownApplication {
  readonly name: string;
  readonly root: string;
  readonly summary: string;
  readonly views: readonly { readonly label: string; readonly path: string }[];
}

interface Signature {
  readonly name: string;
  /** Paths below the root that must all exist. */
  readonly markers: readonly string[];
  /** Sums up the application from the numbers of children of the markers. */
  summary(counts: readonly number[]): string;
  /** Paths below the root by label. An empty one is the root. */
  readonly views: Readonly<Record<string, string>>;
}

const SIGNATURES: readonly Signature[] = [
  {
    name: "Kafka",
    markers: ["brokers/ids", "brokers/topics"],
    summary: ([brokers, topics]) => `${plural(brokers, "broker")}, ${plural(topics, "topic")}`,
    views: { Brokers: "brokers/ids", Topics: "brokers/topics" },
  },
  {
    name: "Solr",
    markers: ["live_nodes", "collections"],
    summary: ([nodes, collections]) => `${plural(nodes, "live node")}, ${plural(collections, "collection")}`,
    views: { Collections: "collections", Nodes: "live_nodes" },
  },
  {
    name: "HBase",
    markers: ["rs", "hbaseid"],
    summary: ([servers]) => plural(servers, "region server"),
    views: { Servers: "" },
  },
  { name: "ClickHouse", markers: ["clickhouse"], summary: () => "", views: { Tables: "clickhouse" } },
  { name: "Dubbo", markers: ["dubbo"], summary: () => "", views: { Services: "dubbo" } },
];

/** Applications often use a chroot, so this many children of `/` are searched besides `/` itself. */
export const CHROOTS_MAX = 24;
const LIKELY = /kafka|solr|hbase/i;

/** Finds the known applications. `stats` reads with the visitor's rights, at most 200 paths at once. */
export async function findApplications(
  topNames: readonly string[],
  stats: (paths: string[]) => Promise<readonly StatResult[]>,
): Promise<KnownApplication[]> {
  const names = topNames
    .toSorted((a, b) => Number(LIKELY.test(b)) - Number(LIKELY.test(a)))
    .slice(0, CHROOTS_MAX);
  const roots = ["/", ...names.map((name) => `/${name}`)];
  const paths = roots.flatMap((root) =>
    SIGNATURES.flatMap(({ markers }) => markers.map((marker) => childOf(root, marker))),
  );
  const found = new Map((await stats(paths)).map((stat, at) => [paths[at]!, stat]));
  return roots.flatMap((root) =>
    SIGNATURES.flatMap(({ name, markers, summary, views }) => {
      const counts = markers.flatMap((marker) => {
        const stat = found.get(childOf(root, marker));
        return typeof stat === "object" ? [stat.numChildren] : [];
      });
      if (counts.length < markers.length) return [];
      const links = Object.entries(views).map(([label, below]) => ({
        label,
        path: below ? childOf(root, below) : root,
      }));
      return [{ name, root, summary: summary(counts), views: links }];
    }),
  );
}
