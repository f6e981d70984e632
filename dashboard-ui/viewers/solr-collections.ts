import { plural } from "../values/format.ts";
import { type Cell, first, type ZnodeViewer } from "./viewer.ts";

const PLACE = /\/collections(?:\/([^/]+))?$/;

interface Shard {
  /** A shard that has been split is "inactive" and serves nothing, although its replicas stay active. */
  readonly state?: string;
  readonly replicas?: Record<string, { node_name: string; state?: string; leader?: string }>;
}

/** SolrCloud describes a collection in `/collections/NAME/state.json`, and lists running nodes in `/live_nodes`. */
export const solrCollections: ZnodeViewer = {
  title: "Solr collections",
  matches: ({ path }) => PLACE.test(path),
  async load({ path, children }, reader) {
    const root = path.replace(PLACE, "");
    const one = PLACE.exec(path)?.[1];
    const names = one === undefined ? children : [one];
    const live = await reader.children(`${root}/live_nodes`);
    const rows: Cell[][] = [];
    for (const state of await reader.read(
      `${root}/collections`,
      first(names).map((name) => `${name}/state.json`),
    )) {
      const name = state.name.split("/")[0]!;
      // With per-replica states, children named `replica:version:state[:L]` replace the states in the JSON.
      const marks =
        state.stat.numChildren > 0 ? (await reader.children(state.path)).map((mark) => mark.split(":")) : [];
      // A replica can have several such children, and the highest version counts.
      marks.sort((a, b) => Number(b[1]) - Number(a[1]));
      for (const [shard, { replicas = {}, state: shardState = "active" }] of Object.entries<Shard>(
        state.json[name]?.shards ?? {},
      )) {
        const all = Object.entries(replicas).map(([id, { node_name: node, state, leader }]) => {
          const mark = marks.find(([replica]) => replica === id);
          return {
            node,
            isActive: mark ? mark[2] === "A" : state === "active",
            isLeader: mark ? mark[3] === "L" : leader === "true",
          };
        });
        // The replicas of a node that has crashed keep their last state.
        const active = all.filter(({ isActive, node }) => isActive && live.includes(node));
        const tone = active.length === 0 ? "bad" : active.length < all.length ? "warn" : "good";
        const leader = active.find(({ isLeader }) => isLeader)?.node ?? "";
        rows.push([
          { text: name, path: state.path },
          shardState === "active" ? shard : `${shard} (${shardState})`,
          { text: `${active.length} of ${all.length} active`, tone },
          leader,
        ]);
      }
    }
    return {
      summary: `${plural(names.length, "collection")}, ${plural(live.length, "live node")}`,
      columns: ["Collection", "Shard", "Replicas", "Leader"],
      total: rows.length + names.length - first(names).length,
      rows: first(rows),
    };
  },
};
