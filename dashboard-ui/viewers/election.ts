import { contenderOf } from "../../src/monitor/sessions/contenders.ts";
import { plural } from "../values/format.ts";
import { first, type ZnodeViewer } from "./viewer.ts";

/** Curator's LeaderLatch, Apache's election recipe and Solr's elections. The lowest sequence number leads. */
export const election: ZnodeViewer = {
  title: "Election",
  empty: "No candidates",
  matches: ({ children }) => first(children).some((name) => contenderOf(name)?.kind === "candidate"),
  async load({ path, children }, reader) {
    const queue = children.flatMap((name) => contenderOf(name) ?? []).sort((a, b) => a.sequence - b.sequence);
    const znodes = await reader.read(
      path,
      first(queue).map(({ name }) => name),
    );
    return {
      summary: plural(queue.length, "candidate"),
      columns: ["State", "Candidate", "Client", "Joined"],
      total: queue.length,
      rows: znodes.map((znode) => [
        znode.name === queue[0]?.name ? { text: "Leader", tone: "good" } : { text: "Standby", tone: "plain" },
        { text: znode.text || znode.name, path: znode.path },
        { session: znode.stat.owner },
        { since: znode.stat.ctime },
      ]),
    };
  },
};
