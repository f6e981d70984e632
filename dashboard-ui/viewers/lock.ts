import { contenderOf, splitQueue } from "../../src/monitor/sessions/contenders.ts";
import { count } from "../values/format.ts";
import { semaphoreAt } from "./semaphore.ts";
import { first, queueState, type ZnodeViewer } from "./viewer.ts";

/**
 * Locks and read-write locks of Curator, kazoo, Apache's recipes and ours. `LeaderSelector`, kazoo's `Election` and
 * `menagerie elect` write the same znodes as a lock, so nothing tells them apart.
 */
export const lock: ZnodeViewer = {
  title: "Lock or election",
  empty: "No holder",
  matches: ({ children }) =>
    first(children).some((name) => (contenderOf(name)?.kind ?? "candidate") !== "candidate"),
  async load(place, reader) {
    // The holder of a semaphore's inner lock is only its first waiter.
    const isInner = (await semaphoreAt(place, reader))?.queue === place.path;
    const { holders, waiters } = splitQueue(
      isInner ? [] : place.children.flatMap((name) => contenderOf(name) ?? []),
    );
    const queue = [...holders, ...waiters];
    const znodes = await reader.read(
      place.path,
      first(queue).map(({ name }) => name),
    );
    return {
      summary: `${count(holders.length)} holding, ${count(waiters.length)} waiting`,
      columns: ["State", "Client", "Kind", "Queued", "Data"],
      total: queue.length,
      rows: znodes.map((znode) => {
        const index = queue.findIndex(({ name }) => name === znode.name);
        return [
          queueState(index, holders.length),
          { session: znode.stat.owner },
          { text: queue[index]!.kind, path: znode.path },
          { since: znode.stat.ctime },
          znode.text,
        ];
      }),
    };
  },
};
