import { PATHS_MAX } from "../../src/dashboard/shared/api.ts";
import { count, plural } from "../values/format.ts";
import { isKafkaRoot, isMigrating, MIGRATION_NOTE } from "./kafka-brokers.ts";
import {
  type Cell,
  first,
  type Reader,
  type ViewerTable,
  type ViewerZnode,
  type ZnodeViewer,
} from "./viewer.ts";

const PLACE = /\/brokers(?:\/topics(?:\/([^/]+))?)?$/;
/** Each topic and each partition costs a read, so the rest of a larger cluster is reported as not checked. */
const TOPICS_MAX = 1_000;
const PARTITIONS_MAX = 2_000;

/** Worst first. */
const TONES = { Offline: "bad", "Under-replicated": "warn", Unknown: "plain", "In sync": "good" } as const;
type PartitionState = keyof typeof TONES;
const STATES = Object.keys(TONES) as PartitionState[];

interface Partition {
  readonly id: string;
  readonly state: PartitionState;
  readonly leader: number | undefined;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
}

interface Topic {
  readonly znode: ViewerZnode;
  readonly partitions: readonly Partition[];
}

/** Kafka keeps a topic's replicas at `/brokers/topics/NAME`, and each partition's leader below it. */
export const kafkaTopics: ZnodeViewer = {
  title: "Kafka topics",
  intervalMs: 10_000,
  matches: (place) => PLACE.test(place.path) || isKafkaRoot(place),
  async load({ path }, reader) {
    const root = path.replace(PLACE, "").replace(/\/$/, "");
    const brokers = `${root}/brokers`;
    const one = PLACE.exec(path)?.[1];
    const names = one === undefined ? await reader.children(`${brokers}/topics`) : [one];
    const inMigration = await isMigrating(root, reader);
    const topics = await readTopics(brokers, names.slice(0, TOPICS_MAX), reader, inMigration);
    const table =
      one === undefined ? topicTable(topics, names.length) : partitionTable(topics[0]?.partitions ?? []);
    return inMigration ? { ...table, summary: `${table.summary}. ${MIGRATION_NOTE}` } : table;
  },
};

async function readTopics(
  brokers: string,
  names: readonly string[],
  reader: Reader,
  inMigration: boolean,
): Promise<Topic[]> {
  const readAll = async (paths: readonly string[]): Promise<ViewerZnode[]> => {
    const znodes: ViewerZnode[] = [];
    for (let at = 0; at < paths.length; at += PATHS_MAX)
      znodes.push(...(await reader.read(`${brokers}/topics`, paths.slice(at, at + PATHS_MAX))));
    return znodes;
  };
  const [znodes, [registry], live] = await Promise.all([
    readAll(names),
    reader.read(brokers, ["ids"]),
    reader.children(`${brokers}/ids`),
  ]);
  const assigned = ({ json }: ViewerZnode) => Object.entries<number[]>(json.partitions ?? {});
  const statePath = (topic: string, id: string): string => `${topic}/partitions/${id}/state`;
  const paths = znodes.flatMap((znode) => assigned(znode).map(([id]) => statePath(znode.name, id)));
  const states = new Map(
    (await readAll(paths.slice(0, PARTITIONS_MAX))).map(({ name, json }) => [name, json]),
  );
  // When the last broker stops, no controller is left to update the states. One in KRaft mode outlasts the brokers.
  const isUp = (broker: number): boolean =>
    broker >= 0 && (inMigration || registry === undefined || live.includes(String(broker)));
  return znodes.map((znode) => ({
    znode,
    partitions: assigned(znode).map(([id, replicas]): Partition => {
      const { leader, isr = [] } = states.get(statePath(znode.name, id)) ?? {};
      const known = { id, replicas, isr: isr.filter(isUp), leader: isUp(leader) ? leader : undefined };
      // Kafka writes no state for a partition that has never had a running replica.
      if (leader === undefined) return { ...known, state: replicas.some(isUp) ? "Unknown" : "Offline" };
      if (!isUp(leader)) return { ...known, state: "Offline" };
      // Kafka does not count a replica that a reassignment is still adding.
      const expected = replicas.length - (znode.json.adding_replicas?.[id]?.length ?? 0);
      return { ...known, state: known.isr.length < expected ? "Under-replicated" : "In sync" };
    }),
  }));
}

function countOf(partitions: readonly Partition[], state: PartitionState): number {
  return partitions.filter((partition) => partition.state === state).length;
}

function problemIn(partitions: readonly Partition[]): string {
  const labels = { Offline: "offline", "Under-replicated": "under-replicated", Unknown: "not checked" };
  return Object.entries(labels)
    .map(([state, label]) => [countOf(partitions, state as PartitionState), label] as const)
    .flatMap(([number, label]) => (number > 0 ? `, ${count(number)} ${label}` : []))
    .join("");
}

function topicTable(topics: readonly Topic[], total: number): ViewerTable {
  const worstOf = ({ partitions }: Topic) =>
    STATES.find((state) => countOf(partitions, state) > 0) ?? "Unknown";
  const ranked = topics
    .map((topic) => ({ ...topic, worst: worstOf(topic) }))
    .sort((a, b) => STATES.indexOf(a.worst) - STATES.indexOf(b.worst));
  const all = topics.flatMap(({ partitions }) => partitions);
  const unread = total > topics.length ? ` (${count(total - topics.length)} not checked)` : "";
  return {
    summary: `${plural(total, "topic")}${unread}, ${plural(all.length, "partition")}${problemIn(all)}`,
    columns: ["Topic", "State", "Partitions", "Replicas", "Offline", "Under-replicated"],
    total,
    rows: first(ranked).map(({ znode: { name, path }, partitions, worst }): Cell[] => [
      { text: name, path },
      { text: worst, tone: TONES[worst] },
      count(partitions.length),
      count(partitions[0]?.replicas.length),
      count(countOf(partitions, "Offline")),
      count(countOf(partitions, "Under-replicated")),
    ]),
  };
}

function partitionTable(partitions: readonly Partition[]): ViewerTable {
  // The partitions come in the order of their ids, which the sort keeps within a state.
  const shown = first(partitions.toSorted((a, b) => STATES.indexOf(a.state) - STATES.indexOf(b.state)));
  return {
    summary: plural(partitions.length, "partition") + problemIn(partitions),
    columns: ["Partition", "State", "Leader", "Replicas", "In sync"],
    total: partitions.length,
    rows: shown.map(({ id, state, leader, replicas, isr }) => [
      id,
      { text: state, tone: TONES[state] },
      String(leader ?? ""),
      replicas.join(", "),
      isr.join(", "),
    ]),
  };
}
