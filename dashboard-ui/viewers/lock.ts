import { contenderOf, splitQueue } from "../../src/monitor/sessions/contenders.ts";
import { count } from "../values/format.ts";
import { first, type ZnodeViewer } from "./viewer.ts";

/** Locks and read-write locks of Curator, kazoo, Apache's recipes and ours. */
export const lock: ZnodeViewer = {
  title: "Lock",
  empty: "No holder",
  matches: ({ children }) =>
    first(children).some((name) => (contenderOf(name)?.kind ?? "candidate") !== "candidate"),
  async load({ path, children }, reader) {
    const { holders, waiters } = splitQueue(children.flatMap((name) => contenderOf(name) ?? []));
    const queue = [...holders, ...waiters];
    const znodes = await reader.read(
      path,
      first(queue).map(({ name }) => name),
    );
    return {
      summary: `${count(holders.length)} holding, ${count(waiters.length)} waiting`,
      columns: ["State", "Client", "Kind", "Queued", "Data"],
      total: queue.length,
      rows: znodes.map((znode) => {
        const index = queue.findIndex(({ name }) => name === znode.name);
        return [
          index < holders.length
            ? { text: "Holder", tone: "good" }
            : { text: `Waiting #${index - holders.length + 1}`, tone: "plain" },
          { session: znode.stat.owner },
          { text: queue[index]!.kind, path: znode.path },
          { since: znode.stat.ctime },
          znode.text,
        ];
      }),
    };
  },
};
