import { expect, test } from "vitest";
import { clickHouseReplicas } from "../../../../dashboard-ui/viewers/clickhouse-replicas.ts";
import { VIEWERS } from "../../../../dashboard-ui/viewers/index.ts";
import { kafkaBrokers } from "../../../../dashboard-ui/viewers/kafka-brokers.ts";
import { kafkaTopics } from "../../../../dashboard-ui/viewers/kafka-topics.ts";
import { solrCollections } from "../../../../dashboard-ui/viewers/solr-collections.ts";
import type {
  Reader,
  ViewerTable,
  ViewerZnode,
  ZnodeViewer,
} from "../../../../dashboard-ui/viewers/viewer.ts";

/**
 * The table that a viewer shows at `path`.
 * `tree` holds text or JSON by path, in the order of creation.
 * A text such as `0xa` also names the znode's owner.
 */
async function tableOf(
  viewer: ZnodeViewer,
  path: string,
  tree: Record<string, string | object>,
): Promise<ViewerTable | undefined> {
  const namesBelow = (parent: string): string[] => {
    const below = Object.keys(tree).filter((each) => each.startsWith(`${parent}/`));
    return [...new Set(below.map((each) => each.slice(parent.length + 1).split("/")[0]!))].sort();
  };
  const znodeAt = (path: string, name: string): ViewerZnode[] => {
    const data = tree[path];
    if (data === undefined) return [];
    const [text, json] = typeof data === "string" ? [data, {}] : [JSON.stringify(data), data];
    const stat = {
      numChildren: namesBelow(path).length,
      owner: typeof data === "string" && data.startsWith("0x") ? data.slice(0, 3) : null,
      ctime: 0,
      mtime: 0,
      czxid: `0x${(Object.keys(tree).indexOf(path) + 1).toString(16)}`,
      mzxid: "0x1",
      pzxid: "0x1",
      version: 0,
      cversion: 0,
      aversion: 0,
      dataLength: Buffer.byteLength(text),
    };
    return [{ path, name, stat, text, json, bytes: Buffer.from(text) }];
  };
  const reader: Reader = {
    children: async (parent) => namesBelow(parent),
    read: async (parent, names) => names.flatMap((name) => znodeAt(`${parent}/${name}`, name)),
  };
  const place = { path, children: namesBelow(path) };
  return viewer.matches(place) ? viewer.load(place, reader) : undefined;
}

/** The rows of that table, each as one line of text. */
async function rowsOf(...place: Parameters<typeof tableOf>): Promise<string[]> {
  return ((await tableOf(...place))?.rows ?? []).map((row) =>
    row
      .flatMap((cell) => (typeof cell === "string" ? cell : "text" in cell ? cell.text : []))
      .join(" ")
      .trim(),
  );
}

test("ClickHouse: the replicas of a Replicated database show their state and lag", async () => {
  const rows = await rowsOf(clickHouseReplicas, "/db", {
    "/db/metadata": "",
    "/db/max_log_ptr": "7",
    "/db/log/query-0000000007": "",
    "/db/replicas/s1|a/active": "",
    "/db/replicas/s1|a/log_ptr": "7",
    "/db/replicas/s1|b/log_ptr": "4",
  });
  expect(rows).toEqual(["s1|a Active 0 –", "s1|b Inactive 3 –"]);
});

test("ClickHouse: a new replica lags only by the remaining entries", async () => {
  const rows = await rowsOf(clickHouseReplicas, "/t", {
    "/t/metadata": "",
    "/t/log/log-0005000000": "",
    "/t/replicas/a/log_pointer": "",
    "/t/replicas/a/is_lost": "1",
    "/t/replicas/a/queue": "",
  });
  expect(rows).toEqual(["a Lost 1 0"]);
});

test("Kafka: topics with offline or under-replicated partitions come first, however many topics there are", async () => {
  const topic = (name: string, replicas: number[], state: object) => ({
    [`/brokers/topics/${name}`]: { partitions: { 0: replicas } },
    [`/brokers/topics/${name}/partitions/0/state`]: state,
  });
  const healthy = Array.from({ length: 60 }, (_, at) => topic(`a${at}`, [1], { leader: 1, isr: [1] }));
  const rows = await rowsOf(kafkaTopics, "/brokers/topics", {
    "/brokers/ids": "",
    "/brokers/ids/1": "",
    ...Object.assign({}, ...healthy),
    ...topic("x", [1, 2], { leader: 1, isr: [1] }),
    ...topic("y", [2], { leader: -1, isr: [2] }),
    ...topic("z", [2], { leader: 2, isr: [2] }),
  });
  expect(rows.slice(0, 4)).toEqual([
    "y Offline 1 1 1 0",
    "z Offline 1 1 1 0",
    "x Under-replicated 1 2 0 1",
    "a0 In sync 1 1 0 0",
  ]);
});

/** A cluster without registered brokers, whose only topic has these partitions. */
function kafkaTree(topic: object, states: readonly object[]) {
  return {
    "/k/brokers/ids": "",
    "/k/brokers/topics/t": topic,
    ...Object.fromEntries(states.map((state, id) => [`/k/brokers/topics/t/partitions/${id}/state`, state])),
  };
}

const KAFKA_BROKERS = Object.fromEntries([1, 2, 3].map((id) => [`/k/brokers/ids/${id}`, ""]));

test.each([
  [{ brokerid: 3000, kraftControllerEpoch: 4 }, "0 In sync 1 1, 2 1, 2", true],
  [{ brokerid: 1, kraftControllerEpoch: -1 }, "0 Offline  1, 2", false],
  [{ brokerid: 1 }, "0 Offline  1, 2", false],
])("Kafka: without registered brokers, the controller %j means %s", async (controller, row, isNamed) => {
  const tree = {
    ...kafkaTree({ partitions: { 0: [1, 2], 1: [3] } }, [
      { leader: 1, isr: [1, 2] },
      { leader: -1, isr: [3] },
    ]),
    "/k/controller": controller,
  };
  expect((await rowsOf(kafkaTopics, "/k/brokers/topics/t", tree)).sort()).toEqual([
    row,
    expect.stringMatching(/^1 Offline/),
  ]);
  for (const viewer of [kafkaBrokers, kafkaTopics])
    expect((await tableOf(viewer, "/k/brokers", tree))!.summary.includes("KRaft")).toBe(isNamed);
});

test.each([
  [[1, 2], "In sync"],
  [[1], "Under-replicated"],
])("Kafka: a partition that is gaining a replica, with %j in sync, is %s", async (isr, state) => {
  const topic = { partitions: { 0: [3, 2, 1] }, adding_replicas: { 0: [3] }, removing_replicas: { 0: [1] } };
  const tree = { ...kafkaTree(topic, [{ leader: 1, isr }]), ...KAFKA_BROKERS };
  expect(await rowsOf(kafkaTopics, "/k/brokers/topics/t", tree)).toEqual([
    `0 ${state} 1 3, 2, 1 ${isr.join(", ")}`,
  ]);
});

test("Kafka: a topic's partitions with problems come first, and the others in the order of their ids", async () => {
  const states = Array.from({ length: 120 }, (_, id) => ({ leader: 1, isr: id === 110 ? [1] : [1, 2] }));
  const partitions = Object.fromEntries(states.map((_, id) => [id, [1, 2]]));
  const rows = await rowsOf(kafkaTopics, "/k/brokers/topics/t", {
    ...kafkaTree({ partitions }, states),
    ...KAFKA_BROKERS,
  });
  expect(rows.slice(0, 4).map((row) => Number.parseInt(row, 10))).toEqual([110, 0, 1, 2]);
});

function solrTree(shardState: string) {
  const replicas = { core_node1: { node_name: "n1", state: "active" } };
  return {
    "/live_nodes/n1": "",
    "/collections/c/state.json": { c: { shards: { shard1: { state: shardState, replicas } } } },
  };
}

test("Solr: the per-replica state with the highest version counts", async () => {
  const rows = await rowsOf(solrCollections, "/collections", {
    ...solrTree("active"),
    "/collections/c/state.json/core_node1:9:A": "",
    "/collections/c/state.json/core_node1:12:A:L": "",
    "/collections/c/state.json/core_node1:13:D": "",
  });
  expect(rows).toEqual(["c shard1 0 of 1 active"]);
});

test("Solr: a shard that has been split is marked", async () => {
  const rows = await rowsOf(solrCollections, "/collections", solrTree("inactive"));
  expect(rows).toEqual(["c shard1 (inactive) 1 of 1 active"]);
});

/** The rows of all viewers, by title. */
async function tablesAt(path: string, tree: Record<string, string>): Promise<Record<string, string[]>> {
  const tables = await Promise.all(
    VIEWERS.map(async (viewer) => [viewer.title, await rowsOf(viewer, path, tree)] as const),
  );
  return Object.fromEntries(tables.filter(([, rows]) => rows.length > 0));
}

const LEASES = {
  "/a/s/leases": "",
  "/a/s/locks": "",
  "/a/s/leases/_c_z-lease-0000000000": "0xa",
  "/a/s/leases/_c_y-lease-0000000001": "0xb",
};
const GUARDS = { "/a/s/locks/_c_x-lock-0000000002": "0xc", "/a/s/locks/_c_w-lock-0000000003": "0xd" };
const CURATOR_PATHS = ["/a/s", "/a/s/locks", "/a/s/leases"];

test.each([
  ["Menagerie", CURATOR_PATHS, { ...LEASES, ...GUARDS }],
  ["Curator", CURATOR_PATHS, { ...LEASES, ...GUARDS, "/a/s/leases/_c_v-lease-0000000002": "0xc" }],
  [
    "kazoo",
    ["/a/s", "/a/s-__lock__"],
    {
      "/a/s": "2",
      "/a/s-__lock__": "",
      [`/a/s/${"f".repeat(32)}`]: "0xa",
      [`/a/s/${"e".repeat(32)}`]: "0xb",
      "/a/s-__lock__/x__lock__0000000002": "0xc",
      "/a/s-__lock__/w__lock__0000000003": "0xd",
    },
  ],
])("each part of %s's semaphore shows its holders and its waiters", async (_, paths, tree) => {
  for (const path of paths)
    expect(await tablesAt(path, tree)).toEqual({
      Semaphore: ["Holder lease 0xa", "Holder lease 0xb", "Waiting #1 request 0xc", "Waiting #2 request 0xd"],
    });
});

test("a client that waits for a second permit still holds its first", async () => {
  expect(await tablesAt("/a/s", { ...LEASES, "/a/s/locks/_c_x-lock-0000000002": "0xb" })).toEqual({
    Semaphore: ["Holder lease 0xa", "Holder lease 0xb", "Waiting #1 request 0xb"],
  });
});

test("names that elections use too are not said to be a lock's, and other hexadecimal names are no semaphore's", async () => {
  expect(Object.keys(await tablesAt("/a/s/locks", GUARDS))).toEqual(["Lock or election"]);
  expect(await tablesAt("/a/s", { [`/a/s/${"f".repeat(32)}`]: "0xa" })).toEqual({});
});
