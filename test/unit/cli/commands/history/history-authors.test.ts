// How `history` names the author of a change after the ephemerals of a known application.
import { expect, test } from "vitest";
import { AuthorNames } from "../../../../../src/cli/commands/history/author-names.ts";
import { HistoryError } from "../../../../../src/protocol/history.ts";
import { nameOf, parentOf } from "../../../../../src/protocol/path.ts";
import { historicalContext } from "../../../../support/cli/command-contexts.ts";
import { LOST, lose } from "../../../../support/clients/action-world.ts";
import { idleClient } from "../../../../support/clients/idle-client.ts";

const deletion = (path: string, ephemeralOwner: string, mode = "ephemeral") => ({
  type: "change",
  path,
  before: { mode, stat: { ephemeralOwner } },
  after: null,
});

/** Loads the names for `path`. The tree has these ephemerals, by owner, and each query yields `history`. */
async function load(path: string, ephemerals: Record<string, string>, history: object[] = []) {
  const owners = new Map(Object.entries(ephemerals).map(([owner, each]) => [each, owner]));
  const childrenOf = (folder: string) =>
    [...owners.keys()].flatMap((each) => {
      let child = each;
      while (child !== "/" && parentOf(child) !== folder) child = parentOf(child)!;
      return child === "/" ? [] : nameOf(child);
    });
  const client = {
    exists: async (at: string) => (childrenOf(at).length > 0 ? { numChildren: childrenOf(at).length } : null),
    children: async (at: string) => ({ children: childrenOf(at) }),
    getAcl: async (at: string) => (owners.has(at) ? { stat: { ephemeralOwner: owners.get(at) } } : lose()),
  };
  const names = new AuthorNames();
  const queries = [] as object[];
  async function* sendQuery(query: object) {
    queries.push(query);
    for (const line of history) yield line instanceof Error ? Promise.reject(line) : line;
  }
  await names.load(path, historicalContext({ client: idleClient(client), sendQuery }));
  return { names, queries };
}

test.each([
  ["/kafka/config/topics", "/kafka/brokers/ids/2", "Kafka broker 2"],
  ["/collections", "/live_nodes/solr1:8983_solr", "Solr node solr1:8983"],
  ["/hbase/table", "/hbase/master", "HBase master"],
  ["/tables/t/log", "/tables/t/replicas/r1/is_active", "ClickHouse replica r1"],
  ["/other", "/kafka/brokers/ids/2", undefined],
  ["/1/2/3/4/5/6/7/8", "/1/2/3/4/5/6/7/brokers/ids/2", "Kafka broker 2"],
  ["/1/2/3/4/5/6/7/8", "/1/2/3/4/5/6/7/8/brokers/ids/2", undefined],
])("for a change of %s, the owner of %s is %s", async (path, ephemeral, name) => {
  expect((await load(path, { "0x7": ephemeral })).names.get("0x7")).toBe(name);
});

test.each([
  [500, "Kafka broker 0"],
  [501, undefined],
])("in a registry with %i entries, the first is %s", async (length, name) => {
  const brokers = Object.fromEntries(Array.from({ length }, (_, id) => [`0x${id}`, `/brokers/ids/${id}`]));
  expect((await load("/", brokers)).names.get("0x0")).toBe(name);
});

test("former members come from the history of the registries that exist, and the present name wins", async () => {
  const history = [
    deletion("/brokers/ids/1", "0x7"),
    deletion("/brokers/ids/3", "0x8"),
    deletion("/brokers/ids/4", "0x0", "persistent"),
  ];
  const { names, queries } = await load("/", { "0x7": "/brokers/ids/2" }, history);
  expect(["0x7", "0x8", "0x0"].map((session) => names.get(session))).toEqual([
    "Kafka broker 2",
    "Kafka broker 3",
    undefined,
  ]);
  expect(queries).toEqual([
    { queryType: "changes", path: "/brokers/ids", depth: 1, dataBytesMax: 0, last: 500 },
  ]);
});

test("a rejected query only costs names, and any other failure is reported", async () => {
  const broker = { "0x7": "/brokers/ids/2" };
  const { names } = await load("/", broker, [new HistoryError("BUSY", "later")]);
  expect(names.get("0x7")).toBe("Kafka broker 2");
  await expect(load("/", broker, [LOST])).rejects.toBe(LOST);
});
