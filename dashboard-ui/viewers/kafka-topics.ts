import { count, plural } from "../values/format.ts";
import { first, type Reader, type Viewer, type ViewerTable } from "./viewer.ts";

const PLACE = /\/brokers(?:\/topics(?:\/([^/]+))?)?$/;

/** Kafka keeps a topic's replicas at `/brokers/topics/NAME`, and each partition's leader below it. */
export const kafkaTopics: Viewer = {
  title: "Kafka topics",
  matches: ({ path }) => PLACE.test(path),
  load({ path }, reader) {
    const [folder, topic] = [path.replace(PLACE, "/brokers/topics"), PLACE.exec(path)?.[1]];
    return topic === undefined ? topics(folder, reader) : partitions(folder, topic, reader);
  },
};

async function topics(folder: string, reader: Reader): Promise<ViewerTable> {
  const names = await reader.children(folder);
  return {
    summary: plural(names.length, "topic"),
    columns: ["Topic", "Partitions", "Replicas"],
    total: names.length,
    rows: (await reader.read(folder, first(names))).map(({ name, path, json }) => {
      const replicas = Object.values<number[]>(json.partitions ?? {});
      return [{ text: name, path }, count(replicas.length), count(replicas[0]?.length)];
    }),
  };
}

async function partitions(folder: string, name: string, reader: Reader): Promise<ViewerTable> {
  const [topic] = await reader.read(folder, [name]);
  const assigned = Object.entries<number[]>(topic?.json.partitions ?? {});
  const states = await reader.read(
    `${folder}/${name}/partitions`,
    first(assigned).map(([id]) => `${id}/state`),
  );
  return {
    summary: plural(assigned.length, "partition"),
    columns: ["Partition", "State", "Leader", "Replicas", "In sync"],
    total: assigned.length,
    rows: first(assigned).map(([id, replicas]) => {
      const { leader, isr = [] } = states.find((state) => state.name === `${id}/state`)?.json ?? {};
      const rest = [leader >= 0 ? String(leader) : "", replicas.join(", "), isr.join(", ")];
      if (leader === undefined) return [id, { text: "Unknown", tone: "plain" }, ...rest];
      if (leader < 0) return [id, { text: "Offline", tone: "bad" }, ...rest];
      return [
        id,
        isr.length < replicas.length
          ? { text: "Under-replicated", tone: "warn" }
          : { text: "In sync", tone: "good" },
        ...rest,
      ];
    }),
  };
}
