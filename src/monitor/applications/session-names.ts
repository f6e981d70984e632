/** Names sessions after the ephemeral znodes with which applications register their processes. */
import { parentOf } from "../../protocol/path.ts";

/** A session's name, and the znode that it was taken from. */
export interface SessionName {
  readonly name: string;
  readonly path: string;
}

/** Returns those of the paths that the viewer may read. */
export type ReadableFilter = (paths: readonly string[]) => Promise<Set<string>>;

const NAME_CHARS_MAX = 80;
const PATH_CHARS_MAX = 8_192;

/** If a session matches several rules, the first one counts. */
const RULES: readonly (readonly [RegExp, (...parts: string[]) => string])[] = [
  [/\/brokers\/ids\/(\d+)$/, (id) => `Kafka broker ${id}`],
  [/\/live_nodes\/([^/_]+:\d+)(?:_[^/]*)?$/, (node) => `Solr node ${node}`],
  [/\/hbase[^/]*\/master$/, () => "HBase master"],
  [/\/backup-masters\/([^/,]+),(\d+),\d+$/, (host, port) => `HBase backup master ${host}:${port}`],
  [/\/rs\/([^/,]+),(\d+),\d+$/, (host, port) => `HBase region server ${host}:${port}`],
  [/\/replicas\/([^/]+)\/(?:is_)?active$/, (replica) => `ClickHouse replica ${replica}`],
  [/\/providers\/\w+%3A%2F%2F([\w.-]+)%3A(\d+)%2F[^/]*$/, (host, port) => `Dubbo provider ${host}:${port}`],
  [/\/consumers\/consumer%3A%2F%2F([\w.-]+)%2F[^/]*$/, (host) => `Dubbo consumer ${host}`],
  [/\/(?:services?|discovery)\/([^/]+)\/[^/]+$/, (service) => `${service} instance`],
];

/** The name that the ephemerals of one session give it, if any. */
export function nameFromEphemerals(paths: readonly string[]): SessionName | undefined {
  for (const [pattern, nameOf] of RULES) {
    for (const path of paths) {
      const match = path.length <= PATH_CHARS_MAX ? pattern.exec(path) : null;
      if (match !== null) return { name: nameOf(...match.slice(1)).slice(0, NAME_CHARS_MAX), path };
    }
  }
  return undefined;
}

/** Keeps the names that the viewer may see: both the znode and its parent must be readable. Never rejects. */
export async function visibleNames(
  names: readonly (readonly [id: string, name: SessionName])[],
  readable: ReadableFilter,
): Promise<Map<string, string>> {
  if (names.length === 0) return new Map();
  const needed = (path: string): string[] => [path, parentOf(path) ?? "/"];
  const allowed = await readable(names.flatMap(([, { path }]) => needed(path))).catch(
    () => new Set<string>(),
  );
  return new Map(
    names.flatMap(([id, { name, path }]) =>
      needed(path).every((each) => allowed.has(each)) ? [[id, name]] : [],
    ),
  );
}
