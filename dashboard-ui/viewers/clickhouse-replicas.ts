import { count, plural } from "../values/format.ts";
import { childOf, parentOf } from "../values/paths.ts";
import { type Cell, first, type ZnodeViewer } from "./viewer.ts";

const TABLE_FIELDS = ["is_active", "log_pointer", "is_lost", "queue"];
/** A Replicated database has the same folders as a table. Its replicas point at the last entry that they have run. */
const DATABASE_FIELDS = ["active", "log_ptr"];

const isTable = (children: readonly string[]): boolean =>
  ["replicas", "log", "metadata"].every((name) => children.includes(name));

/**
 * A ReplicatedMergeTree table has a shared `log`. Each of its `replicas` points at the next entry that it will copy.
 */
export const clickHouseReplicas: ZnodeViewer = {
  title: "ClickHouse replicas",
  matches: ({ path, children }) => isTable(children) || path.endsWith("/replicas"),
  async load(place, reader) {
    const path = isTable(place.children) ? place.path : (parentOf(place.path) ?? "/");
    if ((await reader.read(path, ["metadata"])).length === 0)
      return { summary: "", columns: [], rows: [], total: 0 };
    const [databaseEnd] = await reader.read(path, ["max_log_ptr"]);
    const fields = databaseEnd ? DATABASE_FIELDS : TABLE_FIELDS;
    const folder = childOf(path, "replicas");
    const [names, log] = await Promise.all([reader.children(folder), reader.children(childOf(path, "log"))]);
    const znodes = await reader.read(
      folder,
      first(names).flatMap((name) => fields.map((field) => `${name}/${field}`)),
    );
    const logEnd = databaseEnd ? Number(databaseEnd.text) : Number(log.at(-1)?.slice(-10) ?? -1) + 1;
    return {
      summary: plural(names.length, "replica"),
      columns: ["Replica", "State", "Log entries behind", "Queue", "Client"],
      total: names.length,
      rows: first(names).map((name) => {
        const [active, pointer, lost, queue] = fields.map((field) =>
          znodes.find((znode) => znode.name === `${name}/${field}`),
        );
        const state: Cell = active ? { text: "Active", tone: "good" } : { text: "Inactive", tone: "warn" };
        return [
          { text: name, path: childOf(folder, name) },
          lost?.text === "1" ? { text: "Lost", tone: "bad" } : state,
          // A new replica has an empty pointer, and starts at the oldest entry that is left.
          count(pointer && (pointer.text === "" ? log.length : Math.max(0, logEnd - Number(pointer.text)))),
          count(queue?.stat.numChildren),
          { session: active?.stat.owner ?? null },
        ];
      }),
    };
  },
};
