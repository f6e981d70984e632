import type { StatResult } from "../../src/dashboard/shared/api.ts";
import { plural } from "../values/format.ts";
import { childOf } from "../values/paths.ts";
import { isMigrating } from "./kafka-brokers.ts";
import type { Reader } from "./viewer.ts";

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
  summary(counts: readonly number[], root: string, reader: Reader): string | Promise<string>;
  /** Paths below the root by label. An empty one is the root. */
  readonly views: Readonly<Record<string, string>>;
}

const SIGNATURES: readonly Signature[] = [
  {
    name: "Kafka",
    markers: ["brokers/ids", "brokers/topics"],
    summary: async ([brokers, topics], root, reader) =>
      (await isMigrating(root, reader))
        ? `Migration to KRaft, ${plural(brokers, "broker")} in ZooKeeper mode, ${plural(topics, "topic")}`
        : `${plural(brokers, "broker")}, ${plural(topics, "topic")}`,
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
const CHROOTS_MAX = 24;
const LIKELY = /kafka|solr|hbase/i;

/** A place where an application may be. */
export type Candidate = Pick<KnownApplication, "name" | "root">;

/** The places to search, given the children of `/`. They have at most 200 markers. */
export function candidatesOf(topNames: readonly string[]): Candidate[] {
  const names = topNames
    .toSorted((a, b) => Number(LIKELY.test(b)) - Number(LIKELY.test(a)))
    .slice(0, CHROOTS_MAX);
  return ["/", ...names.map((name) => `/${name}`)].flatMap((root) =>
    SIGNATURES.map(({ name }) => ({ name, root })),
  );
}

/** Reads the applications among the candidates, with the visitor's rights. */
export async function readApplications(
  candidates: readonly Candidate[],
  reader: Reader & { stats(paths: string[]): Promise<readonly StatResult[]> },
): Promise<KnownApplication[]> {
  const places = candidates.map(({ name, root }) => ({
    ...SIGNATURES.find((each) => each.name === name)!,
    root,
  }));
  const paths = places.flatMap(({ root, markers }) => markers.map((marker) => childOf(root, marker)));
  if (paths.length === 0) return [];
  const stats = new Map((await reader.stats(paths)).map((stat, at) => [paths[at]!, stat]));
  const found: KnownApplication[] = [];
  for (const { name, root, markers, summary, views } of places) {
    const counts = markers.flatMap((marker) => {
      const stat = stats.get(childOf(root, marker));
      return typeof stat === "object" ? [stat.numChildren] : [];
    });
    if (counts.length < markers.length) continue;
    const links = Object.entries(views).map(([label, below]) => ({
      label,
      path: below ? childOf(root, below) : root,
    }));
    found.push({ name, root, summary: await summary(counts, root, reader), views: links });
  }
  return found;
}
